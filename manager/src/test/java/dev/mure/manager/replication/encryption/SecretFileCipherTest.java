package dev.mure.manager.replication.encryption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.security.SecureRandom;
import org.junit.jupiter.api.Test;

class SecretFileCipherTest {

    private static final String PEM = "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n";

    private final SecureRandom random = new SecureRandom();
    private final SecretFileCipher text = new SecretFileCipher(keys(KeyRing.generate("c", 1, random)));

    @Test
    void comesBackAndShowsNothing() throws Exception {
        String kept = text.encrypt(PEM);
        assertThat(kept).doesNotContain("AAAA", "PRIVATE");
        assertThat(text.decrypt(kept)).isEqualTo(PEM);
    }

    @Test
    void whatWasKeptInClearIsTakenAsItIs() throws Exception {
        assertThat(text.decrypt(PEM)).isEqualTo(PEM);
    }

    @Test
    void whatIsNoneIsToldApartFromWhatAnotherKeyHid() {
        assertThatThrownBy(() -> text.decrypt("?")).isInstanceOf(IntegrityException.class);
        String other = new SecretFileCipher(keys(KeyRing.generate("c", 1, random))).encrypt(PEM);
        assertThatThrownBy(() -> text.decrypt(other)).isInstanceOf(IntegrityException.class);
        String newer = new SecretFileCipher(keys(KeyRing.generate("c", 2, random))).encrypt(PEM);
        assertThatThrownBy(() -> text.decrypt(newer)).isInstanceOf(KeyMissingException.class);
    }

    private DataKeys keys(KeyRing ring) {
        return new DataKeys(ring, KeyLock.NONE, (kept, lock) -> {}, random);
    }
}
