package dev.mure.node.template;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** How templates see the values of a tree: objects, maps, lists, texts, numbers, durations, booleans and null. */
final class TemplateValues {
    private static final String NO_VALUE = "<no value>";

    private TemplateValues() {}

    /** As an action prints it. */
    static String show(@Nullable Object value) {
        return switch (value) {
            case null -> NO_VALUE;
            case String text -> text;
            case BigDecimal number -> number.toPlainString();
            case Duration duration -> GoDuration.print(duration);
            case TemplateObject document -> document.isAbsent() ? NO_VALUE : JsonTreeWriter.compact(document);
            case Map<?, ?> map -> JsonTreeWriter.compact(map);
            case List<?> list -> JsonTreeWriter.compact(list);
            default -> value.toString();
        };
    }

    /** Whether {@code if} goes into its block: not for what is empty, zero or not there. */
    static boolean isTrue(@Nullable Object value) {
        return switch (value) {
            case null -> false;
            case Boolean truth -> truth;
            case String text -> !text.isEmpty();
            case TemplateObject document -> !document.isAbsent();
            case Map<?, ?> map -> !map.isEmpty();
            case List<?> list -> !list.isEmpty();
            default -> {
                BigDecimal number = number(value);
                yield number == null || number.signum() != 0;
            }
        };
    }

    /** A number, for comparisons; a duration is its nanoseconds. Null for anything else. */
    static @Nullable BigDecimal number(@Nullable Object value) {
        return switch (value) {
            case BigDecimal number -> number;
            case Number number -> BigDecimal.valueOf(number.longValue());
            case Duration duration -> BigDecimal.valueOf(duration.toNanos());
            case null, default -> null;
        };
    }
}
