package dev.mure.spec;

import com.google.protobuf.Message;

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

    public static boolean isHidden(String variable) {
        return variable.equals(hide(variable));
    }
}
