package dev.mure.compose;

import com.google.protobuf.Duration;
import dev.mure.docker.ByteSize;
import dev.mure.docker.DockerText;
import dev.mure.docker.InvalidTextException;
import dev.mure.node.template.GoDuration;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/** Numbers, sizes, times and words as compose files have them, with or without quotes. */
final class Scalars {
    private static final int MAX_LENGTH = 64;
    private static final String SIZE_UNITS = "KMGT";

    private Scalars() {}

    static boolean truth(YamlValue value) {
        return switch (value.text().toLowerCase(Locale.ROOT)) {
            case "true", "yes", "y", "on" -> true;
            case "false", "no", "n", "off", "" -> false;
            default -> throw value.invalid("true or false");
        };
    }

    static int count(YamlValue value) {
        return parse(value, "a whole number, 0 or more",
                Integer::parseUnsignedInt);
    }

    static long number(YamlValue value) {
        return parse(value, "a whole number", Long::parseLong);
    }

    /** −1 stands for any amount. */
    static long size(YamlValue value) {
        return parse(value, ByteSize.EXPECTED, text -> text.equals("-1") ? -1 : ByteSize.parse(text.replace(" ", "")));
    }

    /** Exactly, in the largest unit that allows it. */
    static String size(long bytes) {
        int unit = bytes <= 0 ? 0 : Math.min(Long.numberOfTrailingZeros(bytes) / 10, SIZE_UNITS.length());
        return (bytes >> (10 * unit)) + (unit == 0 ? "" : SIZE_UNITS.substring(unit - 1, unit));
    }

    /** A number alone is seconds. */
    static Duration duration(YamlValue value) {
        return parse(value, GoDuration.EXPECTED,
                text -> DockerText.of(GoDuration.parse(text.matches("[0-9.]+") ? text + 's' : text)));
    }

    /** Permissions are octal, but for a bare number that makes sense as the decimal one for which Docker takes it, and as which it prints them. */
    static int mode(YamlValue value) {
        return parse(value, "permissions such as 0440", text -> {
            boolean decimal = value.isBare() && !text.startsWith("0")
                    && (Integer.parseInt(text) <= 0777 || Integer.parseInt(text) == 01777);
            return Integer.parseUnsignedInt(text.replaceFirst("^0o", ""), decimal ? 10 : 8);
        });
    }

    /** One of the words, in any case. */
    static String word(YamlValue value, List<String> words) {
        return words.stream().filter(value.text()::equalsIgnoreCase).findFirst()
                .orElseThrow(() -> value.invalid("one of " + String.join(", ", words)));
    }

    /** Digits may be grouped, as YAML allows: {@code 65_536}. */
    static <T> T parse(YamlValue value, String expected, Function<String, T> parser) {
        if (value.text().length() > MAX_LENGTH) {
            throw value.invalid(expected);
        }
        try {
            return parser.apply(value.text().strip().replace("_", ""));
        } catch (IllegalArgumentException | ArithmeticException e) {
            throw value.invalid(expected);
        }
    }

    /** With a parser that says itself what it expects. */
    static <T> T parse(YamlValue value, Function<String, T> parser) {
        try {
            return parser.apply(value.text());
        } catch (InvalidTextException e) {
            throw value.invalid(e.expected());
        }
    }
}
