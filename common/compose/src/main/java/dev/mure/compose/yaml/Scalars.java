package dev.mure.compose.yaml;

import com.google.protobuf.Duration;
import dev.mure.docker.text.ByteSize;
import dev.mure.docker.text.InvalidTextException;
import dev.mure.features.ProtoTime;
import dev.mure.node.template.GoDuration;
import java.math.BigDecimal;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the scalars of compose files, quoted or not: booleans, numbers, sizes, durations and enum values. */
public final class Scalars {
    private static final int MAX_LENGTH = 64;
    private static final String SIZE_UNITS = "KMGT";
    private static final Pattern WITH_RADIX = Pattern.compile("0([xob])(\\p{XDigit}+)");
    private static final Pattern DAYS_OR_WEEKS = Pattern.compile("([0-9.]+)([dw])");

    private Scalars() {}

    public static boolean parseBoolean(YamlValue value) {
        return switch (value.text().toLowerCase(Locale.ROOT)) {
            case "true", "yes", "y", "on" -> true;
            case "false", "no", "n", "off", "" -> false;
            default -> throw value.invalidValue("true or false");
        };
    }

    public static int parseUnsignedInt(YamlValue value) {
        return parse(value, "a whole number, 0 or more", text -> Integer.parseUnsignedInt(toDecimal(text)));
    }

    public static long parseLong(YamlValue value) {
        return parse(value, "a whole number", text -> Long.parseLong(toDecimal(text)));
    }

    /** Converts YAML's other notations of a whole number: {@code 0x1f}, {@code 0o17} and {@code 0b11}. */
    private static String toDecimal(String text) {
        Matcher number = WITH_RADIX.matcher(text);
        if (!number.matches()) {
            return text;
        }
        int radix = switch (number.group(1)) {
            case "x" -> 16;
            case "o" -> 8;
            default -> 2;
        };
        return Long.toString(Long.parseLong(number.group(2), radix));
    }

    /** Parses a size in bytes; −1 means unlimited. */
    public static long size(YamlValue value) {
        return parse(value, ByteSize.EXPECTED,
                text -> text.equals("-1") ? -1 : ByteSize.parse(toDecimal(text.replace(" ", ""))));
    }

    /** Formats a size in the largest unit that represents it exactly. */
    public static String size(long bytes) {
        int unit = bytes <= 0 ? 0 : Math.min(Long.numberOfTrailingZeros(bytes) / 10, SIZE_UNITS.length());
        return (bytes >> (10 * unit)) + (unit == 0 ? "" : SIZE_UNITS.substring(unit - 1, unit));
    }

    /** Parses a duration; a number without a unit is in seconds. */
    public static Duration parseDuration(YamlValue value) {
        return parse(value, GoDuration.EXPECTED,
                text -> ProtoTime.toProto(GoDuration.parse(text.matches("[0-9.]+") ? text + 's' : toHours(text))));
    }

    /** Converts days and weeks, which Compose adds to Go's units. */
    private static String toHours(String duration) {
        return DAYS_OR_WEEKS.matcher(duration).replaceAll(match -> new BigDecimal(match.group(1))
                .multiply(BigDecimal.valueOf(match.group(2).equals("d") ? 24 : 7 * 24)).toPlainString() + 'h');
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
