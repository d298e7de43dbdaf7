package dev.mure.agent.runtime;

import dev.mure.agent.error.CodedError;
import dev.mure.features.ProtoTime;
import dev.mure.v1.Assignment;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.ExpectedVolume;
import dev.mure.v1.Mount;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a task from starting empty on a volume that was deleted behind Mure's back. The check precedes the container's
 * creation, at which the engine would create the volume again, and fill it from the image.
 */
public final class VolumePresence {

    private static final Logger log = LoggerFactory.getLogger(VolumePresence.class);

    /** An empty file beside the data. It tells a volume to which nothing was written from one that was recreated. */
    private static final String USED_FILE = "mure-used";

    private VolumePresence() {}

    /** Checks the volumes that the managers expect on this node. */
    public static void require(ContainerRuntime runtime, Assignment task)
            throws ContainerRuntimeException, InterruptedException {
        Optional<VolumeHost> host = runtime.volumeHost();
        for (ExpectedVolume volume : task.getExpectedVolumesList()) {
            if (host.isPresent()
                    && isLost(host.get(), volume, VolumeMarker.expectedGeneration(task, volume.getName()))) {
                throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, new CodedError(
                        Code.VOLUME_DATA_MISSING, volume.getName(),
                        "volume " + volume.getName() + ' ' + VolumeMarker.LOST));
            }
        }
    }

    private static boolean isLost(VolumeHost host, ExpectedVolume expected, long generation)
            throws ContainerRuntimeException, InterruptedException {
        Optional<VolumeHost.EngineVolume> volume = host.find(expected.getName());
        Optional<Path> data = volume.flatMap(VolumeHost.EngineVolume::data);
        if (data.isEmpty() || !host.problem().isEmpty()) {
            return volume.isEmpty();
        }
        try {
            if (!VolumeMarker.read(data.get()).equals(VolumeMarker.NONE)) {
                return false; // The marker decides at the start.
            }
            if (isEmpty(data.get())) {
                return generation > 0 || wasRecreated(data.get(), expected);
            }
            if (generation > 0) {
                log.info("Volume {} was deleted, and has been filled again", expected.getName());
                VolumeMarker.of(VolumeMarker.State.CURRENT, generation).write(data.get());
            }
        } catch (IOException e) {
            log.debug("Cannot check volume {}", expected.getName(), e);
        }
        return false;
    }

    /** Older agents left no file, so the volume must also be newer than its record. */
    private static boolean wasRecreated(Path data, ExpectedVolume expected) throws IOException {
        return Files.notExists(data.resolveSibling(USED_FILE)) && Files.getLastModifiedTime(data.resolveSibling("."))
                .toInstant().isAfter(ProtoTime.toInstant(expected.getRecordedAt()));
    }

    private static boolean isEmpty(Path directory) throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
            return !entries.iterator().hasNext();
        }
    }

    /** Records that a task starts on its volumes. A failure does not prevent the start. */
    public static void recordUse(ContainerRuntime runtime, Assignment task)
            throws ContainerRuntimeException, InterruptedException {
        Optional<VolumeHost> host = runtime.volumeHost().filter(found -> found.problem().isEmpty());
        for (Mount mount : task.getSpec().getContainer().getMountsList()) {
            if (host.isEmpty() || mount.getType() != Mount.Type.VOLUME || mount.getSource().isEmpty()) {
                continue;
            }
            Optional<Path> file = host.get().find(mount.getSource()).flatMap(VolumeHost.EngineVolume::data)
                    .map(data -> data.resolveSibling(USED_FILE)).filter(Files::notExists);
            try {
                if (file.isPresent()) {
                    Files.write(file.get(), new byte[0]);
                }
            } catch (IOException e) {
                log.debug("Cannot record the use of volume {}", mount.getSource(), e);
            }
        }
    }
}
