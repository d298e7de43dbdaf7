package dev.mure.compose.yaml;

import com.google.protobuf.Duration;
import dev.mure.docker.text.ByteSize;
import dev.mure.docker.text.InvalidTextException;
import dev.mure.features.ProtoTime;
import dev.mure.node.template.GoDuration;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/** Parses the scalars of compose files, quoted or not: booleans, numbers, sizes, durations and enum values. */
public final class Scalars {
    private static final int MAX_LENGTH = 64;
    private static final String SIZE_UNITS = "KMGT";

    private Scalars() {}

    public static boolean parseBoolean(YamlValue value) {
        return switch (value.text().toLowerCase(Locale.ROOT)) {
            case "true", "yes", "y", "on" -> true;
            case "false", "no", "n", "off", "" -> false;
            default -> throw value.invalidValue("true or false");
        };
    }

    public static int parseUnsignedInt(YamlValue value) {
        return parse(value, "a whole number, 0 or more",
                Integer::parseUnsignedInt);
    }

    public static long parseLong(YamlValue value) {
        return parse(value, "a whole number", Long::parseLong);
    }

    /** Parses a size in bytes; −1 means unlimited. */
    public static long size(YamlValue value) {
        return parse(value, ByteSize.EXPECTED, text -> text.equals("-1") ? -1 : ByteSize.parse(text.replace(" ", "")));
    }

    /** Formats a size in the largest unit that represents it exactly. */
    public static String size(long bytes) {
        int unit = bytes <= 0 ? 0 : Math.min(Long.numberOfTrailingZeros(bytes) / 10, SIZE_UNITS.length());
        return (bytes >> (10 * unit)) + (unit == 0 ? "" : SIZE_UNITS.substring(unit - 1, unit));
    }

    /** Parses a duration; a number without a unit is in seconds. */
    public static Duration parseDuration(YamlValue value) {
        return parse(value, GoDuration.EXPECTED,
                text -> ProtoTime.toProto(GoDuration.parse(text.matches("[0-9.]+") ? text + 's' : text)));
    }

    /**
     * Parses file permissions as octal. An unquoted number that is a plausible mode in decimal is parsed as decimal,
     * because Docker reads and prints modes that way.
     */
    public static int parseFileMode(YamlValue value) {
        return parse(value, "permissions such as 0440", text -> {
            boolean decimal = value.isUnquoted() && !text.startsWith("0")
                    && (Integer.parseInt(text) <= 0777 || Integer.parseInt(text) == 01777);
            return Integer.parseUnsignedInt(text.replaceFirst("^0o", ""), decimal ? 10 : 8);
        });
    }

    /** Returns the choice that the value equals, ignoring case. */
    public static String parseChoice(YamlValue value, List<String> choices) {
        return choices.stream().filter(value.text()::equalsIgnoreCase).findFirst()
                .orElseThrow(() -> value.invalidValue("one of " + String.join(", ", choices)));
    }

    /** Parses a value, allowing YAML's digit grouping: {@code 65_536}. */
    public static <T> T parse(YamlValue value, String expected, Function<String, T> parser) {
        if (value.text().length() > MAX_LENGTH) {
            throw value.invalidValue(expected);
        }
        try {
            return parser.apply(value.text().strip().replace("_", ""));
        } catch (IllegalArgumentException | ArithmeticException e) {
            throw value.invalidValue(expected);
        }
    }

    /** Parses a value with a parser whose exception describes the expected format. */
    public static <T> T parse(YamlValue value, Function<String, T> parser) {
        try {
            return parser.apply(value.text());
        } catch (InvalidTextException e) {
            throw value.invalidValue(e.expected());
        }
    }
}
