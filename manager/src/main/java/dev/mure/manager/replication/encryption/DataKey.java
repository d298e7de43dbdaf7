package dev.mure.manager.replication.encryption;

import java.util.random.RandomGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/**
 * A key of the cluster, the same on all of its managers. What is stored is never encrypted with it directly but with what is derived
 * from it ({@link MessageKey}).
 *
 * @param id counts up from 1; a newer key has a higher one
 * @param secret 256 bits
 */
public record DataKey(int id, SecretKey secret) {

    /** Length of a key. */
    static final int BYTES = 32;

    public DataKey {
        if (id < 1 || secret.getEncoded().length != BYTES) {
            throw new IllegalArgumentException("a data key has an id from 1 and " + BYTES + " bytes");
        }
    }

    /** The key of these bytes. */
    public static DataKey of(int id, byte[] bytes) {
        return new DataKey(id, new SecretKeySpec(bytes, "HKDF"));
    }

    /** A new key, unguessable if the source is a secure one. */
    public static DataKey fresh(int id, RandomGenerator random) {
        byte[] bytes = new byte[BYTES];
        random.nextBytes(bytes);
        return of(id, bytes);
    }

    /** Its bytes, for whoever hands it over. */
    public byte[] encoded() {
        return secret.getEncoded();
    }

    /** Without the key: this is what gets into logs. */
    @Override
    public String toString() {
        return "DataKey[" + id + "]";
    }
}
