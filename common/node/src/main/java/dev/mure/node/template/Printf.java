package dev.mure.node.template;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Implements Go's {@code printf} for the verbs that apply to template values. */
final class Printf {
    private static final int MAX_WIDTH = 1000;
    private static final int DECIMALS = 6;

    private final String format;
    private final List<? extends @Nullable Object> arguments;
    private final StringBuilder text = new StringBuilder();
    private int at;
    private int next;

    private Printf(String format, List<? extends @Nullable Object> arguments) {
        this.format = format;
        this.arguments = arguments;
    }

    static String print(String format, List<? extends @Nullable Object> arguments) {
        return new Printf(format, arguments).print();
    }

    private String print() {
        while (at < format.length()) {
            char character = format.charAt(at++);
            if (character == '%') {
                verb();
            } else {
                text.append(character);
            }
        }
        if (next < arguments.size()) {
            throw new IllegalArgumentException("'printf' has more arguments than \"" + format + "\" takes");
        }
        return text.toString();
    }

    private void verb() {
        boolean left = false;
        boolean zeros = false;
        while (at < format.length() && (format.charAt(at) == '-' || format.charAt(at) == '0')) {
            left |= format.charAt(at) == '-';
            zeros |= format.charAt(at) == '0';
            at++;
        }
        int width = number();
        int decimals = DECIMALS;
        if (at < format.length() && format.charAt(at) == '.') {
            at++;
            decimals = number();
        }
        char verb = at < format.length() ? format.charAt(at++) : 0;
        if (verb == '%') {
            text.append('%');
            return;
        }
        String value = value(verb, decimals);
        String padding =
                (zeros && !left ? "0" : " ").repeat(Math.max(0, width - value.codePointCount(0, value.length())));
        text.append(left ? value + padding : padding + value);
    }

    private int number() {
        int number = 0;
        while (at < format.length() && format.charAt(at) >= '0' && format.charAt(at) <= '9') {
            number = Math.min(MAX_WIDTH, 10 * number + format.charAt(at++) - '0');
        }
        return number;
    }

    private String value(char verb, int decimals) {
        if ("vsqdtf".indexOf(verb) < 0) {
            throw new IllegalArgumentException("'printf' knows only %v, %s, %q, %d, %f, %t and %%");
        }
        if (next == arguments.size()) {
            throw new IllegalArgumentException("'printf' needs more arguments");
        }
        Object argument = arguments.get(next++);
        BigDecimal number = TemplateValues.number(argument);
        if (number == null && (verb == 'd' || verb == 'f')) {
            throw new IllegalArgumentException(
                    "'printf' needs a number for %" + verb + ", not " + TemplateValues.show(argument));
        }
        return switch (verb) {
            case 'd' -> String.valueOf(number == null ? "" : number.toBigInteger());
            case 'f' -> number == null ? "" : number.setScale(decimals, RoundingMode.HALF_EVEN).toPlainString();
            case 'q' -> JsonTreeWriter.compact(TemplateValues.show(argument));
            default -> TemplateValues.show(argument);
        };
    }
}
