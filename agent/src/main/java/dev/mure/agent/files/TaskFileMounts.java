package dev.mure.agent.files;

import com.google.protobuf.ByteString;
import dev.mure.node.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages one in-memory directory per task with its secrets and configs. A directory is written before each start,
 * because the host may have rebooted, and is never modified while it exists. Thread-safe.
 */
public final class TaskFileMounts implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(TaskFileMounts.class);

    private static final Pattern TASK_ID = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_-]{0,99}");
    private static final FileAttribute<Set<PosixFilePermission>> OWNER_ONLY =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
    private static final int DIRECTORY_MODE = 0755;

    private final Path root;
    private final boolean ownsMount;
    /**
     * Tasks whose directory this process wrote. They are never swept, because their container may still be being
     * created.
     */
    private final Set<String> writtenTaskIds = ConcurrentHashMap.newKeySet();

    /**
     * The desired content, owner and mode of a file.
     *
     * @param uid empty for the agent's own user and group
     */
    public record Entry(ByteString content, Optional<Integer> uid, Optional<Integer> gid, int mode) {

        /** Omits the content. */
        @Override
        public String toString() {
            return content.size() + " bytes";
        }
    }

    private TaskFileMounts(Path root, boolean ownsMount) {
        this.root = root;
        this.ownsMount = ownsMount;
    }

    /**
     * Stores the directories in a dedicated tmpfs that is mounted on demand; empty if this process may not mount
     * filesystems.
     */
    public static Optional<TaskFileMounts> mountedAt(Path root) {
        return Tmpfs.canMount() ? Optional.of(new TaskFileMounts(root, true)) : Optional.empty();
    }

    /** Stores the directories under a root that is already in memory; the root is created on demand. */
    public static TaskFileMounts in(Path root) {
        return new TaskFileMounts(root, false);
    }

    /** Returns the parent of all task directories. */
    public Path root() {
        return root;
    }

    /** Returns the directory of a task, whether or not it exists. */
    public Path directoryOf(String taskId) {
        if (!TASK_ID.matcher(taskId).matches()) {
            throw new IllegalArgumentException("taskId: " + taskId);
        }
        return root.resolve(taskId);
    }

    /**
     * Writes a task's directory atomically. An existing directory is left unchanged.
     *
     * @param files by path relative to the directory
     */
    public void write(String taskId, Map<String, Entry> files) throws IOException {
        Path directory = directoryOf(taskId);
        writtenTaskIds.add(taskId);
        ensureRoot();
        if (Files.isDirectory(directory)) {
            return;
        }
        Path staging = root.resolve("." + taskId);
        Directories.deleteTree(staging);
        createDirectory(staging);
        for (Map.Entry<String, Entry> file : files.entrySet()) {
            Path path = Path.of(file.getKey());
            for (int depth = 1; depth < path.getNameCount(); depth++) {
                createDirectory(staging.resolve(path.subpath(0, depth)));
            }
            write(staging.resolve(path), file.getValue());
        }
        Files.move(staging, directory, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Sets the permissions last, because some modes would prevent the write. */
    private static void write(Path path, Entry file) throws IOException {
        Files.write(path, file.content().toByteArray());
        if (file.uid().isPresent()) {
            Files.setAttribute(path, "unix:uid", file.uid().get());
        }
        if (file.gid().isPresent()) {
            Files.setAttribute(path, "unix:gid", file.gid().get());
        }
        Files.setAttribute(path, "unix:mode", file.mode());
    }

    /**
     * Creates a directory that any container user may enter. The root directory's permissions keep other users of the
     * host out.
     */
    private static void createDirectory(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            Files.createDirectory(directory);
            Files.setAttribute(directory, "unix:mode", DIRECTORY_MODE);
        }
    }

    private synchronized void ensureRoot() throws IOException {
        if (ownsMount) {
            Files.createDirectories(root);
            if (!Tmpfs.isMounted(root)) {
                Tmpfs.mount(root);
            }
            return;
        }
        try {
            Files.createDirectory(root, OWNER_ONLY);
        } catch (FileAlreadyExistsException e) {
            // Any user may create directories in the parent.
            if (!isRootPrivate()) {
                throw new IOException(root + " belongs to another user: remove it", e);
            }
        }
    }

    private boolean isRootPrivate() throws IOException {
        return Files.isDirectory(root, LinkOption.NOFOLLOW_LINKS)
                && Files.getAttribute(root, "unix:uid", LinkOption.NOFOLLOW_LINKS)
                        .equals(Files.getAttribute(Path.of("/proc/self"), "unix:uid"))
                && PosixFilePermissions.toString(Files.getPosixFilePermissions(root)).equals("rwx------");
    }

    /** Removes a task's directory. Idempotent. */
    public void delete(String taskId) throws IOException {
        Directories.deleteTree(directoryOf(taskId));
        writtenTaskIds.remove(taskId);
    }

    /** Removes the directories of tasks that no longer have a container, as after a crash. */
    public void sweep(Collection<String> liveTaskIds) throws IOException {
        if (!Files.isDirectory(root)) {
            return;
        }
        try (DirectoryStream<Path> directories = Files.newDirectoryStream(root)) {
            for (Path directory : directories) {
                String taskId = directory.getFileName().toString().replaceFirst("^\\.", "");
                if (!liveTaskIds.contains(taskId) && !writtenTaskIds.contains(taskId)) {
                    Directories.deleteTree(directory);
                }
            }
        }
    }

    /** Unmounts and removes the root directory if no container needs it. */
    @Override
    public synchronized void close() {
        try {
            if (Files.isDirectory(root) && Directories.list(root).isEmpty()) {
                if (ownsMount && Tmpfs.isMounted(root)) {
                    Tmpfs.unmount(root);
                }
                Files.delete(root);
            }
        } catch (IOException | UncheckedIOException e) {
            log.debug("{} stays", root, e);
        }
    }

    /** Mounts a dedicated tmpfs that only root may access. */
    private static final class Tmpfs {

        private static final int CAP_SYS_ADMIN = 21;
        private static final String OPTIONS = "mode=0700,nosuid,nodev,noexec";

        private Tmpfs() {}

        /** True if this process has the capability to mount filesystems. */
        static boolean canMount() {
            try {
                return Files.readAllLines(Path.of("/proc/self/status")).stream()
                        .filter(line -> line.startsWith("CapEff:"))
                        .anyMatch(line -> (Long.parseUnsignedLong(line.substring(7).strip(), 16) >> CAP_SYS_ADMIN
                                & 1) == 1);
            } catch (IOException e) {
                return false;
            }
        }

        static boolean isMounted(Path directory) throws IOException {
            return Files.readAllLines(Path.of("/proc/self/mountinfo")).stream()
                    .anyMatch(line -> line.split(" ", 6)[4].equals(directory.toString()));
        }

        static void mount(Path directory) throws IOException {
            String options = SelinuxLabel.isNeeded() ? OPTIONS + ",context=" + SelinuxLabel.LABEL : OPTIONS;
            // Kernels before 6.4 do not support noswap, and may swap the content to disk.
            String noswapError =
                    ExternalCommand.run("mount", "-t", "tmpfs", "-o", options + ",noswap", "mure-files",
                            directory.toString());
            if (!noswapError.isEmpty()) {
                String fallbackError =
                        ExternalCommand.run("mount", "-t", "tmpfs", "-o", options, "mure-files", directory.toString());
                if (!fallbackError.isEmpty()) {
                    throw new IOException("can't mount an in-memory filesystem at " + directory + ": " + fallbackError);
                }
            }
        }

        static void unmount(Path directory) throws IOException {
            String error = ExternalCommand.run("umount", directory.toString());
            if (!error.isEmpty()) {
                throw new IOException("can't unmount " + directory + ": " + error);
            }
        }
    }
}
