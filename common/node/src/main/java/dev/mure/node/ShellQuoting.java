package dev.mure.node;

import java.util.regex.Pattern;

/** Words of commands that are there to be copied, though others chose them. */
public final class ShellQuoting {

    private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9_./:=@%+,-]+");

    private ShellQuoting() {}

    /** One word for a shell, in quotes where it needs them. */
    public static String quoted(String word) {
        return PLAIN.matcher(word).matches() ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
