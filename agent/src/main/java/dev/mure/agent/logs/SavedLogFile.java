package dev.mure.agent.logs;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Timestamp;
import dev.mure.agent.runtime.TaskAccess.LogSink;
import dev.mure.features.LogMatcher;
import dev.mure.features.ProtoTime;
import dev.mure.node.DurableFiles;
import dev.mure.v1.LogLine;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.LogPosition;
import dev.mure.v1.LogRange;
import dev.mure.v1.SavedLog;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Optional;
import java.util.zip.Deflater;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipException;

/** The file of one saved log. docs/developers/formats.md describes its format. */
record SavedLogFile(Path path, SavedLog header, long bytes, Instant savedAt) {

    private static final String SUFFIX = ".gz";
    private static final int WRITE_BUFFER_BYTES = 64 << 10;
    /** Small, because a search has all logs of a service open at once. */
    private static final int READ_BUFFER_BYTES = 8 << 10;
    /** Small, because a reader sends a block at a time. */
    private static final int BLOCK_BYTES = 16 << 10;

    /** Reads a file's header; empty if it is not a saved log. */
    static Optional<SavedLogFile> open(Path path) {
        if (!path.toString().endsWith(SUFFIX)) {
            return Optional.empty();
        }
        try (InputStream in = Files.newInputStream(path)) {
            SavedLog header = SavedLog.parseDelimitedFrom(new GZIPInputStream(in));
            BasicFileAttributes attributes = Files.readAttributes(path, BasicFileAttributes.class);
            return Optional.ofNullable(header).map(
                    _ -> new SavedLogFile(path, header, attributes.size(), attributes.lastModifiedTime().toInstant()));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    boolean mayHaveLinesIn(LogRange range) {
        boolean startsAfter = range.hasUntil()
                && ProtoTime.toInstant(header.getFirstLineAt()).isAfter(ProtoTime.toInstant(range.getUntil()));
        return header.hasFirstLineAt() && !startsAfter && !savedAt.isBefore(ProtoTime.toInstant(range.getSince()));
    }

    /** Reads the lines after the part's position. Skips blocks without its text, but leaves all else to the caller. */
    void read(LogPart part, LogSink sink) throws IOException, InterruptedException {
        Reader reader = new Reader(part, sink);
        try (InputStream in = new GZIPInputStream(Files.newInputStream(path), READ_BUFFER_BYTES)) {
            CodedInputStream blocks = CodedInputStream.newInstance(in, READ_BUFFER_BYTES);
            blocks.skipRawBytes(blocks.readRawVarint32());
            while (!blocks.isAtEnd()) {
                reader.accept(blocks.readByteArray());
                blocks.resetSizeCounter();
            }
        } catch (EOFException | ZipException | InvalidProtocolBufferException e) {
            throw new IOException("its saved log is damaged: lines may be missing", e);
        }
        sink.accept(LogLines.newBuilder().setCaughtUp(reader.position).build());
    }

    private static final class Reader {

        private final LogSink sink;
        private final LogMatcher matcher;
        private LogPosition position;
        private boolean started;

        Reader(LogPart part, LogSink sink) {
            this.sink = sink;
            matcher = new LogMatcher(part.getRange());
            position = part.getAfter();
            started = !part.hasAfter();
        }

        void accept(byte[] block) throws IOException, InterruptedException {
            LogLines.Builder batch = LogLines.newBuilder();
            if (matcher.mayMatchAny(block)) {
                for (LogLine line : LogLines.parseFrom(block).getLinesList()) {
                    started = started || isAfterPosition(line);
                    if (started) {
                        batch.addLines(line);
                    }
                }
            }
            if (batch.getLinesCount() > 0) {
                LogLine last = batch.getLines(batch.getLinesCount() - 1);
                position = LogPosition.newBuilder().setAt(last.getAt()).setNumber(last.getNumber()).build();
            }
            sink.accept(batch.build());
        }

        private boolean isAfterPosition(LogLine line) {
            int order = ProtoTime.toInstant(line.getAt()).compareTo(ProtoTime.toInstant(position.getAt()));
            return order > 0 || (order == 0 && line.getNumber() > position.getNumber());
        }
    }

    /** Writes a log to a temporary file. Synchronized, because a read that has timed out may still deliver lines. */
    static final class Writer implements LogSink, AutoCloseable {

        private final Path temporary;
        private final OutputStream out;
        private final LogLines.Builder block = LogLines.newBuilder();
        private SavedLog header;
        private Optional<Timestamp> rotatedAt = Optional.empty();
        private int blockBytes;
        private boolean closed;

        Writer(Path temporary, SavedLog header) throws IOException {
            this.temporary = temporary;
            this.header = header;
            out = new GZIPOutputStream(Files.newOutputStream(temporary), WRITE_BUFFER_BYTES) {
                {
                    def.setLevel(Deflater.BEST_SPEED);
                }
            };
        }

        @Override
        public synchronized void accept(LogLines lines) throws IOException {
            if (closed) {
                throw new IOException("the file is closed");
            }
            if (lines.hasRotatedAt()) {
                rotatedAt = Optional.of(lines.getRotatedAt());
            }
            for (LogLine line : lines.getLinesList()) {
                if (isEmpty()) {
                    header = header.toBuilder().setFirstLineAt(line.getAt()).build();
                    header.writeDelimitedTo(out);
                }
                block.addLines(line);
                blockBytes += line.getSerializedSize();
                if (blockBytes >= BLOCK_BYTES) {
                    writeBlock();
                }
            }
        }

        private void writeBlock() throws IOException {
            block.build().writeDelimitedTo(out);
            block.clear();
            blockBytes = 0;
        }

        synchronized boolean isEmpty() {
            return !header.hasFirstLineAt();
        }

        /** Returns the time of the first line, if the runtime may have deleted earlier ones. */
        synchronized Optional<Timestamp> rotatedAt() {
            return rotatedAt;
        }

        /** Gives the file its name. Syncs it, because the container may be removed next. */
        synchronized SavedLogFile publish(Instant now) throws IOException {
            if (isEmpty()) {
                header.writeDelimitedTo(out);
            }
            writeBlock();
            close();
            Files.setLastModifiedTime(temporary, FileTime.from(now));
            DurableFiles.sync(temporary);
            Path path = temporary.resolveSibling(header.getServiceId() + '.' + header.getTaskId() + SUFFIX);
            DurableFiles.publish(temporary, path);
            return new SavedLogFile(path, header, Files.size(path), now);
        }

        @Override
        public synchronized void close() throws IOException {
            if (!closed) {
                closed = true;
                out.close();
            }
        }
    }
}
