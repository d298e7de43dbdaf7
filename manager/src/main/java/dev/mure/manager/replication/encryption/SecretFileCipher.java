package dev.mure.manager.replication.encryption;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.mure.trust.SecretCipher;
import dev.mure.v1.Envelope;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/** Encrypts the content of a manager's text files with the data keys; does not encrypt if there are no keys. */
public final class SecretFileCipher implements SecretCipher {

    private static final String PURPOSE = "mure file";
    private static final int FORMAT = 1;
    private static final String PEM_PREFIX = "-----BEGIN ";

    private final LogCipher cipher;

    public SecretFileCipher(DataKeys keys) {
        cipher = new LogCipher(keys, PURPOSE);
    }

    @Override
    public String encrypt(String plaintext) {
        Envelope sealed = cipher.seal(FORMAT, plaintext.getBytes(StandardCharsets.UTF_8));
        return Base64.getEncoder().encodeToString(sealed.toByteArray()) + '\n';
    }

    /** Returns plain PEM, written by a version that predates encryption, unchanged. */
    @Override
    public String decrypt(String stored) throws IOException {
        if (stored.startsWith(PEM_PREFIX)) {
            return stored;
        }
        try {
            Envelope sealed = Envelope.parseFrom(Base64.getDecoder().decode(stored.strip()));
            return cipher.open(sealed, "the file").toString(StandardCharsets.UTF_8);
        } catch (IllegalArgumentException | InvalidProtocolBufferException e) {
            throw new IntegrityException("the file is not valid ciphertext");
        }
    }
}
