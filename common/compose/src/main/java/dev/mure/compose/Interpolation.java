package dev.mure.compose;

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

    private final String text;
    private final SourceLocation place;
    private final ReadContext source;
    private int at;

    private Interpolation(String text, SourceLocation place, ReadContext source) {
        this.text = text;
        this.place = place;
        this.source = source;
    }

    static String of(String text, SourceLocation place, ReadContext source) {
        return new Interpolation(text, place, source).read(0, true);
    }

    static YamlValue of(YamlValue document, ReadContext source) {
        return document.mapTexts(
                value -> value.text().contains("$") ? value.as(of(value.text(), value.place(), source)) : value);
    }

    /**
     * Escapes dollar signs, so that interpolating the result yields the original document regardless of the variables.
     */
    static YamlValue escaped(YamlValue document) {
        return document
                .mapTexts(value -> value.text().contains("$") ? value.as(value.text().replace("$", "$$")) : value);
    }

    /**
     * Reads to the end of the string or, inside braces, to the closing brace.
     *
     * @param used false for an operand whose value is not needed; its variables are then not required to be set
     */
    private String read(int depth, boolean used) {
        ExpansionBudget.checkDepth(place, depth);
        StringBuilder result = new StringBuilder();
        int braces = 0;
        while (at < text.length() && !(depth > 0 && braces == 0 && text.charAt(at) == '}')) {
            char character = text.charAt(at++);
            if (character != '$' || skip("$")) {
                braces += character == '{' ? 1 : character == '}' ? -1 : 0;
                result.append(character);
            } else {
                String value = skip("{") ? braced(depth, used) : unbraced(depth);
                source.budget().spend(place, 0, value.length());
                result.append(value);
            }
        }
        return result.toString();
    }

    private String unbraced(int depth) {
        String name = take(NAME);
        Optional<String> value = source.variable(name);
        // Docker uses defaults verbatim, and they may contain password hashes.
        if (name.isEmpty() || (value.isEmpty() && depth > 0)) {
            return '$' + name;
        }
        if (value.isEmpty()) {
            // The warning omits the name, because it may be part of a password.
            source.warnings().add(place,
                    "the variable after a $ is not set and counts as empty: set it, or write $$ for a dollar sign");
        }
        return value.orElse("");
    }

    private String braced(int depth, boolean used) {
        String name = take(NAME);
        String operator = take(OPERATOR);
        Optional<String> value = source.variable(name).filter(found -> !found.isEmpty() || !operator.startsWith(":"));
        String other = operator.isEmpty() ? "" : read(depth + 1, used && value.isPresent() == operator.endsWith("+"));
        if (name.isEmpty() || !skip("}")) {
            throw place.fault(
                    "expected ${NAME}, ${NAME:-default}, ${NAME:+other} or ${NAME:?why}: write $$ for a dollar sign");
        }
        if (operator.endsWith("+")) {
            return value.isPresent() ? other : "";
        }
        if (used && value.isEmpty() && operator.endsWith("?")) {
            throw place.fault("the variable " + name + " needs a value" + (other.isEmpty() ? "" : " (" + other + ')')
                    + ": set it in the shell or in .env");
        }
        if (used && value.isEmpty() && operator.isEmpty()) {
            source.warnings().add(place, "the variable " + name + " is not set and counts as empty");
        }
        return value.orElse(other);
    }

    private boolean skip(String sign) {
        boolean found = text.startsWith(sign, at);
        at += found ? sign.length() : 0;
        return found;
    }

    private String take(Pattern pattern) {
        Matcher matcher = pattern.matcher(text).region(at, text.length());
        String found = matcher.lookingAt() ? matcher.group() : "";
        at += found.length();
        return found;
    }
}
