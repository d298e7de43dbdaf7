package dev.mure.lab;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mure.lab.internal.Internal;
import dev.mure.lab.internal.TestDirectory;
import java.io.IOException;
import java.io.InputStream;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * The temporary directory of a cluster. The directory and all processes, tasks and disks that belong to it are removed
 * when it is closed or when this JVM exits, even by SIGKILL: a separate cleanup shell waits for either event.
 * Thread-safe.
 */
@Internal
public final class ClusterDirectory implements AutoCloseable {

    /** Not {@code java.io.tmpdir}, because build tools set that to paths that are too long for Unix sockets. */
    public static final Path PARENT = Path.of("/tmp");

    private static final long SWEEP_TIMEOUT_SECONDS = 60;

    private final Path path;
    private final Process sweeper;
    private boolean closed;

    private ClusterDirectory(Path path) throws IOException {
        this.path = path.toRealPath();
        try (InputStream script = Objects.requireNonNull(ClusterDirectory.class.getResourceAsStream("sweep.sh"))) {
            // Use a new session, so that signals to a terminal's or a build's processes do not reach the shell.
            ProcessBuilder builder =
                    new ProcessBuilder("setsid", "sh", "-c", "eval \"$SWEEP\"", "mure-sweep", this.path.toString());
            builder.environment().put("SWEEP", new String(script.readAllBytes(), UTF_8));
            sweeper = builder.redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
        }
    }

    /** Creates a directory whose name starts with the prefix. */
    public static ClusterDirectory create(String prefix) {
        if (!Files.exists(Path.of("/proc/self/environ"))) {
            throw new LabFailure("managers and agents need Linux: run this in a virtual machine or a container");
        }
        try {
            return new ClusterDirectory(Files.createTempDirectory(PARENT, prefix));
        } catch (IOException e) {
            throw new LabFailure("cannot create a cluster directory in " + PARENT + ": " + e.getMessage(), e);
        }
    }

    /** Removes an abandoned directory, whose cleanup shell was also killed or whose host was rebooted. */
    public static void sweep(Path abandoned) throws IOException {
        try {
            new ClusterDirectory(abandoned).close();
        } catch (NoSuchFileException e) {
            // Its cleanup shell has removed it after all.
        }
    }

    public Path path() {
        return path;
    }

    /** Returns a subdirectory, creating it if necessary. */
    public synchronized Path subdirectory(String name) {
        requireOpen();
        return new TestDirectory(path).subdirectory(name);
    }

    /**
     * Starts a process that is killed when the directory is closed, as is every process that inherits its environment.
     */
    synchronized Process start(ProcessBuilder builder) throws IOException {
        requireOpen();
        builder.environment().put("MURE_LAB_FOLDER", path + "/");
        return builder.start();
    }

    private void requireOpen() {
        if (closed) {
            throw new LabFailure("the cluster in " + path + " was stopped");
        }
    }

    public synchronized boolean isClosed() {
        return closed;
    }

    /** An alternative to {@link #close} that kills all processes but keeps the files for inspection. */
    public void leaveFiles() {
        runSweeper("directory");
    }

    @Override
    public void close() {
        runSweeper("");
    }

    private synchronized void runSweeper(String keepOption) {
        if (closed) {
            return;
        }
        closed = true;
        try {
            try (Writer stdin = sweeper.outputWriter(UTF_8)) {
                stdin.write(keepOption + "\n");
            }
            if (!sweeper.waitFor(SWEEP_TIMEOUT_SECONDS, TimeUnit.SECONDS) || sweeper.exitValue() != 0) {
                throw new LabFailure("cannot remove " + path);
            }
        } catch (IOException e) {
            throw new LabFailure("cannot remove " + path + ": " + e.getMessage(), e);
        } catch (InterruptedException e) {
            // The shell finishes the cleanup on its own.
            Thread.currentThread().interrupt();
        }
    }
}
