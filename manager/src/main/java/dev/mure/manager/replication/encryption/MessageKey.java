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
 * A key for messages of one kind, derived from a longer-lived one and a salt by HKDF-SHA256 (RFC 5869): AES-256-GCM (NIST SP 800-38D)
 * with nonces of 96 bits. With random nonces it is good for 2^32 messages, so whoever seals takes a new salt in time; the key above
 * is never worn out. Used by one thread at a time.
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
     * Derives one.
     *
     * @param purpose what is sealed with it; a message of one purpose can't pass for one of another
     */
    static MessageKey derive(SecretKey from, byte[] salt, String purpose) {
        try {
            SecretKey key = KDF.getInstance("HKDF-SHA256")
                    .deriveKey("AES", HKDFParameterSpec.ofExtract()
                            .addIKM(from)
                            .addSalt(salt)
                            .thenExpand(purpose.getBytes(StandardCharsets.UTF_8), KEY_BYTES));
            return new MessageKey(key, Cipher.getInstance(ALGORITHM));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has HKDF-SHA256 and AES-GCM", e);
        }
    }

    /**
     * Encrypts.
     *
     * @param nonce never used before with this key
     * @param associated what must be the same when it is opened
     * @return the text's length and 16 bytes
     */
    byte[] seal(byte[] nonce, byte[] associated, byte[] text) {
        try {
            cipher.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(TAG_BITS, nonce));
            cipher.updateAAD(associated);
            return cipher.doFinal(text);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("nothing can be encrypted", e);
        }
    }

    /**
     * Decrypts.
     *
     * @param what is read, for the message
     * @throws IntegrityException if it is not what was sealed with this key, nonce and associated data
     */
    byte[] open(byte[] nonce, byte[] associated, byte[] sealed, String what) throws IntegrityException {
        try {
            cipher.init(Cipher.DECRYPT_MODE, key, new GCMParameterSpec(TAG_BITS, Arrays.copyOf(nonce, NONCE_BYTES)));
            cipher.updateAAD(associated);
            return cipher.doFinal(sealed);
        } catch (AEADBadTagException e) {
            throw new IntegrityException(what + " is damaged or was altered: its authentication tag is wrong");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("nothing can be decrypted", e);
        }
    }
}
