package dev.mure.node.template;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * What is filled in for each task, as Docker does it: the content of a secret or config with the template driver {@code golang}, or a value of
 * a spec.
 */
public final class TaskTemplate {

    /** The one driver that there is. */
    public static final String DRIVER = "golang";

    private static final String ENV = "env";
    private static final String SECRET = "secret";
    private static final String CONFIG = "config";
    private static final String JOIN = "join";
    private static final TemplateObject SHAPE =
            new Task("", "", Map.of(), new Node("", "", "", ""), "", "", 0).document();
    /** Other braces are text: many programs have templates of their own. */
    private static final Pattern SAYS_OF_ITS_TASK =
            Pattern.compile("\\{\\{[^}]*\\.(?:Service|Node|Task)\\b[^}]*}}", Pattern.DOTALL);

    /** The node of a task. */
    public record Node(String id, String hostname, String os, String architecture) {

        private TemplateObject document() {
            return new TemplateObject().put("ID", id).put("Hostname", hostname)
                    .put("Platform", new TemplateObject().put("Architecture", architecture).put("OS", os));
        }
    }

    /** What a template can say of its task. */
    public record Task(String serviceId, String serviceName, Map<String, String> serviceLabels, Node node, String id,
            String name, long slot) {

        private TemplateObject document() {
            return new TemplateObject()
                    .put("Service", new TemplateObject().put("ID", serviceId).put("Name", serviceName)
                            .put("Labels", new Labels(serviceLabels)))
                    .put("Node", node.document())
                    .put("Task", new TemplateObject().put("ID", id).put("Name", name).put("Slot", slot));
        }
    }

    /** What else the service of a task has. */
    public interface Lookup {

        /** The value of a variable; nothing if there is none. */
        Optional<String> variable(String name);

        /**
         * The content of a secret as it was made, by its target.
         *
         * @throws Unfillable if it is no text
         */
        Optional<String> secret(String target) throws Unfillable;

        /** The same of a config. */
        Optional<String> config(String target) throws Unfillable;
    }

    /** Why a template can't be filled in for a task. Tells nothing of what is in secrets. */
    public static final class Unfillable extends IllegalArgumentException {

        private static final long serialVersionUID = 1L;

        public Unfillable(String message) {
            super(message);
        }
    }

    /** One that is asked for by its name and is not there is a mistake. */
    private static final class Labels extends LinkedHashMap<String, String> {

        private static final long serialVersionUID = 1L;

        Labels(Map<String, String> labels) {
            super(labels);
        }

        @Override
        public String get(Object key) {
            String value = super.get(key);
            if (value == null) {
                throw new Unfillable("its service has no such label");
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
     * Reads the content of a secret or config.
     *
     * @throws TemplateException if it can't be filled in for any task
     */
    public static TaskTemplate parse(String source) {
        return new TaskTemplate(source, Set.of(ENV, SECRET, CONFIG, JOIN));
    }

    /** Whether a value of a spec is to be filled in. */
    public static boolean isValue(String text) {
        return text.contains("{{") && SAYS_OF_ITS_TASK.matcher(text).find();
    }

    /**
     * Fills in a value of a spec.
     *
     * @throws TemplateException if that can't be done for any task
     * @throws Unfillable if the task lacks what it asks for
     */
    public static String fillInValue(String value, Task task) {
        return new TaskTemplate(value, Set.of(JOIN)).fillIn(task, Map.of(JOIN, TaskTemplate::join));
    }

    /**
     * The text for a task.
     *
     * @throws Unfillable if the task lacks what it asks for
     */
    public String fillIn(Task task, Lookup lookup) {
        Map<String, Function<List<String>, String>> functions = Map.of(
                ENV, arguments -> lookup.variable(only(ENV, arguments)).orElse(""),
                SECRET, arguments -> found(SECRET, only(SECRET, arguments), lookup::secret),
                CONFIG, arguments -> found(CONFIG, only(CONFIG, arguments), lookup::config),
                JOIN, TaskTemplate::join);
        return fillIn(task, functions);
    }

    private String fillIn(Task task, Map<String, Function<List<String>, String>> functions) {
        try {
            return template.render(task.document(), functions);
        } catch (IllegalArgumentException e) {
            // The words of others may have what is in a secret.
            throw e instanceof Unfillable known
                    ? known
                    : new Unfillable("a function or field in it does not fit the value that it is used on");
        }
    }

    /** Docker's, for these templates, has the separator first. */
    private static String join(List<String> arguments) {
        return arguments.isEmpty()
                ? ""
                : String.join(arguments.getFirst(), arguments.subList(1, arguments.size()));
    }

    private static String only(String function, List<String> arguments) {
        if (arguments.size() != 1) {
            throw new Unfillable("'" + function + "' needs one name");
        }
        return arguments.getFirst();
    }

    private String found(String kind, String target, Function<String, Optional<String>> among) {
        return among.apply(target).orElseThrow(() -> new Unfillable("its service has no " + kind + " with "
        // One that was put together may hold a secret.
                + (source.contains('"' + target + '"') ? "the target " + target : "such a target")));
    }
}
