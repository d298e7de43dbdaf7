package dev.mure.manager.simulator;

import dev.mure.manager.planning.storage.location.NodeRemoval;
import dev.mure.manager.planning.storage.location.SlotRelease;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NodeState;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * Gives services volumes in three of eight histories, and bind mounts in two others. Uses its own random source, so
 * that other histories do not depend on it.
 */
final class SimulatedVolumes {

    /** Nested paths, and one that only shares a prefix. */
    private static final List<String> PATHS = List.of("/srv", "/srv/db", "/srv/db", "/srv/db2");

    private final Random random;
    private final boolean volumesEnabled;
    private final boolean bindMountsEnabled;

    SimulatedVolumes(long seed, boolean withMoves) {
        volumesEnabled = withMoves || seed % 4 == 3 || seed % 8 == 6;
        bindMountsEnabled = !withMoves && seed % 4 == 1;
        random = new Random(seed * 17);
    }

    /** Randomly adds a mount for a new service: a volume, which other services may share, or a bind mount. */
    void randomize(TaskSpec.Builder spec) {
        if (volumesEnabled && random.nextInt(4) > 0) {
            addVolume(spec);
        } else if (bindMountsEnabled && random.nextInt(4) > 0) {
            addMount(spec, Mount.Type.BIND, PATHS.get(random.nextInt(PATHS.size())));
        }
    }

    /** Randomly replaces or removes the mount in an update. */
    void mutate(TaskSpec.Builder spec) {
        if ((volumesEnabled || bindMountsEnabled) && random.nextInt(8) == 0) {
            spec.getContainerBuilder().clearMounts();
            spec.getPlacementBuilder().clearVolumesElsewhere();
            randomize(spec);
        }
    }

    /** The last volume and the last path are never exclusive. */
    private static void addMount(TaskSpec.Builder spec, Mount.Type type, String source) {
        spec.getContainerBuilder().addMountsBuilder().setType(type).setSource(source)
                .setTarget(source.endsWith("2") ? "/uploads" : "/data");
    }

    private void addVolume(TaskSpec.Builder spec) {
        addMount(spec, Mount.Type.VOLUME, "volume" + random.nextInt(3));
        if (random.nextInt(8) == 0) {
            spec.getPlacementBuilder().setVolumesElsewhere(true);
        }
    }

    /** Occasionally releases a volume, as a user who does not want to wait for a node would. */
    Optional<List<Mutation>> randomRelease(ClusterState state) {
        List<NamedObject> volumes = volumesEnabled ? state.objects(NamedObject.KindCase.VOLUME) : List.of();
        if (volumes.isEmpty() || random.nextInt(20) > 0) {
            return Optional.empty();
        }
        NamedObject volume = volumes.get(random.nextInt(volumes.size()));
        if (ObservedVolumes.activeMove(state, volume.getName()).isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                List.of(Mutation.newBuilder().setPutObject(SlotRelease.of(state, volume)).build()));
    }

    /** Randomly removes the node that stays down, and occasionally releases its data too. */
    void removeNode(Simulation simulation, String nodeId) {
        boolean release = random.nextInt(4) == 0;
        if (random.nextInt(3) > 0) {
            simulation.withLeader(leader -> leader.decideForUser((state, now) -> state.node(nodeId)
                    .filter(node -> node.getState() == NodeState.NODE_STATE_DOWN)
                    .map(node -> NodeRemoval.of(state, node, release))
                    .orElseGet(List::of)));
        }
    }
}
