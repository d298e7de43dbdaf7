package dev.mure.node;

import java.io.IOException;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * The data directory that defines a node. The first process to start, manager or agent, writes the node id; processes
 * that use the same directory are the same node.
 *
 * <p>Layout: {@code node} (one line, {@code id=…}), {@code manager.lock} and {@code agent.lock} (held while the
 * respective process runs). Everything else belongs to the manager or the agent.
 */
public final class DataDirectory {

    /** Name of the file that exists once a manager belongs to a cluster. */
    public static final String MANAGER_IDENTITY = "raft-identity";

    /** Name of the file with the name and addresses from a manager's last start. */
    public static final String LAST_START = "last-start";

    /** Name of the socket on which a running agent serves local commands. */
    public static final String AGENT_SOCKET = "agent.sock";

    private static final String ID_PREFIX = "id=";

    private final Path path;

    private DataDirectory(Path path) {
        this.path = path;
    }

    /** Opens the directory, creating it with owner-only permissions if it does not exist. */
    public static DataDirectory open(Path path) throws IOException {
        if (!Files.isDirectory(path)) {
            createPrivateDirectory(path);
        }
        return new DataDirectory(path.toAbsolutePath().normalize());
    }

    /**
     * Returns the default data directory: {@code MURE_DATA_DIR} if set, otherwise {@code /var/lib/mure} for root,
     * otherwise {@code mure} in the user's data directory according to the XDG Base Directory Specification.
     */
    public static Path defaultPath(Map<String, String> environment, String user, Path home) {
        Optional<Path> configured =
                Optional.ofNullable(environment.get("MURE_DATA_DIR")).filter(dir -> !dir.isEmpty()).map(Path::of);
        if (configured.isPresent()) {
            return configured.get();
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

    /** Returns the default data directory for the user who runs this process. */
    public static Path defaultPath() {
        return defaultPath(System.getenv(), System.getProperty("user.name", ""),
                Path.of(System.getProperty("user.home", "/")));
    }

    public Path path() {
        return path;
    }

    /** Returns a subdirectory, creating it with owner-only permissions if it does not exist. */
    public Path privateDirectory(String name) throws IOException {
        Path directory = path.resolve(name);
        if (!Files.isDirectory(directory)) {
            createPrivateDirectory(directory);
            DirectoryOwner.inherit(directory);
        }
        return directory;
    }

    private static void createPrivateDirectory(Path directory) throws IOException {
        Files.createDirectories(directory,
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }

    /**
     * Transfers the files that root wrote here to the directory's owner, because root may run manager commands on a
     * system service's directory. The agent's subdirectory stays owned by root, because root executes its content.
     */
    public void restoreOwnership() throws IOException {
        DirectoryOwner.inheritRecursively(path, path.resolve("agent"));
    }

    /** Returns the path of a file or subdirectory. */
    public Path resolve(String name) {
        return path.resolve(name);
    }

    /**
     * Returns the node id, generating and storing it on first use.
     *
     * @throws IOException if the directory is not writable, or the file contains no valid id
     */
    public String nodeId(RandomGenerator random) throws IOException {
        Path file = path.resolve("node");
        if (!Files.exists(file)) {
            DurableFiles.createIfAbsent(file, ID_PREFIX + RandomId.next(random) + "\n");
        }
        String content = Files.readString(file).strip();
        String id = content.startsWith(ID_PREFIX) ? content.substring(ID_PREFIX.length()) : "";
        if (!RandomId.isId(id)) {
            throw new IOException(file + " does not contain a node id (expected id= and " + RandomId.LENGTH
                    + " characters): restore it, or use another data directory");
        }
        return id;
    }

    /** Deletes the node id, so that the next call of {@link #nodeId} generates a new one. */
    public void deleteNodeId() throws IOException {
        Files.deleteIfExists(path.resolve("node"));
    }

    /**
     * Locks a component's part of the directory until the process exits or the lock is closed, even if the caller keeps
     * no reference to the lock.
     *
     * @param component for example {@code manager}
     * @return empty if this or another process holds the lock
     */
    public Optional<FileLock> lock(String component) throws IOException {
        Path file = path.resolve(component + ".lock");
        Optional<FileLock> lock = FileLocks.tryAcquire(file);
        if (lock.isPresent()) {
            try {
                DirectoryOwner.inherit(file);
            } catch (IOException e) {
                lock.get().channel().close();
                throw e;
            }
        }
        return lock;
    }

    /** True if a process holds the component's lock, as far as the kernel lists it. */
    public static boolean isLocked(Path directory, String component) {
        try {
            return isLocked(directory, component, Path.of("/proc/locks"));
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * True if the kernel lists a lock for the component. Probing with {@link #lock} instead could make a starting
     * process fail to acquire the lock.
     *
     * @param locks {@code /proc/locks}
     */
    static boolean isLocked(Path directory, String component, Path locks) throws IOException {
        Path file = directory.resolve(component + ".lock");
        return Files.exists(file) && Files.exists(locks) && FileLocks.isListed(Files.readString(locks),
                (long) Files.getAttribute(file, "unix:dev"), (long) Files.getAttribute(file, "unix:ino"));
    }
}
