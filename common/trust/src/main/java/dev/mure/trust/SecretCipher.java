package dev.mure.trust;

import java.io.IOException;

/** Encrypts a secret before it is stored on disk. */
public interface SecretCipher {

    /** A no-op cipher, for storage that only its owner can read anyway. */
    SecretCipher NONE = new SecretCipher() {
        @Override
        public String hide(String clear) {
            return clear;
        }

        @Override
        public String reveal(String kept) {
            return kept;
        }
    };

    /** Returns the stored form of a secret. */
    String hide(String clear);

    /**
     * Returns the secret from its stored form.
     *
     * @throws IOException if the input was not produced by {@link #encrypt}
     */
    String reveal(String kept) throws IOException;
}
