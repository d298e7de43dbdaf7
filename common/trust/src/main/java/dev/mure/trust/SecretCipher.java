package dev.mure.trust;

import java.io.IOException;

/** How a secret is kept from those who read the disk. */
public interface SecretCipher {

    /** Keeps nothing secret; for what nobody else may read anyway. */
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

    /** The text as it is kept. */
    String hide(String clear);

    /**
     * The text again.
     *
     * @throws IOException if it is not what was kept
     */
    String reveal(String kept) throws IOException;
}
