package dev.mure.node;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Acquires exclusive file locks that last until they are closed or the process exits.
 *
 * <p>The kernel releases a process's lock as soon as the process closes any descriptor of the file, and the garbage
 * collector closes unreachable channels. This class therefore keeps every lock reachable, and never has two channels
 * open for one file.
 */
public final class FileLocks {

    /** The locks of this process, by file key. */
    private static final Map<Object, FileLock> LOCKS = new HashMap<>();

    private FileLocks() {}

    /** Locks the file, creating it if necessary; empty if this or another process holds the lock. */
    public static synchronized Optional<FileLock> tryAcquire(Path file) throws IOException {
        closeReleased();
        if (Files.exists(file) && LOCKS.containsKey(fileKey(file))) {
            return Optional.empty();
        }
        FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        Optional<FileLock> lock = Optional.empty();
        try {
            Object key = fileKey(file);
            lock = Optional.ofNullable(channel.tryLock());
            lock.ifPresent(acquired -> LOCKS.put(key, acquired));
            return lock;
        } finally {
            if (lock.isEmpty()) {
                channel.close();
            }
        }
    }

    /** Closes the channels of released locks, because closing a lock leaves its channel open. */
    private static void closeReleased() throws IOException {
        for (Map.Entry<Object, FileLock> entry : Map.copyOf(LOCKS).entrySet()) {
            if (!entry.getValue().isValid()) {
                LOCKS.remove(entry.getKey());
                entry.getValue().channel().close();
            }
        }
    }

    private static Object fileKey(Path file) throws IOException {
        Object key = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
        return key == null ? file.toRealPath() : key;
    }

    /**
     * True if the content of {@code /proc/locks} lists a file. For anonymous devices (major number 0) the minor number
     * is ignored, because Btrfs and OverlayFS report a different one there than in {@code stat}.
     *
     * @param device the file's {@code st_dev}
     */
    static boolean isListed(String locks, long device, long inode) {
        long major = (device >> 8) & 0xfff;
        long minor = (device & 0xff) | ((device >> 12) & 0xfff00);
        String devicePattern = major == 0 ? "00:[0-9a-f]+" : String.format(Locale.ROOT, "%02x:%02x", major, minor);
        return Pattern.compile(" " + devicePattern + ":" + Long.toUnsignedString(inode) + " ").matcher(locks).find();
    }
}
