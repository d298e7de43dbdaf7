package dev.mure.backup;

import com.google.protobuf.ByteString;
import dev.mure.v1.BackupSeal;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Optional;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** Encodes or decodes the chunks of one file in order, either as plaintext or encrypted. Not thread-safe. */
sealed interface ChunkCodec {

    /** Returns the number of bytes that encoding adds to a chunk. */
    int overhead();

    /** Encodes the next chunk. */
    byte[] encode(byte[] content, int length, boolean last);

    /** Decodes the next chunk; returns empty if it fails authentication for this position in this file. */
    Optional<byte[]> decode(byte[] chunk, boolean last);

    /** Stores chunks unencrypted. */
    record Plaintext() implements ChunkCodec {

        @Override
        public int overhead() {
            return 0;
        }

        @Override
        public byte[] encode(byte[] content, int length, boolean last) {
            return Arrays.copyOf(content, length);
        }

        @Override
        public Optional<byte[]> decode(byte[] chunk, boolean last) {
            return Optional.of(chunk);
        }
    }

    /**
     * Encrypts each chunk with AES-256-GCM. The nonce consists of the chunk's number and a last-chunk flag (the STREAM
     * construction, as used by the age file format), so chunks cannot be dropped, reordered or truncated unnoticed. The
     * counter can start at 0 because every file has its own key. The preamble is authenticated as associated data of
     * every chunk.
     */
    final class Encrypted implements ChunkCodec {

        /** Argon2id parameters from RFC 9106 §4, second recommended option. */
        private static final int MEMORY_KIB = 64 * 1024;
        private static final int PASSES = 3;
        private static final int LANES = 4;
        private static final int SALT_BYTES = 16;
        /** Upper bounds on the key derivation cost that a file may specify. */
        private static final int MAX_MEMORY_KIB = 256 * 1024;
        private static final int MAX_PASSES = 16;
        private static final int MAX_LANES = 16;

        private static final int TAG_BYTES = 16;
        private static final int NONCE_BYTES = 12;

        private final SecretKeySpec key;
        private final byte[] preamble;
        private long nextChunkNumber;

        Encrypted(byte[] key, BackupFormat.Preamble preamble) {
            this.key = new SecretKeySpec(key, "AES");
            this.preamble = BackupFormat.sha256().digest(preamble.bytes().toByteArray());
        }

        /** Returns key derivation parameters with a random salt, for a new file. */
        static BackupSeal newSeal(SecureRandom random) {
            byte[] salt = new byte[SALT_BYTES];
            random.nextBytes(salt);
            return BackupSeal.newBuilder()
                    .setSalt(ByteString.copyFrom(salt))
                    .setMemoryKib(MEMORY_KIB)
                    .setPasses(PASSES)
                    .setLanes(LANES)
                    .build();
        }

        /** True if a file's key derivation parameters are within the supported bounds. */
        static boolean isSupported(BackupSeal seal) {
            return seal.getSalt().size() >= SALT_BYTES
                    && isBetween(1, seal.getLanes(), MAX_LANES)
                    && isBetween(8 * seal.getLanes(), seal.getMemoryKib(), MAX_MEMORY_KIB)
                    && isBetween(1, seal.getPasses(), MAX_PASSES);
        }

        private static boolean isBetween(int min, int value, int max) {
            return value >= min && value <= max;
        }

        @Override
        public int overhead() {
            return TAG_BYTES;
        }

        @Override
        public byte[] encode(byte[] content, int length, boolean last) {
            try {
                return cipher(Cipher.ENCRYPT_MODE, last).doFinal(content, 0, length);
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("AES-GCM can't seal", e);
            }
        }

        @Override
        public Optional<byte[]> decode(byte[] chunk, boolean last) {
            if (chunk.length < TAG_BYTES) {
                return Optional.empty();
            }
            try {
                return Optional.of(cipher(Cipher.DECRYPT_MODE, last).doFinal(chunk));
            } catch (AEADBadTagException e) {
                return Optional.empty();
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("AES-GCM can't open", e);
            }
        }

        private Cipher cipher(int mode, boolean last) throws GeneralSecurityException {
            byte[] nonce = ByteBuffer.allocate(NONCE_BYTES)
                    .putLong(NONCE_BYTES - 1 - Long.BYTES, nextChunkNumber++)
                    .put(NONCE_BYTES - 1, (byte) (last ? 1 : 0))
                    .array();
            Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
            cipher.init(mode, key, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce));
            cipher.updateAAD(preamble);
            return cipher;
        }
    }
}
