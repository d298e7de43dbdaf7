package dev.mure.manager.replication.encryption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.security.SecureRandom;
import org.junit.jupiter.api.Test;

class SecretTextTest {

    private static final String PEM = "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n";

    private final SecureRandom random = new SecureRandom();
    private final SecretText text = new SecretText(keys(KeyRing.fresh("c", 1, random)));

    @Test
    void comesBackAndShowsNothing() throws Exception {
        String kept = text.hide(PEM);
        assertThat(kept).doesNotContain("AAAA", "PRIVATE");
        assertThat(text.reveal(kept)).isEqualTo(PEM);
    }

    @Test
    void whatWasKeptInClearIsTakenAsItIs() throws Exception {
        assertThat(text.reveal(PEM)).isEqualTo(PEM);
    }

    @Test
    void whatIsNoneIsToldApartFromWhatAnotherKeyHid() {
        assertThatThrownBy(() -> text.reveal("?")).isInstanceOf(IntegrityException.class);
        String other = new SecretText(keys(KeyRing.fresh("c", 1, random))).hide(PEM);
        assertThatThrownBy(() -> text.reveal(other)).isInstanceOf(IntegrityException.class);
        String newer = new SecretText(keys(KeyRing.fresh("c", 2, random))).hide(PEM);
        assertThatThrownBy(() -> text.reveal(newer)).isInstanceOf(KeyMissingException.class);
    }

    private DataKeys keys(KeyRing ring) {
        return new DataKeys(ring, KeyLock.NONE, (kept, lock) -> {}, random);
    }
}
