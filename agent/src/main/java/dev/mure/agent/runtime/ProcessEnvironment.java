package dev.mure.agent.runtime;

import dev.mure.node.Deadline;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** The variables with which a process was started, by which the machine knows whose it is. */
public final class ProcessEnvironment {

    private static final Duration LIMIT = Duration.ofSeconds(1);
    private static final Duration LOOK = Duration.ofMillis(1);
    /** Some have none at all. */
    private static final int LOOKS = 10;

    private ProcessEnvironment() {}

    /**
     * Reads them, {@code KEY=value} each; none if the process is gone or not ours.
     *
     * @param process
     *            what the kernel says of it, such as {@code /proc/7}
     */
    public static List<String> of(Path process) {
        Deadline end = Deadline.in(LIMIT);
        int none = 0;
        // While it becomes another program it has none for a moment, and what is read just before breaks off.
        while (!end.isOver()) {
            String all = read(process, "environ");
            if (!all.isEmpty() && all.equals(read(process, "environ"))) {
                return List.of(all.split("\0", -1));
            }
            boolean isOver = !Files.exists(process.resolve("exe")); // Or one of the kernel's own.
            if (isOver || (all.isEmpty() && !read(process, "cmdline").isEmpty() && ++none == LOOKS)) {
                return List.of();
            }
            LockSupport.parkNanos(LOOK.toNanos());
        }
        return List.of();
    }

    private static String read(Path process, String file) {
        try {
            return Files.readString(process.resolve(file), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            return "";
        }
    }
}
