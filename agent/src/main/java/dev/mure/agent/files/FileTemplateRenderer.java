package dev.mure.agent.files;

import com.google.protobuf.ByteString;
import dev.mure.node.Platform;
import dev.mure.node.template.TaskTemplate;
import dev.mure.node.template.TaskTemplate.RenderException;
import dev.mure.node.template.TemplateException;
import dev.mure.v1.Assignment;
import dev.mure.v1.ConfigReference;
import dev.mure.v1.Label;
import dev.mure.v1.SecretReference;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Renders those secrets and configs of a task that are templates. */
final class FileTemplateRenderer implements TaskTemplate.Lookup {

    private final Assignment assignment;
    private final String taskName;
    private final String nodeId;
    private final Function<String, Optional<ByteString>> contents;

    /**
     * @param contents the raw content of the task's secrets and configs, by id
     */
    FileTemplateRenderer(Assignment assignment, String taskName, String nodeId,
            Function<String, Optional<ByteString>> contents) {
        this.assignment = assignment;
        this.taskName = taskName;
        this.nodeId = nodeId;
        this.contents = contents;
    }

    ByteString render(String description, String driver, ByteString template) throws UnusableFileException {
        if (!driver.equals(TaskTemplate.DRIVER)) {
            throw new UnusableFileException(description + " needs the template driver " + driver
                    + ", which this agent does not support: upgrade the agent");
        }
        try {
            return ByteString.copyFromUtf8(TaskTemplate.parse(template.toStringUtf8()).render(task(), this));
        } catch (RenderException e) {
            throw new UnusableFileException(description + " is a template that can't be rendered: " + e.getMessage());
        } catch (TemplateException e) {
            throw new UnusableFileException(description + " is not a template that this agent can parse, from line "
                    + e.line() + " on: upgrade it");
        }
    }

    private TaskTemplate.Task task() {
        return new TaskTemplate.Task(assignment.getServiceId(), assignment.getServiceName(),
                assignment.getServiceLabelsList().stream().collect(Collectors.toMap(Label::getKey, Label::getValue)),
                new TaskTemplate.Node(nodeId, assignment.getNodeHostname(), Platform.os(), Platform.architecture()),
                assignment.getTaskId(), taskName, assignment.getSlot());
    }

    /** Looks up an environment variable. Falls back to a case-insensitive match, as Docker does. */
    @Override
    public Optional<String> variable(String name) {
        return variable(name::equals).or(() -> variable(name::equalsIgnoreCase));
    }

    private Optional<String> variable(Predicate<String> name) {
        List<String> variables = assignment.getSpec().getContainer().getEnvList();
        return variables.stream()
                .map(variable -> variable.split("=", 2))
                .filter(variable -> variable.length == 2 && name.test(variable[0]))
                .map(variable -> variable[1])
                .reduce((earlier, later) -> later);
    }

    @Override
    public Optional<String> secret(String target) {
        return assignment.getSpec().getContainer().getSecretsList().stream()
                .filter(secret -> secret.hasFile() && secret.getFile().getName().equals(target))
                .findFirst()
                .map(SecretReference::getSecretId)
                .flatMap(contents)
                .map(FileTemplateRenderer::toUtf8);
    }

    @Override
    public Optional<String> config(String target) {
        return assignment.getSpec().getContainer().getConfigsList().stream()
                .filter(config -> config.getFile().getName().equals(target))
                .findFirst()
                .map(ConfigReference::getConfigId)
                .flatMap(contents)
                .map(FileTemplateRenderer::toUtf8);
    }

    private static String toUtf8(ByteString content) {
        if (!content.isValidUtf8()) {
            throw new RenderException("another secret or config that it includes is not text");
        }
        return content.toStringUtf8();
    }
}
