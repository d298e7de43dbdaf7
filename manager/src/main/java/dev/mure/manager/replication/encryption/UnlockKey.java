package dev.mure.manager.replication.encryption;

import dev.mure.v1.ClusterEncryption;
import java.util.Base64;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/**
 * The key that unlocks a restarted manager while autolock is on: {@code MUREKEY-1-} followed by 256 random bits as 43
 * Base64 characters. The format is SwarmKit's, except for the first word.
 *
 * @param secret 256 bits
 */
public record UnlockKey(SecretKey secret) {

    private static final String PREFIX = "MUREKEY-1-";
    private static final Pattern PATTERN = Pattern.compile(PREFIX + "([A-Za-z0-9+/]{43})");

    /** Creates a key from 32 bytes. */
    public static UnlockKey of(byte[] bytes) {
        if (bytes.length != DataKey.BYTES) {
            throw new IllegalArgumentException("an unlock key must have " + DataKey.BYTES + " bytes");
        }
        return new UnlockKey(new SecretKeySpec(bytes, "HKDF"));
    }

    /** Returns the key stored in the state; empty if autolock is off. */
    public static Optional<UnlockKey> from(ClusterEncryption encryption) {
        return encryption.getUnlockKey().isEmpty()
                ? Optional.empty()
                : Optional.of(of(encryption.getUnlockKey().toByteArray()));
    }

    /** Generates a key, which is unpredictable if {@code random} is cryptographically secure. */
    public static UnlockKey generate(RandomGenerator random) {
        byte[] bytes = new byte[DataKey.BYTES];
        random.nextBytes(bytes);
        return of(bytes);
    }

    /**
     * Parses a key.
     *
     * @throws IllegalArgumentException if the string is malformed; the message does not include it
     */
    public static UnlockKey parse(String text) {
        var matcher = PATTERN.matcher(text.strip());
        if (!matcher.matches()) {
            throw new IllegalArgumentException("not an unlock key (expected: " + PREFIX + "… with 43 characters):"
                    + " 'mure swarm unlock-key' prints it on a manager that is not locked");
        }
        return of(Base64.getDecoder().decode(matcher.group(1)));
    }

    /** Returns the raw key bytes, for storing in the state. */
    public byte[] encoded() {
        return secret.getEncoded();
    }

    /** Returns the key in the form that is given to users. */
    public String format() {
        return PREFIX + Base64.getEncoder().withoutPadding().encodeToString(encoded());
    }

    /** Omits the secret, because this string appears in logs. */
    @Override
    public String toString() {
        return PREFIX + "…";
    }
}
