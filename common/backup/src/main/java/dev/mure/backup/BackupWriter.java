package dev.mure.backup;

import com.google.protobuf.ByteString;
import dev.mure.v1.BackupHeader;
import dev.mure.v1.BackupSeal;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Objects;
import java.util.Optional;

/**
 * Writes a backup to a temporary file in the target directory, readable only by its owner, and renames it atomically
 * once it is complete and synced to disk. Closing the writer deletes an uncommitted file, and may be done from another
 * thread.
 */
public final class BackupWriter implements Closeable {

    private final Path file;
    private final Path temporary;
    private final FileChannel channel;
    private final MessageDigest sha256 = BackupFormat.sha256();
    private final OutputStream raw;
    private final DataOutputStream out;
    private final ChunkCodec codec;
    private final byte[] chunk = new byte[BackupFormat.CHUNK_BYTES];
    private int buffered;
    private volatile boolean committed;

    private BackupWriter(Path file, Path temporary, BackupFormat.Preamble preamble, ChunkCodec codec)
            throws IOException {
        this.file = file;
        this.temporary = temporary;
        this.codec = codec;
        channel = FileChannel.open(temporary, StandardOpenOption.WRITE);
        raw = new BufferedOutputStream(Channels.newOutputStream(channel), BackupFormat.CHUNK_BYTES);
        out = new DataOutputStream(new DigestOutputStream(raw, sha256));
        preamble.bytes().writeTo(out);
    }

    /**
     * Starts writing a backup.
     *
     * @param file the destination; an existing file is replaced when the backup is committed
     * @param header the header, without encryption parameters
     * @param passphrase encrypts the content; if empty, the content is written as plaintext
     * @throws IOException if no file can be created in the destination's directory
     */
    public static BackupWriter create(Path file, BackupHeader header, Optional<Passphrase> passphrase,
            SecureRandom random) throws IOException {
        return create(file, header, passphrase, ChunkCodec.Encrypted.newSeal(random));
    }

    /** Starts writing a backup with explicit key derivation parameters. */
    static BackupWriter create(Path file, BackupHeader header, Optional<Passphrase> passphrase, BackupSeal seal)
            throws IOException {
        Path absolute = file.toAbsolutePath();
        Path directory = Objects.requireNonNull(absolute.getParent(), "a file always has a parent directory");
        BackupHeader.Builder headerBuilder = header.toBuilder().clearSeal();
        passphrase.ifPresent(_ -> headerBuilder.setSeal(seal));
        BackupFormat.Preamble preamble = BackupFormat.preamble(headerBuilder.build());
        ChunkCodec codec = passphrase.<ChunkCodec>map(
                provided -> new ChunkCodec.Encrypted(provided.deriveKey(preamble.header().getSeal()), preamble))
                .orElseGet(ChunkCodec.Plaintext::new);
        Path temporary = Files.createTempFile(directory, "." + absolute.getFileName() + ".", ".tmp",
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        try {
            return new BackupWriter(absolute, temporary, preamble, codec);
        } catch (IOException e) {
            Files.deleteIfExists(temporary);
            throw e;
        }
    }

    /** Appends content. */
    public void write(ByteString content) throws IOException {
        int offset = 0;
        while (offset < content.size()) {
            if (buffered == chunk.length) {
                flushChunk(false);
            }
            int count = Math.min(content.size() - offset, chunk.length - buffered);
            content.substring(offset, offset + count).copyTo(chunk, buffered);
            buffered += count;
            offset += count;
        }
    }

    /** Finishes the backup. When this method returns, the file is durably stored at its destination. */
    public void commit() throws IOException {
        flushChunk(true);
        out.flush();
        raw.write(sha256.digest());
        raw.flush();
        channel.force(true);
        channel.close();
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        committed = true;
        try (FileChannel directory =
                FileChannel.open(Objects.requireNonNull(file.getParent(), "a file always has a parent directory"),
                        StandardOpenOption.READ)) {
            directory.force(true);
        }
    }

    private void flushChunk(boolean last) throws IOException {
        byte[] encoded = codec.encode(chunk, buffered, last);
        out.writeInt(last ? encoded.length | BackupFormat.LAST_CHUNK_FLAG : encoded.length);
        out.write(encoded);
        buffered = 0;
    }

    @Override
    public void close() throws IOException {
        channel.close();
        if (!committed) {
            Files.deleteIfExists(temporary);
        }
    }
}
