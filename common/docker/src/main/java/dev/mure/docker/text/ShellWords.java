package dev.mure.docker.text;

import java.util.ArrayList;
import java.util.List;

/**
 * Splits a command line into arguments like a shell: whitespace separates them, unless it is quoted or escaped with a
 * backslash.
 */
public final class ShellWords {
    private ShellWords() {}

    /** Returns the arguments; empty for a blank string. */
    public static List<String> split(String text) {
        return split(text, false);
    }

    /**
     * Splits the way Docker does for commands in compose files: an argument that starts with # begins a comment, and
     * inside double quotes a backslash escapes any character.
     */
    public static List<String> splitComposeCommand(String text) {
        return split(text, true);
    }

    private static List<String> split(String text, boolean compose) {
        List<String> arguments = new ArrayList<>();
        StringBuilder argument = new StringBuilder();
        boolean inArgument = false;
        char quote = 0;
        for (int i = 0; i < text.length(); i++) {
            char character = text.charAt(i);
            if (quote == 0 && (character == '\'' || character == '"')) {
                quote = character;
                inArgument = true;
            } else if (quote != 0 && character == quote) {
                quote = 0;
            } else if (character == '\\' && quote != '\'') {
                if (++i == text.length()) {
                    throw new InvalidTextException("words as in a shell; this ends with a backslash");
                }
                if (!compose && quote == '"' && text.charAt(i) != '"' && text.charAt(i) != '\\') {
                    argument.append('\\');
                }
                argument.append(text.charAt(i));
                inArgument = true;
            } else if (compose && !inArgument && character == '#') {
                int end = text.indexOf('\n', i);
                i = end < 0 ? text.length() : end;
            } else if (quote == 0 && Character.isWhitespace(character)) {
                if (inArgument) {
                    arguments.add(argument.toString());
                    argument.setLength(0);
                    inArgument = false;
                }
            } else {
                argument.append(character);
                inArgument = true;
            }
        }
        if (quote != 0) {
            throw new InvalidTextException("words as in a shell; a quote is not closed");
        }
        if (inArgument) {
            arguments.add(argument.toString());
        }
        return arguments;
    }
}
