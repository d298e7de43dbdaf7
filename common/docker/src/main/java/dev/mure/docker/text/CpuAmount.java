package dev.mure.docker.text;

import java.math.BigDecimal;

/**
 * Parses and formats CPU amounts in Docker's notation, a decimal number of CPUs such as {@code 0.5} or {@code 2}.
 * Amounts are stored as nano-CPUs.
 */
public final class CpuAmount {
    /** Description of the accepted format, for error messages. */
    public static final String EXPECTED = "a number of CPUs such as 0.5 or 2";

    private static final int NANO_DIGITS = 9;

    private CpuAmount() {}

    /**
     * Parses a non-negative number of CPUs into nano-CPUs.
     *
     * @throws IllegalArgumentException if the string is not such a number, or has more than nine decimal places
     */
    public static long parse(String text) {
        for (int i = 0; i < text.length(); i++) {
            char character = text.charAt(i);
            if ((character < '0' || character > '9') && character != '.') {
                throw new IllegalArgumentException("not a decimal");
            }
        }
        try {
            return new BigDecimal(text).movePointRight(NANO_DIGITS).longValueExact();
        } catch (ArithmeticException e) {
            throw new IllegalArgumentException("too large or too precise", e);
        }
    }

    /** Formats nano-CPUs as a number of CPUs, without trailing zeros. */
    public static String format(long nanoCpus) {
        return BigDecimal.valueOf(nanoCpus).movePointLeft(NANO_DIGITS).stripTrailingZeros().toPlainString();
    }
}
