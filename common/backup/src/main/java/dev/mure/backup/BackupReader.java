package dev.mure.backup;

import dev.mure.v1.BackupHeader;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.Optional;

/** Reads a backup file whose checksum was verified when the reader was opened. */
public final class BackupReader {

    private final Path file;
    private final BackupFormat.Preamble preamble;

    private BackupReader(Path file, BackupFormat.Preamble preamble) {
        this.file = file;
        this.preamble = preamble;
    }

    /**
     * Opens a backup and verifies the checksum of the whole file.
     *
     * @throws UnreadableBackupException if the file is not a backup, has a newer format version, or is corrupt or
     *     truncated
     * @throws IOException if the file cannot be read
     */
    public static BackupReader open(Path file) throws IOException {
        long size = Files.size(file);
        MessageDigest sha256 = BackupFormat.sha256();
        try (InputStream raw = new BufferedInputStream(Files.newInputStream(file), BackupFormat.CHUNK_BYTES)) {
            DigestInputStream digested = new DigestInputStream(raw, sha256);
            BackupFormat.Preamble preamble = BackupFormat.readPreamble(new DataInputStream(digested));
            long remaining = size - preamble.bytes().size() - BackupFormat.CHECKSUM_BYTES;
            byte[] buffer = new byte[BackupFormat.CHUNK_BYTES];
            while (remaining > 0) {
                int count = digested.read(buffer, 0, (int) Math.min(remaining, buffer.length));
                if (count < 0) {
                    break;
                }
                remaining -= count;
            }
            if (remaining != 0
                    || !MessageDigest.isEqual(raw.readNBytes(BackupFormat.CHECKSUM_BYTES), sha256.digest())) {
                throw new UnreadableBackupException("is damaged or truncated: its checksum is wrong");
            }
            if (preamble.header().hasSeal() && !ChunkCodec.Encrypted.isSupported(preamble.header().getSeal())) {
                throw new UnreadableBackupException("is encrypted in a format that this version does not support");
            }
            return new BackupReader(file, preamble);
        }
    }

    /** Returns the header, which describes the backup's origin. */
    public BackupHeader header() {
        return preamble.header();
    }

    /** True if reading the content requires a passphrase. */
    public boolean isEncrypted() {
        return header().hasSeal();
    }

    /**
     * Opens a stream over the content; the caller must close it.
     *
     * @param passphrase ignored if the backup is not encrypted
     * @throws UnreadableBackupException if the passphrase is missing or wrong
     */
    public InputStream openContent(Optional<Passphrase> passphrase) throws IOException {
        if (!isEncrypted()) {
            return openContent(new ChunkCodec.Plaintext());
        }
        Passphrase provided = passphrase.orElseThrow(() -> new UnreadableBackupException(
                "is encrypted with a passphrase: specify its file with --passphrase-file, or use --passphrase"));
        try {
            return decrypt(provided);
        } catch (UnreadableBackupException e) {
            return decrypt(provided.withByteOrderMark());
        }
    }

    /** Opens the decrypted content and reads its first chunk to verify the passphrase. */
    private InputStream decrypt(Passphrase passphrase) throws IOException {
        PushbackInputStream in = new PushbackInputStream(
                openContent(new ChunkCodec.Encrypted(passphrase.deriveKey(header().getSeal()), preamble)));
        try {
            int first = in.read();
            if (first >= 0) {
                in.unread(first);
            }
            return in;
        } catch (IOException e) {
            in.close();
            throw e;
        }
    }

    private InputStream openContent(ChunkCodec codec) throws IOException {
        DataInputStream in =
                new DataInputStream(new BufferedInputStream(Files.newInputStream(file), BackupFormat.CHUNK_BYTES));
        try {
            in.skipNBytes(preamble.bytes().size());
            return new ChunkStream(in, codec);
        } catch (IOException e) {
            in.close();
            throw e;
        }
    }
}
