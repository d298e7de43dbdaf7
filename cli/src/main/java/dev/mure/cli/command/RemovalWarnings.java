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
    public void addUnknown(String flag, List<String> removed, List<String> there) {
        for (String name : removed) {
            if (!there.contains(name)) {
                add(flag, name, there);
            }
        }
    }

    /** Records that a removal matched nothing. */
    public void add(String flag, String name, List<String> there) {
        lines.add(flag + " " + name + " removes nothing: "
                + (there.isEmpty() ? "there is none" : "there is only " + String.join(", ", there)));
    }

    /** Records how an ambiguous removal was interpreted. */
    public void addAmbiguous(String flag, String name, String outcome) {
        lines.add(flag + " " + name + " " + outcome);
    }

    /** Prints all warnings to stderr. */
    public void tell(Invocation invocation) {
        for (String line : lines) {
            invocation.err().append("mure: ").append(line).append('\n');
        }
    }
}
