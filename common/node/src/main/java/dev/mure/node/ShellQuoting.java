package dev.mure.node;

import java.util.regex.Pattern;

/** Quotes untrusted values in suggested commands, so that the commands are safe to paste into a shell. */
public final class ShellQuoting {

    private static final Pattern SAFE = Pattern.compile("[A-Za-z0-9_./:=@%+,-]+");

    private ShellQuoting() {}

    /** Returns the string as a single shell argument, quoted if necessary. */
    public static String quote(String argument) {
        return SAFE.matcher(argument).matches() ? argument : "'" + argument.replace("'", "'\\''") + "'";
    }
}
