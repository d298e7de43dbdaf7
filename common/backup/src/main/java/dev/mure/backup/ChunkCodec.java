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

/** The chunks of one file, in their order: as they are, or each sealed. Used by one thread. */
sealed interface ChunkCodec {

    /** Bytes that a chunk has more than its content. */
    int overhead();

    /** The next chunk. */
    byte[] seal(byte[] content, int length, boolean last);

    /** The content of the next chunk; empty if it is not what was sealed at this place of this file. */
    Optional<byte[]> open(byte[] chunk, boolean last);

    /** In clear. */
    record Clear() implements ChunkCodec {

        @Override
        public int overhead() {
            return 0;
        }

        @Override
        public byte[] seal(byte[] content, int length, boolean last) {
            return Arrays.copyOf(content, length);
        }

        @Override
        public Optional<byte[]> open(byte[] chunk, boolean last) {
            return Optional.of(chunk);
        }
    }

    /**
     * AES-256-GCM per chunk. The nonce is the chunk's number and whether it is the last (the STREAM construction, as the age file
     * format uses it), so none can be left out, moved or cut off; that it may count from 0 is because every file has a key of its
     * own. What stands before the chunks is authenticated with each.
     */
    final class Sealed implements ChunkCodec {

        /** RFC 9106 §4, second recommended option. */
        private static final int MEMORY_KIB = 64 * 1024;
        private static final int PASSES = 3;
        private static final int LANES = 4;
        private static final int SALT_BYTES = 16;
        /** A file may ask for so much and no more. */
        private static final int MOST_MEMORY_KIB = 256 * 1024;
        private static final int MOST_PASSES = 16;
        private static final int MOST_LANES = 16;

        private static final int TAG_BYTES = 16;
        private static final int NONCE_BYTES = 12;

        private final SecretKeySpec key;
        private final byte[] preamble;
        private long next;

        Sealed(byte[] key, BackupFormat.Preamble preamble) {
            this.key = new SecretKeySpec(key, "AES");
            this.preamble = BackupFormat.sha256().digest(preamble.bytes().toByteArray());
        }

        /** The parameters for a new file. */
        static BackupSeal freshSeal(SecureRandom random) {
            byte[] salt = new byte[SALT_BYTES];
            random.nextBytes(salt);
            return BackupSeal.newBuilder()
                    .setSalt(ByteString.copyFrom(salt))
                    .setMemoryKib(MEMORY_KIB)
                    .setPasses(PASSES)
                    .setLanes(LANES)
                    .build();
        }

        /** Whether parameters that a file names are ones to go by. */
        static boolean acceptable(BackupSeal seal) {
            return seal.getSalt().size() >= SALT_BYTES
                    && between(1, seal.getLanes(), MOST_LANES)
                    && between(8 * seal.getLanes(), seal.getMemoryKib(), MOST_MEMORY_KIB)
                    && between(1, seal.getPasses(), MOST_PASSES);
        }

        private static boolean between(int least, int value, int most) {
            return value >= least && value <= most;
        }

        @Override
        public int overhead() {
            return TAG_BYTES;
        }

        @Override
        public byte[] seal(byte[] content, int length, boolean last) {
            try {
                return cipher(Cipher.ENCRYPT_MODE, last).doFinal(content, 0, length);
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("AES-GCM can't seal", e);
            }
        }

        @Override
        public Optional<byte[]> open(byte[] chunk, boolean last) {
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
                    .putLong(NONCE_BYTES - 1 - Long.BYTES, next++)
                    .put(NONCE_BYTES - 1, (byte) (last ? 1 : 0))
                    .array();
            Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
            cipher.init(mode, key, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce));
            cipher.updateAAD(preamble);
            return cipher;
        }
    }
}
