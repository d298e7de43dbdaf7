package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;

import dev.mure.node.template.TaskTemplate;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.List;

/**
 * A service's task spec with its templates rendered for a sample task, so that the spec can be validated.
 *
 * @param unrendered a warning for each value that references the task but cannot be rendered. That is not an error,
 *     because applications have their own templates
 */
public record ExampleTask(TaskSpec spec, List<String> unrendered) {

    public static ExampleTask of(ServiceSpec service) {
        TaskTemplate.Task task = new TaskTemplate.Task("s", service.getName(),
                SpecTemplates.toLabelMap(service.getLabelsList()),
                new TaskTemplate.Node("n", "node", "linux", "x86_64"),
                "t",
                service.getName() + ".1.t", 1);
        List<String> warnings = new ArrayList<>();
        TaskSpec rendered = SpecTemplates.mapValues(service.getTask(), text -> {
            try {
                return TaskTemplate.isTemplated(text) ? TaskTemplate.renderValue(text, task) : text;
            } catch (IllegalArgumentException e) {
                warnings.add(quote(text) + " is left unexpanded: " + e.getMessage());
                return text;
            }
        });
        return new ExampleTask(rendered, List.copyOf(warnings));
    }
}
