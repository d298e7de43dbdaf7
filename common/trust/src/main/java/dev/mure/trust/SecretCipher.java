package dev.mure.trust;

import java.io.IOException;

/** Encrypts a secret before it is stored on disk. */
public interface SecretCipher {

    /** A no-op cipher, for storage that only its owner can read anyway. */
    SecretCipher NONE = new SecretCipher() {
        @Override
        public String encrypt(String plaintext) {
            return plaintext;
        }

        @Override
        public String decrypt(String ciphertext) {
            return ciphertext;
        }
    };

    /** Returns the stored form of a secret. */
    String encrypt(String plaintext);

    /**
     * Returns the secret from its stored form.
     *
     * @throws IOException if the input was not produced by {@link #encrypt}
     */
    String decrypt(String ciphertext) throws IOException;
}
