package dev.mure.compose;

import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses an env file the way Compose parses {@code .env}: with quotes, comments, {@code export}, and variables in
 * values.
 */
final class DotEnv {
    private static final Pattern NOTHING = Pattern.compile("\\h*+(?:#[^\\n]*+)?(?:\\n|\\z)");
    private static final Pattern KEY = Pattern.compile("\\h*+(?:export\\h++)?([\\p{L}\\p{N}_.\\[\\]-]++)\\h*+([=:]?)");
    private static final Pattern QUOTE = Pattern.compile("\\h*+([\"'])");
    private static final Pattern UNQUOTED = Pattern.compile("\\h*+([^\\n]*?)(?= #|\\n|\\z)");
    private static final Pattern OCTAL = Pattern.compile("0[0-3][0-7]{2}");

    private final String text;
    private final Matcher matcher;
    private final ReadContext source;
    private final Map<String, String> values;
    private int at;
    private int line = 1;

    private DotEnv(String text, ReadContext source, Map<String, String> values) {
        this.values = values;
        this.text = text.replace("\r\n", "\n").replace('\r', '\n');
        this.matcher = NOTHING.matcher(this.text);
        this.source = source.withDefaults(values);
    }

    /** Adds the file's variables to {@code values}. The file may reference the values of earlier files. */
    static void read(String file, String text, ReadContext source, Map<String, String> values) {
        DotEnv reader = new DotEnv(text, source, values);
        while (reader.at < reader.text.length()) {
            if (!reader.take(NOTHING)) {
                reader.entry(new SourceLocation(file, reader.line));
            }
        }
    }

    private void entry(SourceLocation place) {
        source.budget().spend(place, 1, 0);
        if (!take(KEY)) {
            throw place.fault("expected KEY=VALUE");
        }
        String key = matcher.group(1);
        if (matcher.group(2).isEmpty()) {
            source.variable(key).ifPresent(value -> values.put(key, value));
        } else if (take(QUOTE)) {
            values.put(key, quoted(matcher.group(1).charAt(0), place));
        } else if (take(UNQUOTED)) {
            String value = matcher.group(1).strip();
            if (value.startsWith("#") && matcher.start(1) > matcher.start()) {
                source.warnings().add(place, "the text from # on is the value of " + key
                        + ", as with Compose: for an empty value with a comment, write \"\" before it");
            }
            values.put(key, Interpolation.of(value, place, source));
        }
        if (!take(NOTHING)) {
            throw place.fault("expected KEY=VALUE, with no blank in the key and nothing after a closing quote");
        }
    }

    private String quoted(char quote, SourceLocation place) {
        StringBuilder value = new StringBuilder();
        for (int i = at; i < text.length(); i++) {
            char character = text.charAt(i);
            if (character == quote) {
                moveTo(i + 1);
                return quote == '"' ? Interpolation.of(value.toString(), place, source) : value.toString();
            } else if (character == '\\' && quote == '"'
                    && matcher.usePattern(OCTAL).region(i + 1, text.length()).lookingAt()) {
                value.append((char) Integer.parseInt(matcher.group(), 8));
                i += matcher.group().length();
            } else if (character == '\\' && i + 1 < text.length()) {
                value.append(escaped(text.charAt(++i), quote));
            } else {
                value.append(character);
            }
        }
        throw place.fault("close the quote");
    }

    private static String escaped(char character, char quote) {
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

    private boolean take(Pattern pattern) {
        boolean found = matcher.usePattern(pattern).region(at, text.length()).lookingAt();
        if (found) {
            moveTo(matcher.end());
        }
        return found;
    }

    private void moveTo(int end) {
        while (at < end) {
            line += text.charAt(at++) == '\n' ? 1 : 0;
        }
    }
}
