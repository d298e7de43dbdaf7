package dev.mure.lab;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * The temporary directory of a cluster. It goes with all processes, tasks and disks that belong to it, when it is closed or when this JVM
 * ends, also by SIGKILL: a shell beside the JVM waits for that. Safe for use by several threads.
 */
public final class ClusterFolder implements AutoCloseable {

    /** Not {@code java.io.tmpdir}, which build tools set to paths that are too long for sockets. */
    public static final Path PARENT = Path.of("/tmp");

    private static final long SWEEP_SECONDS = 60;

    private final Path path;
    private final Process sweeper;
    private boolean closed;

    private ClusterFolder(Path path) throws IOException {
        this.path = path.toRealPath();
        try (InputStream script = Objects.requireNonNull(ClusterFolder.class.getResourceAsStream("sweep.sh"))) {
            // In a session of its own, where what ends a terminal's or a build's processes does not reach it.
            ProcessBuilder builder =
                    new ProcessBuilder("setsid", "sh", "-c", "eval \"$SWEEP\"", "mure-sweep", this.path.toString());
            builder.environment().put("SWEEP", new String(script.readAllBytes(), UTF_8));
            sweeper = builder.redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
        }
    }

    /** Makes a new one whose name begins so. */
    public static ClusterFolder create(String prefix) {
        if (!Files.exists(Path.of("/proc/self/environ"))) {
            throw new LabFailure("managers and agents need Linux: run this in a virtual machine or a container");
        }
        try {
            return new ClusterFolder(Files.createTempDirectory(PARENT, prefix));
        } catch (IOException e) {
            throw new LabFailure("cannot make a cluster's directory in " + PARENT + ": " + e.getMessage(), e);
        }
    }

    /** Removes one whose shell was killed too, or whose machine was started anew. */
    public static void sweep(Path abandoned) throws IOException {
        try {
            new ClusterFolder(abandoned).close();
        } catch (NoSuchFileException e) {
            // Its shell was at work after all.
        }
    }

    public Path path() {
        return path;
    }

    /** A directory in it, made if need be. */
    public synchronized Path folder(String name) {
        requireOpen();
        return new TestFolder(path).folder(name);
    }

    /** Starts a process that ends with the directory, as does all that inherits its variables. */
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

    /** Instead of closing it: all processes end, and the files stay for a reader. */
    public void leaveFiles() {
        end("directory");
    }

    @Override
    public void close() {
        end("");
    }

    private synchronized void end(String kept) {
        if (closed) {
            return;
        }
        closed = true;
        try {
            try (Writer order = sweeper.outputWriter(UTF_8)) {
                order.write(kept + "\n");
            }
            if (!sweeper.waitFor(SWEEP_SECONDS, TimeUnit.SECONDS) || sweeper.exitValue() != 0) {
                throw new LabFailure("cannot remove " + path);
            }
        } catch (IOException e) {
            throw new LabFailure("cannot remove " + path + ": " + e.getMessage(), e);
        } catch (InterruptedException e) {
            // The shell goes on without us.
            Thread.currentThread().interrupt();
        }
    }
}
