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
 * The engine's format for the two output streams of a container: frames of stream number, length, bytes. A container with a terminal has
 * only one, without frames.
 */
final class LogFrameDecoder {

    private static final int STREAM_BYTES = 4;
    /** The engine's own words, with which it ends what it can't go on with. */
    private static final int ENGINE = 3;
    private static final int MAX_BYTES = 4 << 20;

    private LogFrameDecoder() {}

    /** All lines in the order in which they were written; stops at 4 MiB. */
    static List<String> lines(InputStream output) throws IOException {
        byte[] first = output.readNBytes(STREAM_BYTES);
        InputStream whole = new SequenceInputStream(new ByteArrayInputStream(first), output);
        byte[] text = isStream(first) ? withoutFrames(whole) : whole.readNBytes(MAX_BYTES);
        return new String(text, StandardCharsets.UTF_8).lines().toList();
    }

    /** Whether these are the first bytes of a frame. */
    static boolean isStream(byte[] header) {
        return header.length >= STREAM_BYTES && header[0] >= 0 && header[0] <= ENGINE && header[1] == 0
                && header[2] == 0 && header[3] == 0;
    }

    /** Whether a frame with these first bytes is not of the container. */
    static boolean isEngines(byte[] header) {
        return header[0] == ENGINE;
    }

    private static byte[] withoutFrames(InputStream frames) throws IOException {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        DataInputStream data = new DataInputStream(frames);
        while (text.size() < MAX_BYTES) {
            byte[] stream = data.readNBytes(STREAM_BYTES);
            if (stream.length < STREAM_BYTES || isEngines(stream)) {
                break;
            }
            // Unsigned, as the engine writes it; more than there is room for is not even read.
            long length = Integer.toUnsignedLong(data.readInt());
            text.write(data.readNBytes((int) Math.min(length, MAX_BYTES - text.size())));
        }
        return text.toByteArray();
    }
}
