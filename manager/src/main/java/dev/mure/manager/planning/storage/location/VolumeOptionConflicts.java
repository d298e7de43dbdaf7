package dev.mure.manager.planning.storage.location;

import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.template.TaskTemplate;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject;
import dev.mure.v1.TaskSpec;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Detects mounts whose options conflict with those of an existing volume. A volume keeps the options that it was
 * created with, and engines silently ignore different ones. Only volumes that are in use or have recorded data are
 * checked here; the node's agent reports all other conflicts.
 */
public final class VolumeOptionConflicts {

    private VolumeOptionConflicts() {}

    /**
     * Returns the reason why a spec would not get the volume options that it requests; empty if no conflict is known.
     *
     * @param before the spec that is being replaced; mounts that it already had are not checked again
     */
    public static Optional<String> conflict(ClusterState state, TaskSpec before, TaskSpec after) {
        Set<Mount> unchanged =
                LocalVolumes.namedMounts(before).map(VolumeOptionConflicts::volumeOf).collect(Collectors.toSet());
        return LocalVolumes.namedMounts(after)
                .filter(mount -> !unchanged.contains(volumeOf(mount)) && isLiteral(mount))
                .flatMap(mount -> conflict(state, mount).stream())
                .findFirst();
    }

    private static Optional<String> conflict(ClusterState state, Mount mount) {
        Map<String, String> requested = options(mount);
        Set<Map<String, String>> existing = requested.isEmpty() ? Set.of() : knownOptions(state, mount.getSource());
        return existing.isEmpty() || existing.contains(requested)
                ? Optional.empty()
                : Optional.of("volume " + mount.getSource() + " is there with "
                        + formatDifference(existing.iterator().next(), requested) + ", not "
                        + formatDifference(requested, existing.iterator().next()) + ": give the new one another name");
    }

    private static String formatDifference(Map<String, String> options, Map<String, String> others) {
        String difference = options.entrySet()
                .stream()
                .filter(option -> !others.entrySet().contains(option))
                .map(option -> option.getKey() + "=" + option.getValue())
                .collect(Collectors.joining(", "));
        return difference.isEmpty() ? "no other options" : difference;
    }

    /**
     * Returns the option sets that the volume is known to have. A manually created volume may have options that no spec
     * mentions.
     */
    private static Set<Map<String, String>> knownOptions(ClusterState state, String volume) {
        Stream<Map<String, String>> recorded = state.objectNamed(NamedObject.KindCase.VOLUME, volume)
                .stream()
                .map(object -> toMap(object.getVolume().getOptionsList()));
        Stream<Map<String, String>> used = state.services()
                .stream()
                .flatMap(service -> state.tasksOfService(service.getId()).stream())
                .filter(TaskStates::isRunning)
                .flatMap(task -> LocalVolumes.namedMounts(ExpandedSpec.of(state, task)))
                .filter(mount -> mount.getSource().equals(volume))
                .map(VolumeOptionConflicts::options);
        return Stream.concat(recorded, used).filter(options -> !options.isEmpty()).collect(Collectors.toCollection(
                HashSet::new));
    }

    /** True if the mount has no templates. Values that differ per task are left to the agents to check. */
    private static boolean isLiteral(Mount mount) {
        return !TaskTemplate.isTemplated(mount.getSource())
                && options(mount).values().stream().noneMatch(TaskTemplate::isTemplated);
    }

    private static Mount volumeOf(Mount mount) {
        Mount.Builder volume = Mount.newBuilder().setSource(mount.getSource());
        volume.getVolumeOptionsBuilder().setDriverConfig(mount.getVolumeOptions().getDriverConfig());
        return volume.build();
    }

    private static Map<String, String> options(Mount mount) {
        return toMap(mount.getVolumeOptions().getDriverConfig().getOptionsList());
    }

    private static Map<String, String> toMap(List<Label> options) {
        Map<String, String> map = new TreeMap<>();
        options.forEach(option -> map.put(option.getKey(), option.getValue()));
        return map;
    }
}
