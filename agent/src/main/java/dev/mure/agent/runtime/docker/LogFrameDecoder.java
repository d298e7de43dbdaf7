package dev.mure.agent.runtime.docker;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Decodes the engine's multiplexed format for a container's two output streams: frames of stream number, length and
 * payload. A container with a terminal has a single, unframed stream.
 */
final class LogFrameDecoder {

    private static final int STREAM_BYTES = 4;
    /** The stream number of an error from the engine itself, which terminates the log. */
    private static final int ENGINE_ERROR_STREAM = 3;
    private static final int MAX_BYTES = 4 << 20;

    private LogFrameDecoder() {}

    /** Returns all lines in the order in which they were written, up to 4 MiB. */
    static List<String> lines(InputStream output) throws IOException {
        byte[] first = output.readNBytes(STREAM_BYTES);
        InputStream combined = new SequenceInputStream(new ByteArrayInputStream(first), output);
        byte[] text = isFrameHeader(first) ? demultiplex(combined) : combined.readNBytes(MAX_BYTES);
        return new String(text, StandardCharsets.UTF_8).lines().toList();
    }

    /** True if the bytes are the start of a frame header. */
    static boolean isFrameHeader(byte[] header) {
        return header.length >= STREAM_BYTES && header[0] >= 0 && header[0] <= ENGINE_ERROR_STREAM && header[1] == 0
                && header[2] == 0 && header[3] == 0;
    }

    /** True if the header starts an error frame of the engine rather than container output. */
    static boolean isEngineError(byte[] header) {
        return header[0] == ENGINE_ERROR_STREAM;
    }

    private static byte[] demultiplex(InputStream frames) throws IOException {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        DataInputStream data = new DataInputStream(frames);
        while (text.size() < MAX_BYTES) {
            byte[] stream = data.readNBytes(STREAM_BYTES);
            if (stream.length < STREAM_BYTES || isEngineError(stream)) {
                break;
            }
            // The length is unsigned; bytes beyond the limit are not read.
            long length = Integer.toUnsignedLong(data.readInt());
            text.write(data.readNBytes((int) Math.min(length, MAX_BYTES - text.size())));
        }
        return text.toByteArray();
    }
}
