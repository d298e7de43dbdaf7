package dev.mure.cli.command;

import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.docker.DockerText;
import java.util.List;
import java.util.Optional;

/**
 * The flags that change one list of a message: a row in a table of flags. Of {@code --label} a command that makes something has just that,
 * and one that changes it {@code --label-add} and {@code --label-rm}.
 *
 * @param shortName such as {@code -l}; empty if it has none
 * @param label of an element in the help
 * @param removalLabel of what names an element that is to go
 * @param what an element is, for example {@code a label of the service}
 * @param hint for who adds one; a sentence, or empty
 * @param place where the list is
 * @param rule how texts and elements belong together
 */
public record ListFlags<T>(String shortName, String name, String label, String removalLabel, String what,
        String hint, Place<T> place, Rule<T> rule) {

    /**
     * Of a list that is a field.
     *
     * @param path of the field, for example {@code task.container.labels}
     */
    public ListFlags(String shortName, String name, String label, String removalLabel, String what, String hint,
            String path, Rule<T> rule) {
        this(shortName, name, label, removalLabel, what, hint, new Field<>(path), rule);
    }

    /** Where a message has a list. */
    public interface Place<T> {
        /** The fields that hold it. */
        List<String> paths();

        List<T> read(MessageOrBuilder message);

        void write(Message.Builder message, List<T> list);
    }

    private record Field<T>(String path) implements Place<T> {
        @Override
        public List<String> paths() {
            return List.of(path);
        }

        @Override
        @SuppressWarnings("unchecked") // The rule is that of the field.
        public List<T> read(MessageOrBuilder message) {
            return (List<T>) FieldPath.of(path, message).get(message);
        }

        @Override
        public void write(Message.Builder message, List<T> list) {
            FieldPath.of(path, message).set(message, list);
        }
    }

    /** What is particular to a kind of list. */
    public interface Rule<T> {
        /**
         * The list after a change. What is removed goes first, so that an element may be removed and added in one command.
         *
         * @param removeFlag for errors
         * @param addFlag for errors
         * @param environment of the command itself
         */
        List<T> change(List<T> list, List<String> removed, List<String> added, String removeFlag, String addFlag,
                CliEnvironment environment);

        /** Whether a removal finds something. */
        boolean finds(List<T> list, String removed, String removeFlag);

        /** Describes the outcome of a removal that could be read in more than one way. */
        default Optional<String> ambiguity(List<T> list, String removed, String removeFlag) {
            return Optional.empty();
        }

        /** What there is to remove. */
        List<String> names(List<T> list);
    }

    /** Adds the flag of a command that makes something. */
    public void declareForCreate(FlagSpecs specs) {
        specs.list(shortName, name, label, help(DockerText.capital(what)));
    }

    /** Adds the flags of a command that changes something. */
    public void declareForUpdate(FlagSpecs specs) {
        // What has a key is changed by adding it again.
        specs.list(add(), label, help((removalLabel.equals("KEY") ? "Add or change " : "Add ") + what))
                .list(remove(), removalLabel, "Remove " + what + ". May be repeated.");
    }

    private String help(String begin) {
        return begin + ". " + (hint.isEmpty() ? "" : hint + " ") + "May be repeated.";
    }

    /** Fills the list of something new. */
    public void applyToNew(Flags flags, Message.Builder message, CliEnvironment environment) {
        change(message, List.of(), flags.values(name), name, environment);
    }

    /** Changes the list as it is asked for. */
    public void apply(Flags flags, Message.Builder message, CliEnvironment environment) {
        change(message, flags.values(remove()), flags.values(add()), add(), environment);
    }

    /** Notes removals that match nothing or are ambiguous. */
    public void warnOfRemovals(Flags flags, MessageOrBuilder message, RemovalWarnings warnings) {
        for (String removed : flags.values(remove())) {
            List<T> list = place.read(message);
            if (!rule.finds(list, removed, remove())) {
                warnings.add(remove(), removed, rule.names(list));
            }
            rule.ambiguity(list, removed, remove())
                    .ifPresent(outcome -> warnings.addAmbiguous(remove(), removed, outcome));
        }
    }

    /** The flag that removes elements. */
    public String remove() {
        return name + "-rm";
    }

    private String add() {
        return name + "-add";
    }

    private void change(Message.Builder message, List<String> removed, List<String> added, String addFlag,
            CliEnvironment environment) {
        if (!removed.isEmpty() || !added.isEmpty()) {
            List<T> before = place.read(message);
            List<T> after = rule.change(before, removed, added, remove(), addFlag, environment);
            // What the list lies in may be absent, and stays so if nothing changes.
            if (!after.equals(before)) {
                place.write(message, after);
            }
        }
    }
}
