package dev.mure.agent.volumes;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.VolumeHost;
import dev.mure.agent.runtime.VolumeHost.EngineVolume;
import dev.mure.agent.runtime.VolumeMarker;
import dev.mure.node.Deadline;
import dev.mure.v1.FindVolumes;
import dev.mure.v1.VolumeCopy;
import dev.mure.v1.VolumesFound;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Describes the volumes that an engine has, whoever created them. Changes nothing. */
record VolumeFinder(VolumeHost host, String nodeId) {

    private static final Logger log = LoggerFactory.getLogger(VolumeFinder.class);

    VolumesFound find(FindVolumes request, Duration timeout) throws ContainerRuntimeException, InterruptedException {
        // Leaves time to respond: that a volume exists matters more than its size.
        Deadline measuring = Deadline.after(timeout.dividedBy(2));
        Set<String> requested = Set.copyOf(request.getVolumesList());
        List<EngineVolume> volumes = host.list().stream().filter(volume -> requested.contains(volume.name())).toList();
        VolumesFound.Builder found = VolumesFound.newBuilder();
        for (EngineVolume volume : volumes) {
            Deadline share = Deadline.after(measuring.remaining().dividedBy(volumes.size() - found.getCopiesCount()));
            VolumeCopy.Builder copy = found.addCopiesBuilder().setVolume(volume.name())
                    .addAllWriters(host.foreignWriters(volume.name(), nodeId));
            Optional<Path> data = volume.data().filter(Files::isDirectory);
            if (data.isPresent()) {
                describe(data.get(), copy, share);
            }
        }
        return found.build();
    }

    /** A volume that cannot be read is never reported as empty. */
    private static void describe(Path data, VolumeCopy.Builder copy, Deadline deadline) throws InterruptedException {
        try {
            VolumeMarker.State state = VolumeMarker.read(data).state();
            copy.setOutdated(state == VolumeMarker.State.OUTDATED)
                    .setEmpty(state == VolumeMarker.State.PLACEHOLDER || Mirror.isEmpty(data));
            if (!copy.getEmpty() && !deadline.isExpired()) {
                copy.setMeasured(TreeSize.until(data, deadline));
            }
        } catch (IOException e) {
            log.debug("Cannot read volume {}", copy.getVolume(), e);
        }
    }
}
