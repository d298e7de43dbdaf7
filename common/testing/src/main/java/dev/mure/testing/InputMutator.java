package dev.mure.testing;

import java.util.Arrays;
import java.util.List;
import java.util.Random;

/**
 * Mutates valid inputs by deleting, duplicating, replacing or heavily repeating parts of them, or by splicing in parts
 * of other inputs.
 */
final class InputMutator {

    private static final int MAX_MUTATIONS = 4;
    private static final int MAX_LENGTH = 20_000;
    private static final List<String> SPECIAL_STRINGS = List.of("", " ", "\0", "\n", "\r\n", "\t", "-", "--", "=", ",",
            ":", "::",
            "/",
            "//", "..", "\\", "\"", "'", "{", "}", "{{", "}}", "[", "]", "[]", "{}", "null", "true", "NaN", "Infinity",
            "0", "-0", "-1", "1e9", "1e999999999", "1E-999999999", "2147483648", "-2147483649", "9223372036854775808",
            "18446744073709551616", "99999999999999999999999999999999999999", "0x10", "١٢٣", "µ", "ß", "İ", "é", "🂡",
            "\uD800", "\uDC00", "\uFEFF", "\u202E", "%s", "%n", "${x}", "$(x)", "`x`", "{\"a\":", "[[[[[[[[[[",
            "\u0085");
    private static final int[] BOUNDARY_NUMBERS =
            {0, 1, -1, 127, 128, 255, 256, 65_535, 65_536, Integer.MAX_VALUE, Integer.MIN_VALUE, 1 << 24, -2};

    private final Random random;

    InputMutator(Random random) {
        this.random = random;
    }

    String mutateString(List<String> validInputs) {
        StringBuilder text = new StringBuilder(pick(validInputs));
        for (int mutations = 1 + random.nextInt(MAX_MUTATIONS); mutations > 0; mutations--) {
            int from = random.nextInt(text.length() + 1);
            int to = from + random.nextInt(text.length() - from + 1);
            switch (random.nextInt(8)) {
                case 0 -> text.delete(from, to);
                case 1 -> text.insert(from, pick(SPECIAL_STRINGS));
                case 2 -> text.replace(from, to, pick(SPECIAL_STRINGS));
                case 3 -> text.insert(to, text.substring(from, to));
                case 4 -> repeat(text, from, to);
                case 5 -> text.insert(from, randomSubstring(pick(validInputs)));
                case 6 -> text.insert(from, Character.toString(random.nextInt(Character.MAX_CODE_POINT)));
                default -> {
                    if (from < text.length()) {
                        text.setCharAt(from, (char) random.nextInt(128));
                    }
                }
            }
        }
        return text.toString();
    }

    private void repeat(StringBuilder text, int from, int to) {
        String part = to > from ? text.substring(from, to) : pick(SPECIAL_STRINGS);
        if (!part.isEmpty() && text.length() < MAX_LENGTH) {
            text.insert(from, part.repeat(1 + random.nextInt(Math.max(1, MAX_LENGTH / part.length()))));
        }
    }

    private String randomSubstring(String text) {
        int from = random.nextInt(text.length() + 1);
        return text.substring(from, from + random.nextInt(text.length() - from + 1));
    }

    byte[] mutateBytes(List<byte[]> validInputs) {
        byte[] bytes = pick(validInputs).clone();
        for (int mutations = 1 + random.nextInt(MAX_MUTATIONS); mutations > 0; mutations--) {
            int from = random.nextInt(bytes.length + 1);
            int to = from + random.nextInt(bytes.length - from + 1);
            switch (random.nextInt(7)) {
                case 0 -> bytes = Arrays.copyOf(bytes, from);
                case 1 -> bytes = concat(Arrays.copyOf(bytes, from), Arrays.copyOfRange(bytes, to, bytes.length));
                case 2 -> bytes = concat(Arrays.copyOf(bytes, to), Arrays.copyOfRange(bytes, from, bytes.length));
                case 3 -> bytes = concat(Arrays.copyOf(bytes, from), pick(validInputs));
                case 4 -> {
                    byte[] noise = new byte[random.nextInt(16)];
                    random.nextBytes(noise);
                    bytes = concat(concat(Arrays.copyOf(bytes, from), noise),
                            Arrays.copyOfRange(bytes, from, bytes.length));
                }
                case 5 -> writeBoundaryNumber(bytes, from);
                default -> {
                    if (from < bytes.length) {
                        bytes[from] ^= (byte) (1 << random.nextInt(8));
                    }
                }
            }
            if (bytes.length > MAX_LENGTH) {
                bytes = Arrays.copyOf(bytes, MAX_LENGTH);
            }
        }
        return bytes;
    }

    /** Writes a boundary value at the offset, where a length field might be. */
    private void writeBoundaryNumber(byte[] bytes, int offset) {
        int number = BOUNDARY_NUMBERS[random.nextInt(BOUNDARY_NUMBERS.length)];
        for (int i = 0; i < Integer.BYTES && offset + i < bytes.length; i++) {
            bytes[offset + i] = (byte) (number >>> (8 * (Integer.BYTES - 1 - i)));
        }
    }

    private static byte[] concat(byte[] first, byte[] second) {
        byte[] result = Arrays.copyOf(first, first.length + second.length);
        System.arraycopy(second, 0, result, first.length, second.length);
        return result;
    }

    private <T> T pick(List<T> list) {
        return list.get(random.nextInt(list.size()));
    }
}
