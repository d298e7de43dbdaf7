package dev.mure.agent.volumes;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.PathCalls;
import dev.mure.agent.runtime.VolumeHost;
import dev.mure.agent.runtime.VolumeHost.EngineVolume;
import dev.mure.agent.runtime.VolumeHost.ForeignMount;
import dev.mure.agent.runtime.VolumeMarker;
import dev.mure.node.Deadline;
import dev.mure.v1.FindVolumes;
import dev.mure.v1.ForeignWriter;
import dev.mure.v1.VolumeCopy;
import dev.mure.v1.VolumesFound;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Describes the volumes that an engine has, whoever created them, and the writers of host paths. Changes nothing. */
record VolumeFinder(VolumeHost host, String nodeId) {

    private static final Logger log = LoggerFactory.getLogger(VolumeFinder.class);

    VolumesFound find(FindVolumes request, Duration timeout) throws ContainerRuntimeException, InterruptedException {
        Deadline responding = Deadline.after(timeout);
        // Leaves time to respond: that a volume exists matters more than its size.
        Deadline measuring = Deadline.after(timeout.dividedBy(2));
        Set<String> requested = Set.copyOf(request.getVolumesList());
        List<EngineVolume> volumes = host.list().stream().filter(volume -> requested.contains(volume.name())).toList();
        List<ForeignMount> mounts = host.foreignMounts(nodeId);
        VolumesFound.Builder found = VolumesFound.newBuilder();
        for (EngineVolume volume : volumes) {
            Deadline share = Deadline.after(measuring.remaining().dividedBy(volumes.size() - found.getCopiesCount()));
            VolumeCopy.Builder copy = found.addCopiesBuilder().setVolume(volume.name())
                    .addAllWriters(writers(mounts, volume.name()::equals));
            if (volume.data().isPresent()) {
                describe(volume.data().get(), copy, share, responding.remaining().dividedBy(3));
            }
        }
        List<String> paths = request.getVolumesList().stream().filter(name -> name.startsWith("/")).toList();
        if (!paths.isEmpty()) {
            addPaths(paths, mounts, responding.remaining().dividedBy(3), found);
        }
        return found.build();
    }

    /** A writer may mount a link to the path, a part of it, or a parent other than the root. */
    private static void addPaths(List<String> paths, List<ForeignMount> mounts, Duration timeout,
            VolumesFound.Builder found) throws InterruptedException {
        Set<String> all = new HashSet<>(paths);
        mounts.stream().map(ForeignMount::source).filter(source -> source.startsWith("/")).forEach(all::add);
        Map<String, String> real = PathCalls.runAll(all, timeout, VolumeFinder::realPath);
        for (String path : paths) {
            String own = real.getOrDefault(path, path) + '/';
            found.addCopiesBuilder().setVolume(path).addAllWriters(writers(mounts, source -> {
                String other = real.getOrDefault(source, source) + '/';
                return all.contains(source) && (own.startsWith(other) || other.startsWith(own));
            }));
        }
    }

    private static String realPath(String path) {
        try {
            return Path.of(path).toRealPath().toString();
        } catch (IOException | InvalidPathException e) {
            return path;
        }
    }

    private static List<ForeignWriter> writers(List<ForeignMount> mounts, Predicate<String> source) {
        return mounts.stream().filter(mount -> source.test(mount.source())).map(ForeignMount::writer).distinct()
                .toList();
    }

    /** A volume that cannot be read is never reported as empty. Its directory may be a link to a share that hangs. */
    private static void describe(Path data, VolumeCopy.Builder copy, Deadline deadline, Duration timeout)
            throws InterruptedException {
        try {
            copy.mergeFrom(PathCalls.run(data.toString(), timeout, () -> {
                VolumeMarker.State state = VolumeMarker.read(data).state();
                return VolumeCopy.newBuilder().setOutdated(state == VolumeMarker.State.OUTDATED)
                        .setEmpty(Files.isDirectory(data)
                                && (state == VolumeMarker.State.PLACEHOLDER || Mirror.isEmpty(data)))
                        .build();
            }).orElseThrow(() -> new IOException(data + " does not respond")));
            if (!copy.getEmpty() && !deadline.isExpired()) {
                copy.setMeasured(TreeSize.until(data, deadline));
            }
        } catch (IOException e) {
            log.debug("Cannot read volume {}", copy.getVolume(), e);
        }
    }
}
