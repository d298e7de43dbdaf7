package dev.mure.node;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * The data directory that makes a node: whoever comes first, manager or agent, writes the node's id; processes that name the same directory
 * are the same node.
 *
 * <p>Layout: {@code node} (one line, {@code id=…}), {@code manager.lock} and {@code agent.lock} (held while such a process runs), the
 * rest belongs to manager and agent.
 */
public final class DataDirectory {

    /** File of a manager that belongs to a cluster. */
    public static final String MANAGER_IDENTITY = "raft-identity";

    private static final String ID_PREFIX = "id=";

    private final Path path;

    private DataDirectory(Path path) {
        this.path = path;
    }

    /** Opens the directory, making it (for its owner only) if it is not there. */
    public static DataDirectory open(Path path) throws IOException {
        if (!Files.isDirectory(path)) {
            makePrivate(path);
        }
        return new DataDirectory(path.toAbsolutePath().normalize());
    }

    /**
     * Where a node lives when nobody says otherwise: {@code MURE_DATA_DIR}, else {@code /var/lib/mure} for root, else
     * {@code mure} in the user's data directory of the XDG base directory specification.
     */
    public static Path defaultPath(Map<String, String> environment, String user, Path home) {
        Optional<Path> named =
                Optional.ofNullable(environment.get("MURE_DATA_DIR")).filter(dir -> !dir.isEmpty()).map(Path::of);
        if (named.isPresent()) {
            return named.get();
        }
        if (user.equals("root")) {
            return Path.of("/var/lib/mure");
        }
        return Optional.ofNullable(environment.get("XDG_DATA_HOME"))
                .filter(dir -> !dir.isEmpty())
                .map(Path::of)
                .orElse(home.resolve(".local/share"))
                .resolve("mure");
    }

    /** The default path of the user that runs this process. */
    public static Path defaultPath() {
        return defaultPath(System.getenv(), System.getProperty("user.name", ""),
                Path.of(System.getProperty("user.home", "/")));
    }

    public Path path() {
        return path;
    }

    /** A directory in it for its owner only, made if it is not there. */
    public Path privateDirectory(String name) throws IOException {
        Path directory = path.resolve(name);
        if (!Files.isDirectory(directory)) {
            makePrivate(directory);
            DirectoryOwner.take(directory);
        }
        return directory;
    }

    private static void makePrivate(Path directory) throws IOException {
        Files.createDirectories(directory,
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }

    /**
     * Leaves to the directory's owner what was written here by root, who may run a manager's commands on the directory of a service. The agent's part
     * stays root's, since root runs what is in there.
     */
    public void leaveToOwner() throws IOException {
        DirectoryOwner.takeAll(path, path.resolve("agent"));
    }

    /** A file or directory in it. */
    public Path resolve(String name) {
        return path.resolve(name);
    }

    /**
     * The node's id, made up at the first call ever.
     *
     * @throws IOException if the directory can't be written, or the file holds no id
     */
    public String nodeId(RandomGenerator source) throws IOException {
        Path file = path.resolve("node");
        if (!Files.exists(file)) {
            DurableFile.createIfAbsent(file, ID_PREFIX + RandomId.next(source) + "\n");
        }
        String content = Files.readString(file).strip();
        String id = content.startsWith(ID_PREFIX) ? content.substring(ID_PREFIX.length()) : "";
        if (!RandomId.isId(id)) {
            throw new IOException(file + " holds no node id (expected id= and " + RandomId.LENGTH
                    + " characters): restore it, or use another data directory");
        }
        return id;
    }

    /** The node is no more; the next call of {@link #nodeId} makes up another one. */
    public void forgetNodeId() throws IOException {
        Files.deleteIfExists(path.resolve("node"));
    }

    /**
     * Claims a part in the directory until the process ends or the lock is closed.
     *
     * @param part {@code manager}, say
     * @return empty if another process holds it
     */
    public Optional<FileLock> lock(String part) throws IOException {
        FileChannel channel =
                FileChannel.open(path.resolve(part + ".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        DirectoryOwner.take(path.resolve(part + ".lock"));
        Optional<FileLock> lock = tryLock(channel);
        if (lock.isEmpty()) {
            channel.close();
        }
        return lock;
    }

    /**
     * Whether a process has claimed a part, as the kernel lists it. To try {@link #lock} would be in the way of one that is about to.
     *
     * @param locks {@code /proc/locks}
     */
    static boolean isClaimed(Path directory, String part, Path locks) throws IOException {
        Path file = directory.resolve(part + ".lock");
        if (!Files.exists(file) || !Files.exists(locks)) {
            return false;
        }
        String inode = ":" + Files.getAttribute(file, "unix:ino") + " ";
        return Files.readString(locks).lines().anyMatch(lock -> lock.contains(inode));
    }

    private static Optional<FileLock> tryLock(FileChannel channel) throws IOException {
        try {
            return Optional.ofNullable(channel.tryLock());
        } catch (OverlappingFileLockException e) {
            return Optional.empty();
        }
    }
}
