package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quoted;

import dev.mure.node.template.TaskTemplate;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.List;

/**
 * What a task of a service could be like, to see whether its spec is possible.
 *
 * @param leftAsWritten
 *            a line for each value that says something of its task and can't be filled in. Programs have templates of their own, so that may be
 *            right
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
