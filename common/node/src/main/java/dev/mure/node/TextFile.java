package dev.mure.node;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads text files saved by any editor: UTF-8, or UTF-16 with a byte order mark. */
public final class TextFile {

    /** Default size limit; larger than any value that a request accepts. */
    public static final int MAX_BYTES = 1 << 20;

    /**
     * Thrown when a file is readable but is not supported text. The message is phrased to follow the file name and a
     * colon.
     */
    public static final class NotTextException extends IOException {
        private static final long serialVersionUID = 1L;

        private NotTextException(String message) {
            super(message);
        }
    }

    private TextFile() {}

    /** Returns the text of a file, without its byte order mark. */
    public static String read(Path file) throws IOException {
        return read(file, MAX_BYTES);
    }

    /**
     * Returns the text of a small file, without its byte order mark.
     *
     * @param maxBytes a larger file is rejected
     */
    public static String read(Path file, int maxBytes) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return read(in, maxBytes);
        }
    }

    /** Reads a stream to its end and returns its text, without the byte order mark. */
    public static String read(InputStream in, int maxBytes) throws IOException {
        byte[] bytes = in.readNBytes(maxBytes + 1);
        if (bytes.length > maxBytes) {
            throw new NotTextException("it has more than " + maxBytes + " bytes");
        }
        return decode(bytes);
    }

    /** Decodes the bytes of a file. */
    public static String decode(byte[] bytes) throws NotTextException {
        if (startsWith(bytes, 0xEF, 0xBB, 0xBF)) {
            return decode(bytes, 3, StandardCharsets.UTF_8);
        }
        if (startsWith(bytes, 0xFF, 0xFE)) {
            return decode(bytes, 2, StandardCharsets.UTF_16LE);
        }
        if (startsWith(bytes, 0xFE, 0xFF)) {
            return decode(bytes, 2, StandardCharsets.UTF_16BE);
        }
        for (int i = 0; i < bytes.length; i++) {
            if (bytes[i] == 0) {
                throw notText(bytes, 0, i, "has a NUL byte, as in UTF-16 without a byte order mark");
            }
        }
        return decode(bytes, 0, StandardCharsets.UTF_8);
    }

    private static String decode(byte[] bytes, int from, Charset charset) throws NotTextException {
        ByteBuffer buffer = ByteBuffer.wrap(bytes, from, bytes.length - from);
        try {
            return charset.newDecoder().decode(buffer).toString();
        } catch (CharacterCodingException e) {
            // The buffer's position is where decoding failed.
            throw notText(bytes, from, buffer.position(), "is not in " + charset.name());
        }
    }

    private static NotTextException notText(byte[] bytes, int from, int to, String cause) {
        int line = 1;
        for (int i = from; i < to; i++) {
            line += bytes[i] == '\n' ? 1 : 0;
        }
        return new NotTextException("line " + line + " " + cause + ": save the file as UTF-8");
    }

    private static boolean startsWith(byte[] bytes, int... prefix) {
        for (int i = 0; i < prefix.length; i++) {
            if (i >= bytes.length || (bytes[i] & 0xFF) != prefix[i]) {
                return false;
            }
        }
        return true;
    }
}
