package dev.mure.compose;

import dev.mure.compose.yaml.SourceLocation;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses an env file the way Compose parses {@code .env}: with quotes, comments, {@code export}, and variables in
 * values.
 */
final class DotEnv {
    private static final Pattern END_OF_LINE = Pattern.compile("\\h*+(?:#[^\\n]*+)?(?:\\n|\\z)");
    private static final Pattern KEY = Pattern.compile("\\h*+(?:export\\h++)?([\\p{L}\\p{N}_.\\[\\]-]++)\\h*+([=:]?)");
    private static final Pattern QUOTE = Pattern.compile("\\h*+([\"'])");
    private static final Pattern UNQUOTED = Pattern.compile("\\h*+([^\\n]*?)(?= #|\\n|\\z)");
    private static final Pattern OCTAL = Pattern.compile("0[0-3][0-7]{2}");

    private final String text;
    private final Matcher matcher;
    private final ReadContext context;
    private final Map<String, String> values;
    private int position;
    private int line = 1;

    private DotEnv(String text, ReadContext context, Map<String, String> values) {
        this.values = values;
        this.text = text.replace("\r\n", "\n").replace('\r', '\n');
        this.matcher = END_OF_LINE.matcher(this.text);
        this.context = context.withDefaults(values);
    }

    /** Adds the file's variables to {@code values}. The file may reference the values of earlier files. */
    static void read(String file, String text, ReadContext context, Map<String, String> values) {
        DotEnv reader = new DotEnv(text, context, values);
        while (reader.position < reader.text.length()) {
            if (!reader.consume(END_OF_LINE)) {
                reader.readEntry(new SourceLocation(file, reader.line));
            }
        }
    }

    private void readEntry(SourceLocation location) {
        context.budget().charge(location, 1, 0);
        if (!consume(KEY)) {
            throw location.error("expected KEY=VALUE");
        }
        String key = matcher.group(1);
        if (matcher.group(2).isEmpty()) {
            context.variable(key).ifPresent(value -> values.put(key, value));
        } else if (consume(QUOTE)) {
            values.put(key, readQuoted(matcher.group(1).charAt(0), location));
        } else if (consume(UNQUOTED)) {
            String value = matcher.group(1).strip();
            if (value.startsWith("#") && matcher.start(1) > matcher.start()) {
                context.warnings().add(location, "the text from # on is the value of " + key
                        + ", as with Compose: for an empty value with a comment, write \"\" before it");
            }
            values.put(key, Interpolation.interpolate(value, location, context));
        }
        if (!consume(END_OF_LINE)) {
            throw location.error("expected KEY=VALUE, with no space in the key and nothing after a closing quote");
        }
    }

    private String readQuoted(char quote, SourceLocation location) {
        StringBuilder value = new StringBuilder();
        for (int i = position; i < text.length(); i++) {
            char character = text.charAt(i);
            if (character == quote) {
                advanceTo(i + 1);
                return quote == '"' ? Interpolation.interpolate(value.toString(), location, context) : value.toString();
            } else if (character == '\\' && quote == '"'
                    && matcher.usePattern(OCTAL).region(i + 1, text.length()).lookingAt()) {
                value.append((char) Integer.parseInt(matcher.group(), 8));
                i += matcher.group().length();
            } else if (character == '\\' && i + 1 < text.length()) {
                value.append(unescape(text.charAt(++i), quote));
            } else {
                value.append(character);
            }
        }
        throw location.error("close the quote");
    }

    private static String unescape(char character, char quote) {
        if (quote == '\'') {
            return character == quote ? "'" : "\\" + character;
        }
        return switch (character) {
            case 'a' -> "\007";
            case 'b' -> "\b";
            case 'f' -> "\f";
            case 'v' -> "\013";
            case 'n' -> "\n";
            case 'r' -> "\r";
            case 't' -> "\t";
            case '$' -> "$$";
            case '"', '\\' -> String.valueOf(character);
            default -> "\\" + character;
        };
    }

    private boolean consume(Pattern pattern) {
        boolean found = matcher.usePattern(pattern).region(position, text.length()).lookingAt();
        if (found) {
            advanceTo(matcher.end());
        }
        return found;
    }

    private void advanceTo(int end) {
        while (position < end) {
            line += text.charAt(position++) == '\n' ? 1 : 0;
        }
    }
}
