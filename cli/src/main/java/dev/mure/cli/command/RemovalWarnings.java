package dev.mure.cli.command;

import java.util.ArrayList;
import java.util.List;

/**
 * Warnings about {@code --…-rm} flags that match nothing, or that could mean something else. They are not errors, since scripts repeat such
 * commands, but a user who mistyped a name has to learn of it.
 */
public final class RemovalWarnings {
    private final List<String> lines = new ArrayList<>();

    /** Notes what a flag removes of which there is nothing. */
    public void addUnknown(String flag, List<String> removed, List<String> there) {
        for (String name : removed) {
            if (!there.contains(name)) {
                add(flag, name, there);
            }
        }
    }

    /** Notes that a removal matched nothing. */
    public void add(String flag, String name, List<String> there) {
        lines.add(flag + " " + name + " removes nothing: "
                + (there.isEmpty() ? "there is none" : "there is only " + String.join(", ", there)));
    }

    /** Notes which of several meanings a removal took. */
    public void addAmbiguous(String flag, String name, String outcome) {
        lines.add(flag + " " + name + " " + outcome);
    }

    /** Warns of all. */
    public void tell(Invocation invocation) {
        for (String line : lines) {
            invocation.err().append("mure: ").append(line).append('\n');
        }
    }
}
