package dev.mure.node.template;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Implements Go's {@code printf} for the verbs that apply to template values. */
final class Printf {
    private static final int MAX_WIDTH = 1000;
    private static final int DEFAULT_PRECISION = 6;

    private final String format;
    private final List<? extends @Nullable Object> arguments;
    private final StringBuilder output = new StringBuilder();
    private int position;
    private int nextArgument;

    private Printf(String format, List<? extends @Nullable Object> arguments) {
        this.format = format;
        this.arguments = arguments;
    }

    static String print(String format, List<? extends @Nullable Object> arguments) {
        return new Printf(format, arguments).print();
    }

    private String print() {
        while (position < format.length()) {
            char character = format.charAt(position++);
            if (character == '%') {
                appendVerb();
            } else {
                output.append(character);
            }
        }
        if (nextArgument < arguments.size()) {
            throw new IllegalArgumentException("'printf' has more arguments than \"" + format + "\" takes");
        }
        return output.toString();
    }

    private void appendVerb() {
        boolean leftAlign = false;
        boolean zeroPad = false;
        while (position < format.length() && (format.charAt(position) == '-' || format.charAt(position) == '0')) {
            leftAlign |= format.charAt(position) == '-';
            zeroPad |= format.charAt(position) == '0';
            position++;
        }
        int width = parseNumber();
        int precision = DEFAULT_PRECISION;
        if (position < format.length() && format.charAt(position) == '.') {
            position++;
            precision = parseNumber();
        }
        char verb = position < format.length() ? format.charAt(position++) : 0;
        if (verb == '%') {
            output.append('%');
            return;
        }
        String value = formatArgument(verb, precision);
        String padding =
                (zeroPad && !leftAlign ? "0" : " ")
                        .repeat(Math.max(0, width - value.codePointCount(0, value.length())));
        output.append(leftAlign ? value + padding : padding + value);
    }

    private int parseNumber() {
        int number = 0;
        while (position < format.length() && format.charAt(position) >= '0' && format.charAt(position) <= '9') {
            number = Math.min(MAX_WIDTH, 10 * number + format.charAt(position++) - '0');
        }
        return number;
    }

    private String formatArgument(char verb, int precision) {
        if ("vsqdtf".indexOf(verb) < 0) {
            throw new IllegalArgumentException("'printf' supports only %v, %s, %q, %d, %f, %t and %%");
        }
        if (nextArgument == arguments.size()) {
            throw new IllegalArgumentException("'printf' needs more arguments");
        }
        Object argument = arguments.get(nextArgument++);
        BigDecimal number = TemplateValues.toNumber(argument);
        if (number == null && (verb == 'd' || verb == 'f')) {
            throw new IllegalArgumentException(
                    "'printf' needs a number for %" + verb + ", not " + TemplateValues.format(argument));
        }
        return switch (verb) {
            case 'd' -> String.valueOf(number == null ? "" : number.toBigInteger());
            case 'f' -> number == null ? "" : number.setScale(precision, RoundingMode.HALF_EVEN).toPlainString();
            case 'q' -> JsonTreeWriter.compact(TemplateValues.format(argument));
            default -> TemplateValues.format(argument);
        };
    }
}
