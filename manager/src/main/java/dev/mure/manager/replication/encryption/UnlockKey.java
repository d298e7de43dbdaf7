package dev.mure.manager.replication.encryption;

import dev.mure.v1.ClusterEncryption;
import java.util.Base64;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/**
 * What unlocks managers that were started again while autolock is on: {@code MUREKEY-1-} and 256 random bits in 43 characters of
 * base 64. Formed as SwarmKit's, from which only the first word differs.
 *
 * @param secret 256 bits
 */
public record UnlockKey(SecretKey secret) {

    private static final String PREFIX = "MUREKEY-1-";
    private static final Pattern FORM = Pattern.compile(PREFIX + "([A-Za-z0-9+/]{43})");

    /** The key of these 32 bytes. */
    public static UnlockKey of(byte[] bytes) {
        if (bytes.length != DataKey.BYTES) {
            throw new IllegalArgumentException("an unlock key has " + DataKey.BYTES + " bytes");
        }
        return new UnlockKey(new SecretKeySpec(bytes, "HKDF"));
    }

    /** The key in the state; empty without autolock. */
    public static Optional<UnlockKey> in(ClusterEncryption encryption) {
        return encryption.getUnlockKey().isEmpty()
                ? Optional.empty()
                : Optional.of(of(encryption.getUnlockKey().toByteArray()));
    }

    /** A new key, unguessable if the source is a secure one. */
    public static UnlockKey fresh(RandomGenerator random) {
        byte[] bytes = new byte[DataKey.BYTES];
        random.nextBytes(bytes);
        return of(bytes);
    }

    /**
     * Reads a key.
     *
     * @throws IllegalArgumentException if it has not the form of one; the message does not repeat it
     */
    public static UnlockKey parse(String text) {
        var matcher = FORM.matcher(text.strip());
        if (!matcher.matches()) {
            throw new IllegalArgumentException("not an unlock key (expected: " + PREFIX + "… with 43 characters):"
                    + " 'mure swarm unlock-key' prints it on a manager that is not locked");
        }
        return of(Base64.getDecoder().decode(matcher.group(1)));
    }

    /** Its bytes, for the state. */
    public byte[] encoded() {
        return secret.getEncoded();
    }

    /** The key as it is handed over. */
    public String text() {
        return PREFIX + Base64.getEncoder().withoutPadding().encodeToString(encoded());
    }

    /** Without the secret: this is what gets into logs. */
    @Override
    public String toString() {
        return PREFIX + "…";
    }
}
