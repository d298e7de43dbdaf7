package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quoted;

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
public record ExampleTask(TaskSpec spec, List<String> leftAsWritten) {

    public static ExampleTask of(ServiceSpec service) {
        TaskTemplate.Task task = new TaskTemplate.Task("s", service.getName(),
                SpecTemplates.labels(service.getLabelsList()), new TaskTemplate.Node("n", "node", "linux", "x86_64"),
                "t",
                service.getName() + ".1.t", 1);
        List<String> left = new ArrayList<>();
        TaskSpec filled = SpecTemplates.with(service.getTask(), text -> {
            try {
                return TaskTemplate.isValue(text) ? TaskTemplate.fillInValue(text, task) : text;
            } catch (IllegalArgumentException e) {
                left.add(quoted(text) + " stays as it is written: " + e.getMessage());
                return text;
            }
        });
        return new ExampleTask(filled, List.copyOf(left));
    }
}
