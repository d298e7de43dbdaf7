package dev.mure.agent.runtime.docker;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import dev.mure.agent.runtime.docker.LogFrameDecoder.Frame;
import dev.mure.features.ProtoTime;
import dev.mure.v1.Label;
import dev.mure.v1.LogLine;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Parses a log that the engine sends with timestamps and details: frames of stream number, length and chunk. The log of
 * a container with a terminal consists of unframed lines.
 */
final class LogChunkReader {

    /** Length at which the engine splits lines into chunks. */
    private static final int SPLIT_BYTES = 16 << 10;
    /** Includes the timestamp and details that precede the text. */
    private static final int MAX_CHUNK_BYTES = 1 << 20;

    /** The engine's timestamps have a fixed width. */
    private static final int SECONDS_LENGTH = "2026-01-02T03:04:05.".length();
    private static final int NANOS_END = SECONDS_LENGTH + 9;

    private final InputStream in;
    /** The text and the value of the last timestamp that was parsed, up to its seconds. */
    private final byte[] secondsText = new byte[SECONDS_LENGTH];
    private long seconds;
    private boolean formatDetected;
    private boolean framed;

    LogChunkReader(InputStream in) {
        this.in = new BufferedInputStream(in, 512);
    }

    /** Returns the next chunk; empty at the end of the log. */
    Optional<LogLine> next() throws IOException {
        if (!formatDetected) {
            in.mark(LogFrameDecoder.HEADER_BYTES);
            byte[] header = in.readNBytes(LogFrameDecoder.HEADER_BYTES);
            if (header.length == 0) {
                return Optional.empty();
            }
            in.reset();
            framed = LogFrameDecoder.isFrameHeader(header);
            formatDetected = true;
        }
        return framed ? readFrame() : readLine();
    }

    private Optional<LogLine> readFrame() throws IOException {
        Frame frame = LogFrameDecoder.nextFrame(in).orElse(null);
        if (frame == null || frame.isEngineError()) {
            return Optional.empty();
        }
        if (frame.length() > MAX_CHUNK_BYTES) {
            throw new IOException("the engine's log has a chunk of " + frame.length() + " bytes");
        }
        byte[] chunk = in.readNBytes((int) frame.length());
        if (chunk.length < frame.length()) {
            throw new EOFException("the engine's log ended unexpectedly");
        }
        return Optional.of(parse(chunk, chunk.length, frame.isStderr()));
    }

    /** Reads an unframed chunk. A chunk of a split line has no terminator; the next chunk follows immediately. */
    private Optional<LogLine> readLine() throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        int spaces = 0;
        int text = 0;
        for (int next = in.read(); next >= 0; next = in.read()) {
            line.write(next);
            text += spaces < 2 ? 0 : 1;
            spaces += next == ' ' ? 1 : 0;
            if (next == '\n' || text == SPLIT_BYTES || line.size() == MAX_CHUNK_BYTES) {
                break;
            }
        }
        return line.size() == 0
                ? Optional.empty()
                : Optional.of(parse(line.toByteArray(), line.size(), false));
    }

    /** Parses {@code TIME DETAILS TEXT}; the details contain no spaces and are often empty. */
    private LogLine parse(byte[] chunk, int length, boolean stderr) throws IOException {
        int timeEnd = indexOfSpace(chunk, 0);
        int details = indexOfSpace(chunk, timeEnd + 1);
        if (timeEnd < 0 || details < 0) {
            throw new IOException("the engine's log has a chunk without a timestamp");
        }
        try {
            return LogLine.newBuilder()
                    .setAt(parseTime(chunk, timeEnd))
                    .addAllDetails(
                            parseDetails(new String(chunk, timeEnd + 1, details - timeEnd - 1, StandardCharsets.UTF_8)))
                    .setErrorOutput(stderr)
                    .setText(ByteString.copyFrom(chunk, details + 1, length - details - 1))
                    .build();
        } catch (DateTimeException e) {
            throw new IOException("the engine's log has a chunk without a timestamp", e);
        }
    }

    /** Parses only the fraction while the second stays the same: the JDK's parser costs more than all the rest. */
    private Timestamp parseTime(byte[] chunk, int length) {
        if (length == NANOS_END + 1 && Arrays.equals(chunk, 0, SECONDS_LENGTH, secondsText, 0, SECONDS_LENGTH)) {
            int nanos = 0;
            for (int i = SECONDS_LENGTH; i < NANOS_END; i++) {
                nanos = nanos * 10 + chunk[i] - '0';
            }
            return Timestamp.newBuilder().setSeconds(seconds).setNanos(nanos).build();
        }
        Instant time = Instant.parse(new String(chunk, 0, length, StandardCharsets.US_ASCII));
        if (length == NANOS_END + 1) {
            System.arraycopy(chunk, 0, secondsText, 0, SECONDS_LENGTH);
            seconds = time.getEpochSecond();
        }
        return ProtoTime.toTimestamp(time);
    }

    private static int indexOfSpace(byte[] chunk, int from) {
        for (int i = from; i < chunk.length; i++) {
            if (chunk[i] == ' ') {
                return i;
            }
        }
        return -1;
    }

    /** Parses {@code KEY=VALUE,…}, with URL-encoded keys and values. */
    private static List<Label> parseDetails(String text) {
        List<Label> details = new ArrayList<>();
        for (String pair : text.isEmpty() ? new String[0] : text.split(",")) {
            int equals = pair.indexOf('=');
            details.add(Label.newBuilder()
                    .setKey(urlDecode(equals < 0 ? pair : pair.substring(0, equals)))
                    .setValue(equals < 0 ? "" : urlDecode(pair.substring(equals + 1)))
                    .build());
        }
        return details;
    }

    private static String urlDecode(String text) {
        return URLDecoder.decode(text, StandardCharsets.UTF_8);
    }
}
