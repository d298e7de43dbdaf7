package dev.mure.node;

import java.math.BigInteger;
import java.util.random.RandomGenerator;

/**
 * Generates the ids of nodes, services, tasks and sessions: 25 base-36 characters from 17 random bytes, like SwarmKit's
 * identity package.
 */
public final class RandomId {

    public static final int LENGTH = 25;

    private static final int RANDOM_BYTES = 17;

    private RandomId() {}

    /** Returns a new id, which is unique if the generator is cryptographically secure. */
    public static String next(RandomGenerator random) {
        byte[] bytes = new byte[RANDOM_BYTES];
        random.nextBytes(bytes);
        String digits = new BigInteger(1, bytes).toString(Character.MAX_RADIX);
        return digits.length() >= LENGTH
                ? digits.substring(digits.length() - LENGTH)
                : "0".repeat(LENGTH - digits.length()) + digits;
    }

    /** True if the string has the format of an id. */
    public static boolean isId(String text) {
        return text.length() == LENGTH && text.chars().allMatch(c -> (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z'));
    }
}
