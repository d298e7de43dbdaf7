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

/**
 * The file that receives a task's output. The task appends to it; the agent reads its tail and rotates it when it grows
 * too large.
 */
record OutputLog(Path file) {

    private static final int MAX_TAIL_BYTES = 256 << 10;

    /** Returns the file with the output from before the last rotation. */
    Path rotatedFile() {
        return file.resolveSibling(file.getFileName() + ".1");
    }

    /** Returns the last lines, oldest first. */
    List<String> tail(int lines) throws IOException {
        if (!Files.exists(file)) {
            return List.of();
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            long size = channel.size();
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(size, MAX_TAIL_BYTES));
            channel.position(size - bytes.capacity());
            while (bytes.hasRemaining() && channel.read(bytes) >= 0) {
                // Read until the buffer is full.
            }
            List<String> allLines =
                    new String(bytes.array(), 0, bytes.position(), StandardCharsets.UTF_8).lines().toList();
            return allLines.subList(Math.max(0, allLines.size() - lines), allLines.size());
        }
    }

    /**
     * If the file is too large, copies its newest part to {@link #rotatedFile} and truncates it. Output written during
     * the rotation may be lost.
     */
    void rotate() throws IOException {
        if (!Files.exists(file) || Files.size(file) <= LogRetention.MAX_FILE_BYTES) {
            return;
        }
        try (FileChannel from = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
                FileChannel to = FileChannel.open(rotatedFile(),
                        StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING)) {
            long end = from.size();
            long position = end - LogRetention.MAX_FILE_BYTES;
            while (position < end) {
                position += from.transferTo(position, end - position, to);
            }
            // The task opened the file in append mode, so it continues writing at the new end.
            from.truncate(0);
        }
    }
}
