package dev.mure.node.template;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Defines how templates treat values: objects, maps, lists, strings, numbers, durations, booleans and null. */
final class TemplateValues {
    private static final String NO_VALUE = "<no value>";

    private TemplateValues() {}

    /** Formats a value as an action prints it. */
    static String format(@Nullable Object value) {
        return switch (value) {
            case null -> NO_VALUE;
            case String text -> text;
            case BigDecimal number -> number.toPlainString();
            case Duration duration -> GoDuration.format(duration);
            case TemplateObject document -> document.isAbsent() ? NO_VALUE : JsonTreeWriter.compact(document);
            case Map<?, ?> map -> JsonTreeWriter.compact(map);
            case List<?> list -> JsonTreeWriter.compact(list);
            default -> value.toString();
        };
    }

    /** Returns the truth value for {@code if}: false for empty, zero and missing values. */
    static boolean isTrue(@Nullable Object value) {
        return switch (value) {
            case null -> false;
            case Boolean bool -> bool;
            case String text -> !text.isEmpty();
            case TemplateObject document -> !document.isAbsent();
            case Map<?, ?> map -> !map.isEmpty();
            case List<?> list -> !list.isEmpty();
            default -> {
                BigDecimal number = toNumber(value);
                yield number == null || number.signum() != 0;
            }
        };
    }

    /**
     * Converts a value to a number for comparisons; a duration becomes its nanoseconds. Returns null for other types.
     */
    static @Nullable BigDecimal toNumber(@Nullable Object value) {
        return switch (value) {
            case BigDecimal number -> number;
            case Number number -> BigDecimal.valueOf(number.longValue());
            case Duration duration -> BigDecimal.valueOf(duration.toNanos());
            case null, default -> null;
        };
    }
}
