package dev.mure.docker.text;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Locale;

/**
 * Parses and formats memory sizes in Docker's notation: {@code 512M}, {@code 1.5g}, {@code 64MiB}. Units are powers of
 * 1024.
 */
public final class ByteSize {
    /** Description of the accepted format, for error messages. */
    public static final String EXPECTED = "a size in bytes or with a unit such as 512M or 2G";

    private static final String UNITS = "bkmgtp";
    private static final int SIGNIFICANT_DIGITS = 4;

    private ByteSize() {}

    /**
     * Parses a non-negative size in bytes. Fractions of a byte are truncated.
     *
     * @throws IllegalArgumentException if the string is not a valid size
     */
    public static long parse(String text) {
        String lower = text.toLowerCase(Locale.ROOT);
        int end = 0;
        while (end < lower.length() && isPartOfNumber(lower.charAt(end))) {
            end++;
        }
        if (end == 0) {
            throw new IllegalArgumentException("no number");
        }
        BigDecimal bytes =
                new BigDecimal(lower.substring(0, end)).multiply(BigDecimal.valueOf(parseUnit(lower.substring(end))));
        try {
            return bytes.setScale(0, RoundingMode.DOWN).longValueExact();
        } catch (ArithmeticException e) {
            throw new IllegalArgumentException("too large", e);
        }
    }

    /**
     * Formats a size with four significant digits, in the largest unit in which it is at least 1: {@code 50MiB},
     * {@code 23.54GiB}.
     */
    public static String format(long bytes) {
        long unit = 1;
        int exponent = 0;
        while (bytes / unit >= 1024 && exponent < UNITS.length() - 1) {
            unit *= 1024;
            exponent++;
        }
        String number = BigDecimal.valueOf(bytes).divide(BigDecimal.valueOf(unit), new MathContext(SIGNIFICANT_DIGITS))
                .stripTrailingZeros().toPlainString();
        return number + (exponent == 0 ? "B" : Character.toUpperCase(UNITS.charAt(exponent)) + "iB");
    }

    private static boolean isPartOfNumber(char character) {
        return (character >= '0' && character <= '9') || character == '.';
    }

    private static long parseUnit(String text) {
        if (text.isEmpty()) {
            return 1;
        }
        int exponent = UNITS.indexOf(text.charAt(0));
        boolean known = text.length() == 1
                || (exponent > 0 && (text.substring(1).equals("b") || text.substring(1).equals("ib")));
        if (exponent < 0 || !known) {
            throw new IllegalArgumentException("unknown unit: " + text);
        }
        return 1L << (10 * exponent);
    }
}
