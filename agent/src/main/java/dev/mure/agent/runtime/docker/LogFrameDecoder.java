package dev.mure.agent.runtime.docker;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/**
 * Decodes the engine's multiplexed format for a container's two output streams: frames of stream number, length and
 * payload. A container with a terminal has a single, unframed stream.
 */
final class LogFrameDecoder {

    record Frame(boolean isStderr, boolean isEngineError, long length) {}

    static final int HEADER_BYTES = 8;
    private static final int STREAM_BYTES = 4;
    private static final int STDERR_STREAM = 2;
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

    /** Reads the header of the next frame; empty at the end of the input. */
    static Optional<Frame> nextFrame(InputStream in) throws IOException {
        byte[] header = in.readNBytes(HEADER_BYTES);
        if (header.length < HEADER_BYTES) {
            return Optional.empty();
        }
        return Optional.of(new Frame(header[0] == STDERR_STREAM, header[0] == ENGINE_ERROR_STREAM,
                Integer.toUnsignedLong(ByteBuffer.wrap(header).getInt(STREAM_BYTES))));
    }

    private static byte[] demultiplex(InputStream frames) throws IOException {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        while (text.size() < MAX_BYTES) {
            Frame frame = nextFrame(frames).orElse(null);
            if (frame == null || frame.isEngineError()) {
                break;
            }
            text.write(frames.readNBytes((int) Math.min(frame.length(), MAX_BYTES - text.size())));
        }
        return text.toByteArray();
    }
}
