package dev.mure.compose;

import dev.mure.compose.yaml.ExpansionBudget;
import dev.mure.compose.yaml.SourceLocation;
import dev.mure.compose.yaml.YamlValue;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Substitutes variables in one string: {@code $A}, {@code ${A}}, and the forms with {@code :-}, {@code :+} and
 * {@code :?}.
 */
final class Interpolation {
    private static final Pattern NAME = Pattern.compile("[A-Za-z_][A-Za-z0-9_]*");
    private static final Pattern OPERATOR = Pattern.compile(":?[-+?]");

    /** Names no variable, because the name is probably a part of a password. */
    private static final String CUT_WORD = "a $ after a letter or digit begins a variable that is not set, as in ab$cd:"
            + " double every $ for the whole text, as in ab$$cd, or write ab${cd:-} for the cut one that Compose uses;"
            + " a database may have been initialized with either";

    private final String text;
    private final SourceLocation location;
    private final ReadContext context;
    private int position;
    /** The position after the last {@code $NAME} that had a value. */
    private int endOfVariable;
    private boolean cutsWord;

    /**
     * An interpolated text.
     *
     * @param cutsWord true if an unset variable has removed a part of a word, as in {@code pa$word}
     */
    record Result(String text, SourceLocation location, boolean cutsWord) {
        /** Returns the text, and throws if it is cut. */
        String get() {
            if (cutsWord) {
                throw location.error(CUT_WORD);
            }
            return text;
        }
    }

    private Interpolation(String text, SourceLocation location, ReadContext context) {
        this.text = text;
        this.location = location;
        this.context = context;
    }

    static Result interpolate(String text, SourceLocation location, ReadContext context) {
        Interpolation interpolation = new Interpolation(text, location, context);
        return new Result(interpolation.read(0, true), location, interpolation.cutsWord);
    }

    static YamlValue interpolate(YamlValue document, ReadContext context) {
        return document.mapScalars(
                value -> value.text().contains("$")
                        ? value.withContent(interpolate(value.text(), value.location(), context).get())
                        : value);
    }

    /**
     * Escapes dollar signs, so that interpolating the result yields the original document regardless of the variables.
     */
    static YamlValue escape(YamlValue document) {
        return document
                .mapScalars(value -> value.text().contains("$")
                        ? value.withContent(value.text().replace("$", "$$"))
                        : value);
    }

    /**
     * Reads to the end of the string or, inside braces, to the closing brace.
     *
     * @param used false for an operand whose value is not needed; its variables are then not required to be set
     */
    private String read(int depth, boolean used) {
        ExpansionBudget.checkDepth(location, depth);
        StringBuilder result = new StringBuilder();
        int braces = 0;
        while (position < text.length() && !(depth > 0 && braces == 0 && text.charAt(position) == '}')) {
            char character = text.charAt(position++);
            if (character != '$' || skip("$")) {
                braces += character == '{' ? 1 : character == '}' ? -1 : 0;
                result.append(character);
            } else {
                String value = skip("{") ? readBraced(depth, used) : readUnbraced(depth);
                context.budget().charge(location, 0, value.length());
                result.append(value);
            }
        }
        return result.toString();
    }

    private String readUnbraced(int depth) {
        int dollar = position - 1;
        String name = consume(NAME);
        Optional<String> value = context.variable(name);
        // Docker uses defaults verbatim, and they may contain password hashes.
        if (name.isEmpty() || (value.isEmpty() && depth > 0)) {
            return '$' + name;
        }
        if (value.isPresent()) {
            endOfVariable = position;
        } else if (dollar > endOfVariable && Character.isLetterOrDigit(text.codePointBefore(dollar))) {
            cutsWord = true;
        } else {
            // The name may be part of a password, except in an image.
            context.warnings().addUnset(location, location.key().equals("image") ? name : "after a $",
                    "the variable after a $ is not set and counts as empty: set it, or write $$ for a dollar sign");
        }
        return value.orElse("");
    }

    private String readBraced(int depth, boolean used) {
        String name = consume(NAME);
        String operator = consume(OPERATOR);
        Optional<String> value = context.variable(name).filter(found -> !found.isEmpty() || !operator.startsWith(":"));
        String operand = operator.isEmpty() ? "" : read(depth + 1, used && value.isPresent() == operator.endsWith("+"));
        if (name.isEmpty() || !skip("}")) {
            throw location.error(
                    "expected ${NAME}, ${NAME:-default}, ${NAME:+other} or ${NAME:?why}: write $$ for a dollar sign");
        }
        if (operator.endsWith("+")) {
            return value.isPresent() ? operand : "";
        }
        if (used && value.isEmpty() && operator.endsWith("?")) {
            throw location
                    .error("the variable " + name + " needs a value" + (operand.isEmpty() ? "" : " (" + operand + ')')
                            + ": set it in the shell or in .env");
        }
        if (used && value.isEmpty() && operator.isEmpty()) {
            context.warnings().addUnset(location, name, "the variable " + name + " is not set and counts as empty");
        }
        return value.orElse(operand);
    }

    private boolean skip(String token) {
        boolean found = text.startsWith(token, position);
        position += found ? token.length() : 0;
        return found;
    }

    private String consume(Pattern pattern) {
        Matcher matcher = pattern.matcher(text).region(position, text.length());
        String found = matcher.lookingAt() ? matcher.group() : "";
        position += found.length();
        return found;
    }
}
