package dev.mure.node;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/** Reads all data that has arrived as one chunk, and never waits for more. Not thread-safe. */
public final class ChunkReader {

    private final InputStream in;
    private byte[] buffer = {};

    public ChunkReader(InputStream in) {
        this.in = in;
    }

    /** Waits for data, and returns a buffer that is valid until the next call. It is empty at the end of the input. */
    public ByteBuffer read(int maxBytes) throws IOException {
        if (buffer.length != maxBytes) {
            buffer = new byte[maxBytes];
        }
        int size = 0;
        do {
            int count = in.read(buffer, size, maxBytes - size);
            if (count < 0) {
                break;
            }
            size += count;
        } while (size < maxBytes && in.available() > 0);
        return ByteBuffer.wrap(buffer, 0, size);
    }
}
