package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;

import com.google.protobuf.Message;
import java.util.List;

/** Finds and hides the {@code KEY=value} entries of environments, whose values are often passwords. */
public final class Variables {

    /** Stands for a value that is not shown. A spec with it is invalid, so that no task ever gets it. */
    public static final String PLACEHOLDER = "<hidden-by-mure>";

    /** The variables in any message: those of containers, and those of commands that run in them. */
    public static final NestedLists<String> ALL =
            new NestedLists<>(String.class, field -> field.getName().equals("env"));

    private Variables() {}

    /** Returns the whole entry if it has no value. */
    public static String name(String variable) {
        int equals = variable.indexOf('=');
        return equals < 0 ? variable : variable.substring(0, equals);
    }

    /** Replaces the value with the placeholder. */
    public static String hide(String variable) {
        return name(variable) + '=' + PLACEHOLDER;
    }

    public static <M extends Message> M hideAll(M message) {
        return ALL.map(message, Variables::hide);
    }

    /** Validates a list. The messages start with the prefix, and quote no value. */
    static void check(List<String> variables, String prefix, ProblemCollector problems) {
        for (String variable : variables) {
            String name = prefix + quote(name(variable));
            problems.require(variable.contains("="), name + " is not of the form KEY=value");
            problems.require(!variable.startsWith("="),
                    prefix + "an entry without a name is not of the form KEY=value");
            problems.require(variable.indexOf('\0') < 0, name + " holds a NUL character");
            problems.require(!isHidden(variable), name + " has the placeholder " + PLACEHOLDER
                    + ", which read-only operators get: give it its value, or let an admin export the spec");
        }
    }

    public static boolean isHidden(String variable) {
        return variable.equals(hide(variable));
    }
}
