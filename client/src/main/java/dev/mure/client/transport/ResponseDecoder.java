package dev.mure.client.transport;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.Locale;

/** Decodes the HTTP/1.1 responses of one connection. After {@link #readHead} this stream yields the response body. */
final class ResponseDecoder extends InputStream {
    private static final int MAX_HEAD_BYTES = 32 * 1024;
    private static final long UNTIL_CLOSED = -1;

    private final ReadableByteChannel channel;
    private final Watchdog watchdog;
    private final ByteBuffer buffer = ByteBuffer.allocate(16 * 1024).flip();

    private String contentType = "";
    /** Unread bytes of the body or of the current chunk, or {@link #UNTIL_CLOSED}. */
    private long remaining;
    private boolean moreChunks;
    private boolean insideChunk;

    ResponseDecoder(ReadableByteChannel channel, Watchdog watchdog) {
        this.channel = channel;
        this.watchdog = watchdog;
    }

    /** Reads the status line and the headers, skipping interim responses, and returns the status. */
    int readHead() throws IOException {
        int status;
        do {
            status = parseStatus(readLine(MAX_HEAD_BYTES));
            readHeaders();
        } while (status < 200 && status != 101);
        if (status == 204 || status == 304) {
            remaining = 0;
            moreChunks = false;
        }
        return status;
    }

    String contentType() {
        return contentType;
    }

    private static int parseStatus(String line) throws IOException {
        // HTTP/1.1 200 OK
        if (!line.startsWith("HTTP/1.") || line.length() < 12) {
            throw new IOException("the response is not HTTP: " + line);
        }
        return (int) parseNumber(line.substring(9, 12), 10, "status");
    }

    private void readHeaders() throws IOException {
        contentType = "";
        remaining = UNTIL_CLOSED;
        moreChunks = false;
        insideChunk = false;
        int budget = MAX_HEAD_BYTES;
        for (String line = readLine(budget); !line.isEmpty(); line = readLine(budget)) {
            budget -= line.length() + 2;
            int colon = line.indexOf(':');
            String name = line.substring(0, Math.max(colon, 0)).toLowerCase(Locale.ROOT);
            String value = line.substring(colon + 1).trim();
            if (name.equals("content-length")) {
                remaining = parseNumber(value, 10, "Content-Length");
            } else if (name.equals("transfer-encoding")) {
                moreChunks = true;
            } else if (name.equals("content-type")) {
                contentType = withoutParameters(value).toLowerCase(Locale.ROOT);
            }
        }
        if (moreChunks) {
            remaining = 0;
        }
    }

    @Override
    public int read() throws IOException {
        byte[] single = new byte[1];
        return read(single, 0, 1) < 0 ? -1 : single[0] & 0xff;
    }

    @Override
    public int read(byte[] destination, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (remaining == 0 && moreChunks) {
            nextChunk();
        }
        if (remaining == 0) {
            return -1;
        }
        int wanted = remaining == UNTIL_CLOSED ? length : (int) Math.min(length, remaining);
        int count = readBuffered(destination, offset, wanted);
        if (remaining != UNTIL_CLOSED) {
            if (count < 0) {
                throw truncated();
            }
            remaining -= count;
        }
        return count;
    }

    /** Bypasses the buffer for a large read, which saves system calls. */
    private int readBuffered(byte[] destination, int offset, int length) throws IOException {
        if (!buffer.hasRemaining() && length >= buffer.capacity()) {
            return readChannel(ByteBuffer.wrap(destination, offset, length));
        }
        if (!buffer.hasRemaining() && !fill()) {
            return -1;
        }
        int count = Math.min(length, buffer.remaining());
        buffer.get(destination, offset, count);
        return count;
    }

    @Override
    public int available() {
        return (int) (remaining == UNTIL_CLOSED ? buffer.remaining() : Math.min(remaining, buffer.remaining()));
    }

    private void nextChunk() throws IOException {
        if (insideChunk) {
            // The CRLF after the previous chunk.
            readLine(MAX_HEAD_BYTES);
        }
        insideChunk = true;
        remaining = parseNumber(withoutParameters(readLine(MAX_HEAD_BYTES)), 16, "chunk size");
        if (remaining == 0) {
            moreChunks = false;
            while (!readLine(MAX_HEAD_BYTES).isEmpty()) {
                // Trailers are ignored.
            }
        }
    }

    private static String withoutParameters(String value) {
        int semicolon = value.indexOf(';');
        return (semicolon < 0 ? value : value.substring(0, semicolon)).trim();
    }

    private static long parseNumber(String text, int radix, String field) throws IOException {
        long number;
        try {
            number = Long.parseLong(text, radix);
        } catch (NumberFormatException e) {
            number = -1;
        }
        if (number < 0) {
            throw new IOException("invalid " + field + " in the response: " + text);
        }
        return number;
    }

    private String readLine(int maxLength) throws IOException {
        StringBuilder line = new StringBuilder(64);
        while (true) {
            if (!buffer.hasRemaining() && !fill()) {
                throw truncated();
            }
            char character = (char) (buffer.get() & 0xff);
            if (character == '\n') {
                int length = line.length();
                return line.substring(0, length > 0 && line.charAt(length - 1) == '\r' ? length - 1 : length);
            }
            if (line.length() >= maxLength) {
                throw new IOException("the response headers are too long");
            }
            line.append(character);
        }
    }

    private boolean fill() throws IOException {
        buffer.clear();
        try {
            return readChannel(buffer) > 0;
        } finally {
            buffer.flip();
        }
    }

    private int readChannel(ByteBuffer destination) throws IOException {
        try {
            return channel.read(destination);
        } catch (IOException e) {
            throw watchdog.explain(e);
        }
    }

    private static EOFException truncated() {
        return new EOFException("the connection was closed before the response was complete");
    }
}
