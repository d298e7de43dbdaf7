package dev.mure.node.template;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * A template that is rendered for each task, as in Docker: the content of a secret or config with the template driver
 * {@code golang}, or a value in a spec.
 */
public final class TaskTemplate {

    /** The only supported template driver. */
    public static final String DRIVER = "golang";

    private static final String ENV = "env";
    private static final String SECRET = "secret";
    private static final String CONFIG = "config";
    private static final String JOIN = "join";
    private static final TemplateObject SHAPE =
            new Task("", "", Map.of(), new Node("", "", "", ""), "", "", 0).toDocument();
    /** Also matches an unclosed action, so that the search does not scan it again from each of its braces. */
    private static final Pattern ACTION = Pattern.compile("\\{\\{[^}]*+(?:}})?");
    /** An action without such a reference is literal text, because many applications have their own templates. */
    private static final Pattern TASK_REFERENCE = Pattern.compile("\\.(?:Service|Node|Task)\\b");

    /** The node of a task. */
    public record Node(String id, String hostname, String os, String architecture) {

        private TemplateObject toDocument() {
            return new TemplateObject().put("ID", id).put("Hostname", hostname)
                    .put("Platform", new TemplateObject().put("Architecture", architecture).put("OS", os));
        }
    }

    /** The task data that a template can reference. */
    public record Task(String serviceId, String serviceName, Map<String, String> serviceLabels, Node node, String id,
            String name, long slot) {

        private TemplateObject toDocument() {
            return new TemplateObject()
                    .put("Service", new TemplateObject().put("ID", serviceId).put("Name", serviceName)
                            .put("Labels", new Labels(serviceLabels)))
                    .put("Node", node.toDocument())
                    .put("Task", new TemplateObject().put("ID", id).put("Name", name).put("Slot", slot));
        }
    }

    /** Gives a template access to the service's variables, secrets and configs. */
    public interface Lookup {

        /** Returns the value of an environment variable; empty if it is not set. */
        Optional<String> variable(String name);

        /**
         * Returns the unrendered content of the secret with the given target.
         *
         * @throws RenderException if the content is not text
         */
        Optional<String> secret(String target) throws RenderException;

        /** Returns the unrendered content of the config with the given target. */
        Optional<String> config(String target) throws RenderException;
    }

    /** Thrown when a template cannot be rendered for a task. The message never reveals the content of secrets. */
    public static final class RenderException extends IllegalArgumentException {

        private static final long serialVersionUID = 1L;

        public RenderException(String message) {
            super(message);
        }
    }

    /** A label map that treats access to a missing label as an error. */
    private static final class Labels extends LinkedHashMap<String, String> {

        private static final long serialVersionUID = 1L;

        Labels(Map<String, String> labels) {
            super(labels);
        }

        @Override
        public String get(Object key) {
            String value = super.get(key);
            if (value == null) {
                throw new RenderException("its service has no such label");
            }
            return value;
        }
    }

    private final String source;
    private final Template template;

    private TaskTemplate(String source, Set<String> functions) {
        this.source = source;
        this.template = Template.parseText(source, SHAPE, functions);
    }

    /**
     * Parses the content of a secret or config.
     *
     * @throws TemplateException if the template is invalid for every task
     */
    public static TaskTemplate parse(String source) {
        return new TaskTemplate(source, Set.of(ENV, SECRET, CONFIG, JOIN));
    }

    /** True if a spec value is a template that must be rendered. */
    public static boolean isTemplated(String text) {
        return text.contains("{{") && ACTION.matcher(text).results().map(MatchResult::group)
                .anyMatch(action -> action.endsWith("}}") && TASK_REFERENCE.matcher(action).find());
    }

    /**
     * Renders a spec value.
     *
     * @throws TemplateException if the template is invalid for every task
     * @throws RenderException if the template references something that the task lacks
     */
    public static String renderValue(String value, Task task) {
        return new TaskTemplate(value, Set.of(JOIN)).render(task, Map.of(JOIN, TaskTemplate::join));
    }

    /**
     * Renders the template for a task.
     *
     * @throws RenderException if the template references something that the task lacks
     */
    public String render(Task task, Lookup lookup) {
        Map<String, Function<List<String>, String>> functions = Map.of(
                ENV, arguments -> lookup.variable(singleArgument(ENV, arguments)).orElse(""),
                SECRET, arguments -> requireContent(SECRET, singleArgument(SECRET, arguments), lookup::secret),
                CONFIG, arguments -> requireContent(CONFIG, singleArgument(CONFIG, arguments), lookup::config),
                JOIN, TaskTemplate::join);
        return render(task, functions);
    }

    private String render(Task task, Map<String, Function<List<String>, String>> functions) {
        try {
            return template.render(task.toDocument(), functions);
        } catch (IllegalArgumentException e) {
            // Replace other exceptions, because their messages may contain secret content.
            throw e instanceof RenderException renderError
                    ? renderError
                    : new RenderException("a function or field in it does not fit the value that it is used on");
        }
    }

    /** Docker's {@code join} for these templates takes the separator first. */
    private static String join(List<String> arguments) {
        return arguments.isEmpty()
                ? ""
                : String.join(arguments.getFirst(), arguments.subList(1, arguments.size()));
    }

    private static String singleArgument(String function, List<String> arguments) {
        if (arguments.size() != 1) {
            throw new RenderException("'" + function + "' needs one name");
        }
        return arguments.getFirst();
    }

    private String requireContent(String kind, String target, Function<String, Optional<String>> contentByTarget) {
        return contentByTarget.apply(target)
                .orElseThrow(() -> new RenderException("its service has no " + kind + " with "
                // Name the target only if it is a literal: a computed one may contain a secret.
                        + (source.contains('"' + target + '"') ? "the target " + target : "such a target")));
    }
}
