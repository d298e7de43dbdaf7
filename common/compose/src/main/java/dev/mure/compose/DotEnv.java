package dev.mure.compose;

import dev.mure.compose.yaml.SourceLocation;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses an env file the way Compose does: with quotes, comments, {@code export}, and variables in values.
 */
final class DotEnv {
    private static final Pattern END_OF_LINE = Pattern.compile("\\h*+(?:#[^\\n]*+)?(?:\\n|\\z)");
    private static final Pattern KEY = Pattern.compile("\\h*+(?:export\\h++)?([\\p{L}\\p{N}_.\\[\\]-]++)\\h*+([=:]?)");
    private static final Pattern QUOTE = Pattern.compile("\\h*+([\"'])");
    private static final Pattern UNQUOTED = Pattern.compile("\\h*+([^\\n]*?)(?= #|\\n|\\z)");
    private static final Pattern OCTAL = Pattern.compile("0[0-3][0-7]{2}");
    private static final String RAW_HINT = "; if quotes belong to the values of an env_file, give it format: raw";

    private final String text;
    private final Matcher matcher;
    private final ReadContext context;
    private final ReadContext inherited;
    private final Map<String, Variable> variables;
    private int position;
    private int line = 1;

    /**
     * A variable of an env file.
     *
     * @param value is checked only when it is used, because other programs may have their own lines in the file
     * @param rawLine the line as Docker reads it, without leading whitespace
     */
    record Variable(Interpolation.Result value, String rawLine) {
        static Variable literal(String text, SourceLocation location, String rawLine) {
            return new Variable(new Interpolation.Result(text, location, false), rawLine);
        }
    }

    private DotEnv(String text, ReadContext context, Map<String, Variable> variables) {
        this.variables = variables;
        this.text = text.replace("\r\n", "\n").replace('\r', '\n');
        this.matcher = END_OF_LINE.matcher(this.text);
        this.inherited = context;
        this.context = asDefaults(variables, context);
    }

    /** Returns the context with the variables as defaults. */
    static ReadContext asDefaults(Map<String, Variable> variables, ReadContext context) {
        return context.withDefaults(name -> Optional.ofNullable(variables.get(name)).map(found -> found.value().get()));
    }

    /** Adds the file's variables to those of earlier files, which it may reference. */
    static void read(String file, String text, ReadContext context, Map<String, Variable> variables) {
        DotEnv reader = new DotEnv(text, context, variables);
        while (reader.position < reader.text.length()) {
            if (!reader.consume(END_OF_LINE)) {
                reader.readEntry(new SourceLocation(file, reader.line));
            }
        }
    }

    private void readEntry(SourceLocation location) {
        context.budget().charge(location, 1, 0);
        int lineEnd = text.indexOf('\n', position);
        String rawLine = text.substring(position, lineEnd < 0 ? text.length() : lineEnd).stripLeading();
        if (!consume(KEY)) {
            throw location.error("expected KEY=VALUE");
        }
        String key = matcher.group(1);
        if (matcher.group(2).isEmpty()) {
            inherited.variable(key).ifPresent(value -> variables.put(key, Variable.literal(value, location, rawLine)));
        } else if (consume(QUOTE)) {
            char quote = matcher.group(1).charAt(0);
            String value = readQuoted(quote, location);
            variables.put(key, quote == '"'
                    ? new Variable(Interpolation.interpolate(value, location, context), rawLine)
                    : Variable.literal(value, location, rawLine));
        } else if (consume(UNQUOTED)) {
            String value = matcher.group(1).strip();
            if (value.startsWith("#") && matcher.start(1) > matcher.start()) {
                context.warnings().add(location, "the text from # on is the value of " + key
                        + ", as with Compose: for an empty value with a comment, write \"\" before it");
            }
            variables.put(key, new Variable(Interpolation.interpolate(value, location, context), rawLine));
        }
        if (!consume(END_OF_LINE)) {
            throw location
                    .error("expected KEY=VALUE, with no space in the key and nothing after a closing quote" + RAW_HINT);
        }
    }

    private String readQuoted(char quote, SourceLocation location) {
        StringBuilder value = new StringBuilder();
        for (int i = position; i < text.length(); i++) {
            char character = text.charAt(i);
            if (character == quote) {
                advanceTo(i + 1);
                return value.toString();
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
        throw location.error("close the quote" + RAW_HINT);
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
