package dev.mure.agent.runtime;

import dev.mure.node.Deadline;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** Reads the environment with which a process was started, by which the agent identifies its owner. */
public final class ProcessEnvironment {

    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(1);
    /** Number of empty reads after which a process is taken to have no environment at all. */
    private static final int MAX_EMPTY_READS = 10;

    private ProcessEnvironment() {}

    /**
     * Returns the variables, each as {@code KEY=value}; empty if the process is gone or belongs to another user.
     *
     * @param process the process's directory, such as {@code /proc/7}
     */
    public static List<String> of(Path process) {
        Deadline deadline = Deadline.after(TIMEOUT);
        int emptyReads = 0;
        // During an exec the environment is briefly empty, and a read just before it is truncated.
        while (!deadline.isExpired()) {
            String environ = read(process, "environ");
            if (!environ.isEmpty() && environ.equals(read(process, "environ"))) {
                return List.of(environ.split("\0", -1));
            }
            boolean exited = !Files.exists(process.resolve("exe")); // Also true for a kernel thread.
            if (exited
                    || (environ.isEmpty() && !read(process, "cmdline").isEmpty() && ++emptyReads == MAX_EMPTY_READS)) {
                return List.of();
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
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
