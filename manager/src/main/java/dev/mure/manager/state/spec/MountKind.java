package dev.mure.manager.state.spec;

import dev.mure.v1.Mount;
import dev.mure.v1.PathCopy;
import java.util.function.Function;

/** Classifies a mount by the data behind it. The table in {@code docs/volumes.md} shows the consequences. */
public enum MountKind {
    /** A tmpfs, an anonymous volume or a read-only bind mount. */
    NO_DATA,
    /** A writable socket, device or other path that belongs to the host itself. */
    HOST_PATH,
    /** A named volume that the task only reads. */
    READ_ONLY_VOLUME,
    /** A writable named volume. */
    VOLUME,
    /** A writable directory on one node, or a path that is not known to be anything else. */
    DIRECTORY,
    /** A writable single file on one node: often a configuration that lacks {@code :ro}, sometimes a database. */
    FILE,
    /** A writable directory on a network file system. */
    SHARED_DIRECTORY,
    /** A writable single file on a network file system. */
    SHARED_FILE;

    /** Classifies a mount by its spec alone. */
    public static MountKind of(Mount mount) {
        return of(mount, _ -> DIRECTORY);
    }

    /**
     * Classifies a mount.
     *
     * @param surveyed returns the kind of a writable bind source
     */
    public static MountKind of(Mount mount, Function<String, MountKind> surveyed) {
        if (mount.getType() == Mount.Type.VOLUME && !mount.getSource().isEmpty()) {
            return mount.getReadOnly() ? READ_ONLY_VOLUME : VOLUME;
        }
        if (mount.getType() != Mount.Type.BIND || mount.getReadOnly()) {
            return NO_DATA;
        }
        String path = BindSources.normalize(mount.getSource());
        return BindSources.belongsToHost(path) ? HOST_PATH : surveyed.apply(path);
    }

    /** Classifies a writable bind source by a node's report. */
    public static MountKind of(PathCopy copy) {
        if (copy.getKind() == PathCopy.Kind.SPECIAL) {
            return HOST_PATH;
        }
        if (copy.getShared()) {
            return copy.getFile() ? SHARED_FILE : SHARED_DIRECTORY;
        }
        return copy.getFile() ? FILE : DIRECTORY;
    }

    /** True if tasks overlap only on request. Wider than {@link #isWritten}, because a needless fence only costs time. */
    public boolean isPersistent() {
        return this != NO_DATA;
    }

    /** True if the task may write data that its successor reads. */
    public boolean isWritten() {
        return isPersistent() && this != HOST_PATH && this != READ_ONLY_VOLUME;
    }

    public boolean isFile() {
        return this == FILE || this == SHARED_FILE;
    }

    /** True for a bind mount that keeps a task on its node. Volumes have records of their own for that. */
    public boolean tiesToNode(int replicas) {
        return this == DIRECTORY || (this == FILE && replicas <= 1);
    }
}
