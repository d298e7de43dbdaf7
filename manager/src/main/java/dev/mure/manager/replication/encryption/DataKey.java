package dev.mure.manager.replication.encryption;

import java.util.random.RandomGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/**
 * A cluster-wide encryption key, the same on all managers. Stored data is never encrypted with it directly, only with
 * keys derived from it ({@link MessageKey}).
 *
 * @param id counts up from 1; a newer key has a higher id
 * @param secret 256 bits
 */
public record DataKey(int id, SecretKey secret) {

    /** Key length. */
    static final int BYTES = 32;

    public DataKey {
        if (id < 1 || secret.getEncoded().length != BYTES) {
            throw new IllegalArgumentException("a data key must have a positive id and " + BYTES + " bytes");
        }
    }

    public static DataKey of(int id, byte[] bytes) {
        return new DataKey(id, new SecretKeySpec(bytes, "HKDF"));
    }

    /** Generates a key, which is unpredictable if {@code random} is cryptographically secure. */
    public static DataKey generate(int id, RandomGenerator random) {
        byte[] bytes = new byte[BYTES];
        random.nextBytes(bytes);
        return of(id, bytes);
    }

    /** Returns the raw key bytes, for distributing the key. */
    public byte[] encoded() {
        return secret.getEncoded();
    }

    /** Omits the secret, because this string appears in logs. */
    @Override
    public String toString() {
        return "DataKey[" + id + "]";
    }
}
