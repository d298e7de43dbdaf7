package dev.mure.manager.replication.encryption;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.KDF;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.HKDFParameterSpec;

/**
 * An AES-256-GCM key (NIST SP 800-38D, 96-bit nonces) for one kind of message, derived from a longer-lived key and a
 * salt with HKDF-SHA256 (RFC 5869). With random nonces it is safe for 2^32 messages, so callers switch to a new salt
 * before that; the parent key never reaches a usage limit. Not thread-safe.
 */
final class MessageKey {

    static final int SALT_BYTES = 16;
    static final int NONCE_BYTES = 12;

    private static final int TAG_BITS = 128;
    private static final int KEY_BYTES = 32;
    private static final String ALGORITHM = "AES/GCM/NoPadding";

    private final SecretKey key;
    private final Cipher cipher;

    private MessageKey(SecretKey key, Cipher cipher) {
        this.key = key;
        this.cipher = cipher;
    }

    /**
     * Derives a key.
     *
     * @param purpose the kind of message; a message sealed for one purpose cannot be opened for another
     */
    static MessageKey derive(SecretKey parent, byte[] salt, String purpose) {
        try {
            SecretKey key = KDF.getInstance("HKDF-SHA256")
                    .deriveKey("AES", HKDFParameterSpec.ofExtract()
                            .addIKM(parent)
                            .addSalt(salt)
                            .thenExpand(purpose.getBytes(StandardCharsets.UTF_8), KEY_BYTES));
            return new MessageKey(key, Cipher.getInstance(ALGORITHM));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has HKDF-SHA256 and AES-GCM", e);
        }
    }

    /**
     * Encrypts a message.
     *
     * @param nonce must never have been used with this key
     * @param associatedData must be the same when the message is opened
     * @return the ciphertext, 16 bytes longer than the plaintext
     */
    byte[] seal(byte[] nonce, byte[] associatedData, byte[] plaintext) {
        try {
            cipher.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(TAG_BITS, nonce));
            cipher.updateAAD(associatedData);
            return cipher.doFinal(plaintext);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("encryption failed", e);
        }
    }

    /**
     * Decrypts a message.
     *
     * @param description describes the data, for the error message
     * @throws IntegrityException if the message was not sealed with this key, nonce and associated data
     */
    byte[] open(byte[] nonce, byte[] associatedData, byte[] ciphertext, String description) throws IntegrityException {
        try {
            cipher.init(Cipher.DECRYPT_MODE, key, new GCMParameterSpec(TAG_BITS, Arrays.copyOf(nonce, NONCE_BYTES)));
            cipher.updateAAD(associatedData);
            return cipher.doFinal(ciphertext);
        } catch (AEADBadTagException e) {
            throw new IntegrityException(description + " is damaged or was altered: its authentication tag is wrong");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("decryption failed", e);
        }
    }
}
