package dev.mure.agent.session;

import dev.mure.agent.runtime.PathCalls;
import dev.mure.features.ProtoTime;
import dev.mure.v1.PathCopy;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Reports what the host has at the source of a bind mount. It reads only metadata. */
final class PathInspector {

    private static final int MAX_ENTRIES = 10_000;
    /** Entries that a fresh checkout or file system has in a directory without data. */
    private static final Set<String> PLACEHOLDERS = Set.of(".gitkeep", ".gitignore", ".keep", "lost+found");
    private static final Set<String> NETWORK_FILE_SYSTEMS =
            Set.of("nfs", "nfs4", "cifs", "smb3", "ceph", "fuse.ceph-fuse",
                    "fuse.glusterfs", "fuse.sshfs", "lustre", "beegfs", "gpfs", "ocfs2", "gfs2");

    private PathInspector() {}

    /** Returns the copies of the paths that do not hang. Spends about half of the timeout at most on large directories. */
    static Map<String, PathCopy> inspect(List<String> paths, Duration timeout) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + timeout.toNanos() / 2;
        return PathCalls.runAll(paths, timeout.dividedBy(4).multipliedBy(3), path -> inspect(path, deadlineNanos));
    }

    static PathCopy inspect(String name, long deadlineNanos) {
        PathCopy.Builder copy = PathCopy.newBuilder().setPath(name);
        try {
            Path path = Path.of(name);
            BasicFileAttributes attributes = Files.readAttributes(path, BasicFileAttributes.class);
            copy.setKind(attributes.isOther() ? PathCopy.Kind.SPECIAL : PathCopy.Kind.EMPTY)
                    .setFile(attributes.isRegularFile());
            if (attributes.isDirectory()) {
                // The root is no service's data, and leads to every other file system.
                boolean complete = path.getNameCount() > 0 && scan(path, copy, deadlineNanos);
                if (!complete && copy.getKind() == PathCopy.Kind.EMPTY) {
                    copy.clearKind();
                }
            } else if (attributes.isRegularFile() && attributes.size() > 0) {
                addFile(copy, attributes);
            }
            // Read last, because the calls above trigger an automount.
            String mounts = new String(Files.readAllBytes(Path.of("/proc/self/mounts")), StandardCharsets.UTF_8);
            return copy.setShared(isShared(path.toRealPath(), mounts)).build();
        } catch (NoSuchFileException e) {
            return copy.setKind(PathCopy.Kind.MISSING).build();
        } catch (IOException | InvalidPathException e) {
            return copy.build(); // The engine may have more permissions, or a locale that can encode the path.
        }
    }

    /** Takes the last entry of the nearest mount point. The JDK takes the first, which for an automount is autofs. */
    static boolean isShared(Path realPath, String mountTable) {
        Map<String, String> types = new HashMap<>();
        for (String line : mountTable.lines().toList()) {
            String[] fields = line.split(" ", -1);
            if (fields.length > 2) {
                types.put(fields[1].translateEscapes(), fields[2]);
            }
        }
        Path mountPoint = realPath;
        while (mountPoint != null && !types.containsKey(mountPoint.toString())) {
            mountPoint = mountPoint.getParent();
        }
        return mountPoint != null && NETWORK_FILE_SYSTEMS.contains(types.get(mountPoint.toString()));
    }

    /** Visits a tree breadth first, without following links. Returns false if it may have missed a file. */
    private static boolean scan(Path root, PathCopy.Builder copy, long deadlineNanos) {
        Deque<Path> directories = new ArrayDeque<>(List.of(root));
        boolean complete = true;
        int visited = 0;
        while (!directories.isEmpty()) {
            try (DirectoryStream<Path> entries = Files.newDirectoryStream(directories.remove(),
                    entry -> !PLACEHOLDERS.contains(String.valueOf(entry.getFileName())))) {
                for (Path entry : entries) {
                    BasicFileAttributes attributes =
                            Files.readAttributes(entry, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
                    if (attributes.isDirectory()) {
                        directories.add(entry);
                    } else if (!attributes.isOther()) {
                        addFile(copy, attributes);
                    }
                    if (++visited == MAX_ENTRIES || System.nanoTime() - deadlineNanos > 0) {
                        return false;
                    }
                }
            } catch (IOException | DirectoryIteratorException e) {
                complete = false;
            }
        }
        return complete;
    }

    /** Clamps the time, because a file may carry any date. */
    private static void addFile(PathCopy.Builder copy, BasicFileAttributes file) {
        long millis = Math.min(file.lastModifiedTime().toMillis(), System.currentTimeMillis());
        copy.setKind(PathCopy.Kind.CONTENT);
        if (millis > ProtoTime.toInstant(copy.getChangedAt()).toEpochMilli()) {
            copy.setChangedAt(ProtoTime.toTimestamp(Instant.ofEpochMilli(millis)));
        }
    }
}
