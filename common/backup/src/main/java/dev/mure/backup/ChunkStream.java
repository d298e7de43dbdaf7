package dev.mure.backup;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;

/**
 * Streams the decoded content of consecutive chunks. The last chunk must be followed by the checksum and nothing else.
 */
final class ChunkStream extends InputStream {

    private final DataInputStream in;
    private final ChunkCodec codec;
    private byte[] content = {};
    private int position;
    private boolean decodedAny;
    private boolean last;

    ChunkStream(DataInputStream in, ChunkCodec codec) {
        this.in = in;
        this.codec = codec;
    }

    @Override
    public int read() throws IOException {
        return fill() ? content[position++] & 0xff : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (!fill()) {
            return -1;
        }
        int count = Math.min(length, content.length - position);
        System.arraycopy(content, position, target, offset, count);
        position += count;
        return count;
    }

    private boolean fill() throws IOException {
        while (position == content.length && !last) {
            readNextChunk();
        }
        return position < content.length;
    }

    private void readNextChunk() throws IOException {
        try {
            int prefix = in.readInt();
            int length = prefix & ~BackupFormat.LAST_CHUNK_FLAG;
            last = (prefix & BackupFormat.LAST_CHUNK_FLAG) != 0;
            if (length > BackupFormat.CHUNK_BYTES + codec.overhead()) {
                throw new UnreadableBackupException("is damaged: a chunk can't have " + length + " bytes");
            }
            byte[] chunk = new byte[length];
            in.readFully(chunk);
            content = codec.decode(chunk, last).orElseThrow(this::authenticationFailure);
            position = 0;
            decodedAny = true;
            if (last && in.readNBytes(BackupFormat.CHECKSUM_BYTES + 1).length != BackupFormat.CHECKSUM_BYTES) {
                throw new UnreadableBackupException("is damaged: its last chunk is not at its end");
            }
        } catch (EOFException e) {
            throw new UnreadableBackupException("is damaged: it is truncated in the middle of a chunk");
        }
    }

    /**
     * Returns the error for a chunk that fails authentication. The checksum was valid, so accidental corruption is
     * ruled out.
     */
    private UnreadableBackupException authenticationFailure() {
        return new UnreadableBackupException(decodedAny
                ? "was modified: a chunk failed authentication"
                : "can't be opened: the passphrase is wrong, or the backup was modified");
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
