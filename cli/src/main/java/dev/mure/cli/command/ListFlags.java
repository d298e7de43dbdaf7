package dev.mure.cli.command;

import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.docker.DockerText;
import java.util.List;
import java.util.Optional;

/**
 * The flags that edit one list in a message; one row in a table of flags. For example, a create command has
 * {@code --label}, and an update command has {@code --label-add} and {@code --label-rm}.
 *
 * @param shortName such as {@code -l}; empty if there is none
 * @param label the placeholder for an element in help
 * @param removalLabel the placeholder for the value that identifies an element to remove
 * @param description describes an element, for example {@code a label of the service}
 * @param hint an extra help sentence for the flag that adds elements; may be empty
 * @param accessor reads and writes the list
 * @param rule converts flag values to list edits
 */
public record ListFlags<T>(String shortName, String name, String label, String removalLabel, String description,
        String hint, Accessor<T> accessor, Rule<T> rule) {

    /**
     * Creates the flags for a list that is a single repeated field.
     *
     * @param path the path of the field, for example {@code task.container.labels}
     */
    public ListFlags(String shortName, String name, String label, String removalLabel, String description, String hint,
            String path, Rule<T> rule) {
        this(shortName, name, label, removalLabel, description, hint, new FieldAccessor<>(path), rule);
    }

    /** Reads and writes a list in a message. */
    public interface Accessor<T> {
        /** Returns the paths of the fields that hold the list. */
        List<String> paths();

        List<T> read(MessageOrBuilder message);

        void write(Message.Builder message, List<T> list);
    }

    private record FieldAccessor<T>(String path) implements Accessor<T> {
        @Override
        public List<String> paths() {
            return List.of(path);
        }

        @Override
        @SuppressWarnings("unchecked") // The rule's element type matches the field's.
        public List<T> read(MessageOrBuilder message) {
            return (List<T>) FieldPath.of(path, message).get(message);
        }

        @Override
        public void write(Message.Builder message, List<T> list) {
            FieldPath.of(path, message).set(message, list);
        }
    }

    /** The logic that is specific to one kind of list. */
    public interface Rule<T> {
        /**
         * Returns the list after the edits. Removals are applied first, so that one command can remove and add the same
         * element.
         *
         * @param removeFlag the flag name for error messages
         * @param addFlag the flag name for error messages
         * @param environment the environment of the CLI process
         */
        List<T> change(List<T> list, List<String> removed, List<String> added, String removeFlag, String addFlag,
                CliEnvironment environment);

        /** Returns true if the removal matches an element. */
        boolean matchesAny(List<T> list, String removed, String removeFlag);

        /** Describes the outcome of an ambiguous removal. */
        default Optional<String> ambiguity(List<T> list, String removed, String removeFlag) {
            return Optional.empty();
        }

        /** Returns the names of the elements that can be removed. */
        List<String> names(List<T> list);
    }

    /** Adds the flag of a create command. */
    public void declareForCreate(FlagSpecs specs) {
        specs.list(shortName, name, label, help(DockerText.capitalize(description)));
    }

    /** Adds the flags of an update command. */
    public void declareForUpdate(FlagSpecs specs) {
        // An element with a key is changed by adding it again.
        specs.list(addFlag(), label, help((removalLabel.equals("KEY") ? "Add or change " : "Add ") + description))
                .list(removeFlag(), removalLabel, "Remove " + description + ". " + FlagSpecs.REPEATABLE);
    }

    private String help(String summary) {
        return summary + ". " + (hint.isEmpty() ? "" : hint + " ") + FlagSpecs.REPEATABLE;
    }

    /** Fills the list of a new object. */
    public void applyToNew(Flags flags, Message.Builder message, CliEnvironment environment) {
        change(message, List.of(), flags.values(name), name, environment);
    }

    /** Applies the add and remove flags to the list. */
    public void apply(Flags flags, Message.Builder message, CliEnvironment environment) {
        change(message, flags.values(removeFlag()), flags.values(addFlag()), addFlag(), environment);
    }

    /** Records a warning for each removal that matches nothing or is ambiguous. */
    public void checkRemovals(Flags flags, MessageOrBuilder message, RemovalWarnings warnings) {
        for (String removed : flags.values(removeFlag())) {
            List<T> list = accessor.read(message);
            if (!rule.matchesAny(list, removed, removeFlag())) {
                warnings.add(removeFlag(), removed, rule.names(list));
            }
            rule.ambiguity(list, removed, removeFlag())
                    .ifPresent(outcome -> warnings.addAmbiguous(removeFlag(), removed, outcome));
        }
    }

    public String removeFlag() {
        return name + "-rm";
    }

    private String addFlag() {
        return name + "-add";
    }

    private void change(Message.Builder message, List<String> removed, List<String> added, String addFlag,
            CliEnvironment environment) {
        if (!removed.isEmpty() || !added.isEmpty()) {
            List<T> before = accessor.read(message);
            List<T> after = rule.change(before, removed, added, removeFlag(), addFlag, environment);
            // Write only on a change, so that an absent enclosing message stays absent.
            if (!after.equals(before)) {
                accessor.write(message, after);
            }
        }
    }
}
