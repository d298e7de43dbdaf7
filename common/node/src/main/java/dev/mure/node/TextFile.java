package dev.mure.node;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CoderResult;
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
        Charset charset = startsWithUtf16Mark(bytes) ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
        CharBuffer buffer = CharBuffer.allocate(bytes.length);
        CoderResult result = charset.newDecoder().decode(ByteBuffer.wrap(bytes), buffer, true);
        String text = buffer.flip().toString();
        int nul = text.indexOf('\0');
        if (nul >= 0) {
            throw notText(text.substring(0, nul), "has a NUL byte, as in UTF-16 without a byte order mark");
        }
        if (result.isError()) {
            throw notText(text, "is not in " + charset.name());
        }
        // Only the decoder of UTF-16 consumes the mark.
        return text.startsWith("\uFEFF") ? text.substring(1) : text;
    }

    private static NotTextException notText(String before, String cause) {
        long line = before.chars().filter(character -> character == '\n').count() + 1;
        return new NotTextException("line " + line + " " + cause + ": save the file as UTF-8");
    }

    private static boolean startsWithUtf16Mark(byte[] bytes) {
        int first = bytes.length < 2 ? 0 : ByteBuffer.wrap(bytes).getChar();
        return first == 0xFEFF || first == 0xFFFE;
    }
}
