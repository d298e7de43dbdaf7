package dev.mure.cli.command;

import java.util.ArrayList;
import java.util.List;

/**
 * Collects warnings about {@code --…-rm} flags that match nothing or are ambiguous. These are not errors, because
 * scripts repeat such commands, but a user who mistyped a name needs to be warned.
 */
public final class RemovalWarnings {
    private final List<String> lines = new ArrayList<>();

    /** Records a warning for each removed name that does not exist. */
    public void addUnknown(String flag, List<String> removed, List<String> existing) {
        for (String name : removed) {
            if (!existing.contains(name)) {
                add(flag, name, existing);
            }
        }
    }

    /** Records that a removal matched nothing. */
    public void add(String flag, String name, List<String> existing) {
        lines.add(flag + " " + name + " removes nothing: "
                + (existing.isEmpty() ? "there is none" : "there is only " + String.join(", ", existing)));
    }

    /** Records how an ambiguous removal was interpreted. */
    public void addAmbiguous(String flag, String name, String outcome) {
        lines.add(flag + " " + name + " " + outcome);
    }

    /** Prints all warnings to stderr. */
    public void print(Invocation invocation) {
        for (String line : lines) {
            invocation.err().append("mure: ").append(line).append('\n');
        }
    }
}
