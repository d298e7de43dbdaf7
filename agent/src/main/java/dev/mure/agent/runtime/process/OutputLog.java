package dev.mure.agent.runtime.process;

import dev.mure.agent.runtime.LogRetention;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/** The file that a task's output goes to. The task appends; we read the end, and cut the file when it is too long. */
record OutputLog(Path file) {

    private static final int MAX_TAIL_BYTES = 256 << 10;

    /** Has what was written before the last cut. */
    Path older() {
        return file.resolveSibling(file.getFileName() + ".1");
    }

    /** The last lines, oldest first. */
    List<String> tail(int lines) throws IOException {
        if (!Files.exists(file)) {
            return List.of();
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            long size = channel.size();
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(size, MAX_TAIL_BYTES));
            channel.position(size - bytes.capacity());
            while (bytes.hasRemaining() && channel.read(bytes) >= 0) {
                // until it is full
            }
            List<String> all = new String(bytes.array(), 0, bytes.position(), StandardCharsets.UTF_8).lines().toList();
            return all.subList(Math.max(0, all.size() - lines), all.size());
        }
    }

    /** Moves the newest of what was written to a second file when it is too long. What is written during that moment may be lost. */
    void cut() throws IOException {
        if (!Files.exists(file) || Files.size(file) <= LogRetention.FILE_BYTES) {
            return;
        }
        try (FileChannel from = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
                FileChannel to = FileChannel.open(older(),
                        StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING)) {
            long end = from.size();
            long position = end - LogRetention.FILE_BYTES;
            while (position < end) {
                position += from.transferTo(position, end - position, to);
            }
            // The task has the file open for appending, so that it goes on at the new end.
            from.truncate(0);
        }
    }
}
