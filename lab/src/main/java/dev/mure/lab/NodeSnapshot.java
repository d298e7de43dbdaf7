package dev.mure.lab;

import dev.mure.lab.internal.TestDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * A copy of a node's data directory at one instant, like the snapshot of a virtual machine's disk. Can be restored and
 * cloned any number of times, and is removed with its cluster. See {@link LocalCluster#snapshot}.
 */
public final class NodeSnapshot {

    private static final Duration SIGNAL_TIMEOUT = Duration.ofSeconds(20);

    private final String node;
    private final Path files;

    private NodeSnapshot(String node, Path files) {
        this.node = node;
        this.files = files;
    }

    /** Copies the data directory to {@code files}. The node's processes are paused meanwhile. */
    static NodeSnapshot take(String node, List<MureProcess> processes, Path dataDir, Path files) {
        List<MureProcess> running = processes.stream()
                .filter(process -> process.isAlive() && !SystemProcess.isStopped(process.pid())).toList();
        try {
            for (MureProcess process : running) {
                process.pause();
                Polling.until(node + " to pause", SIGNAL_TIMEOUT,
                        () -> !process.isAlive() || SystemProcess.isStopped(process.pid()));
            }
            copy(dataDir, files);
        } finally {
            running.forEach(MureProcess::resume);
        }
        return new NodeSnapshot(node, files);
    }

    /** Returns the name of the node. */
    public String node() {
        return node;
    }

    /** Kills the tasks that run from a data directory, whose node must be dead, and replaces its content. */
    void writeTo(Path dataDir) {
        killTasks(dataDir);
        TestDirectory.empty(dataDir);
        copy(files, dataDir);
        sync(dataDir);
    }

    /** A restored disk is durable, so a later disk fault must not erase the copied files. */
    private static void sync(Path directory) {
        try (Stream<Path> tree = Files.walk(directory)) {
            for (Path path : tree.filter(entry -> !Files.isSymbolicLink(entry)).toList()) {
                try (FileChannel channel = FileChannel.open(path)) {
                    channel.force(true);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Kills the tasks that run from a data directory, as switching off their machine would. */
    static void killTasks(Path dataDir) {
        Polling.until("the tasks of " + dataDir + " to exit", SIGNAL_TIMEOUT, () -> {
            List<SystemProcess> tasks = SystemProcess.all().stream()
                    .filter(process -> process.variable("MURE_TASK_DIR").startsWith(dataDir + "/")).toList();
            tasks.forEach(task -> ProcessHandle.of(task.pid()).ifPresent(ProcessHandle::destroyForcibly));
            return tasks.isEmpty();
        });
    }

    /** Copies a directory's content, except for sockets. */
    private static void copy(Path from, Path to) {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(from)) {
            for (Path entry : entries) {
                copyEntry(entry, to.resolve(entry.getFileName()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void copyEntry(Path from, Path to) throws IOException {
        try {
            BasicFileAttributes file = Files.readAttributes(from, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
            if (isTaskProcessRecord(from)) {
                // All machines of a lab share one kernel. With another boot id, the agent does not adopt the process.
                Files.writeString(to, Files.readString(from).replaceFirst("\\S+\n", "earlier-boot\n"));
            } else if (!file.isOther()) {
                Files.copy(from, to, StandardCopyOption.COPY_ATTRIBUTES, LinkOption.NOFOLLOW_LINKS);
            }
            if (file.isDirectory()) {
                copy(from, to);
            }
        } catch (NoSuchFileException e) {
            // Tasks are not paused, and may delete their files.
        }
    }

    /** True for the files in which the process runtime records a pid, a start time and a boot id. */
    private static boolean isTaskProcessRecord(Path file) {
        return (file.endsWith("identity") || file.endsWith("command"))
                && Files.exists(file.resolveSibling("plan.json"));
    }
}
