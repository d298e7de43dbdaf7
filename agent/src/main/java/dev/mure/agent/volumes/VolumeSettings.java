package dev.mure.agent.volumes;

import dev.mure.agent.runtime.FreeSpace;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.ToLongFunction;

/**
 * The timeouts of volume orders, and their view of the host.
 *
 * @param admissionTimeout the time for which a reader retries a source that refuses it, and may not have its order yet
 * @param peerTimeout the silence after which the other end of a stream counts as dead
 * @param sessionTimeout the time for which a node keeps serving after its session has ended
 * @param beforeTimeout the limit of a backup's {@code before} command
 * @param repositoryTimeout the time within which a repository must respond to the first request
 * @param verifyTimeout the limit for reading all data of a repository, during which its volume has no backups
 * @param freeSpace returns the bytes beyond the reserve on the disk of a directory; negative within the reserve
 * @param searchPath the directories in which the tools are expected
 */
record VolumeSettings(Duration admissionTimeout, Duration peerTimeout, Duration sessionTimeout, Duration beforeTimeout,
        Duration repositoryTimeout, Duration verifyTimeout, ToLongFunction<Path> freeSpace, String searchPath) {

    static VolumeSettings defaults() {
        return new VolumeSettings(Duration.ofSeconds(10), Duration.ofSeconds(30), Duration.ofSeconds(30),
                Duration.ofHours(1), Duration.ofMinutes(1), Duration.ofHours(12),
                directory -> directory.toFile().getUsableSpace() - FreeSpace.RESERVE_BYTES,
                System.getenv().getOrDefault("PATH", "/usr/bin:/bin"));
    }

    /** Fails unless the disk of a directory has room for more than the given bytes, besides its reserve. */
    void requireSpace(Path directory, long bytes) throws VolumeException {
        requireSpace(directory, bytes, FreeSpace.RESERVE_BYTES);
    }

    void requireSpace(Path directory, long bytes, long reserve) throws VolumeException {
        long free = spaceBeyond(directory, reserve);
        if (free <= Math.max(0, bytes)) {
            throw new VolumeException(VolumeException.Kind.NO_SPACE, "not enough disk space for " + directory + ": "
                    + (bytes > 0 ? Math.ceilDiv(bytes, 1 << 20) + " MiB are needed, " : "") + (free >> 20)
                    + " MiB are free besides the reserve of " + (reserve >> 20) + " MiB");
        }
    }

    long spaceBeyond(Path directory, long reserve) {
        return Math.max(0, freeSpace.applyAsLong(directory) + FreeSpace.RESERVE_BYTES - reserve);
    }
}
