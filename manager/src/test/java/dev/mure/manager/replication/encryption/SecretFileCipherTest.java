package dev.mure.manager.replication.encryption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.security.SecureRandom;
import org.junit.jupiter.api.Test;

class SecretFileCipherTest {

    private static final String PEM = "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n";

    private final SecureRandom random = new SecureRandom();
    private final SecretFileCipher cipher = new SecretFileCipher(keys(KeyRing.generate("c", 1, random)));

    @Test
    void roundTripsWithoutExposingThePlaintext() throws Exception {
        String stored = cipher.encrypt(PEM);
        assertThat(stored).doesNotContain("AAAA", "PRIVATE");
        assertThat(cipher.decrypt(stored)).isEqualTo(PEM);
    }

    @Test
    void acceptsAValueStoredInPlaintext() throws Exception {
        assertThat(cipher.decrypt(PEM)).isEqualTo(PEM);
    }

    @Test
    void distinguishesInvalidCiphertextFromAMissingKey() {
        assertThatThrownBy(() -> cipher.decrypt("?")).isInstanceOf(IntegrityException.class);
        String other = new SecretFileCipher(keys(KeyRing.generate("c", 1, random))).encrypt(PEM);
        assertThatThrownBy(() -> cipher.decrypt(other)).isInstanceOf(IntegrityException.class);
        String newer = new SecretFileCipher(keys(KeyRing.generate("c", 2, random))).encrypt(PEM);
        assertThatThrownBy(() -> cipher.decrypt(newer)).isInstanceOf(KeyMissingException.class);
    }

    private DataKeys keys(KeyRing ring) {
        return new DataKeys(ring, KeyLock.NONE, (stored, lock) -> {}, random);
    }
}
