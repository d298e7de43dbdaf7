package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeOrder;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Models the content of volumes, and executes the orders of moves on it. Checks at every start of a process that the
 * data has no writer on another node, and that it is neither stale nor empty. Unlike real agents, it has no markers to
 * fall back on, so the managers alone must uphold this.
 */
final class SimulatedData {

    /** The history of one volume's data, which may have several copies. */
    private static final class Lineage {
        long latest;
    }

    private static final class Copy {
        final Lineage lineage;
        long version;
        /** True once another copy has taken its place. */
        boolean superseded;

        Copy(Lineage lineage, long version) {
            this.lineage = lineage;
            this.version = version;
        }
    }

    private record Place(String nodeId, String name) {}

    private final Simulation simulation;
    private final Map<Place, Copy> volumes = new HashMap<>();
    private final Map<Place, Copy> mirrors = new HashMap<>();
    /** The volumes to which a mirror is on its way. */
    private final Set<Place> placeholders = new HashSet<>();
    /** The volumes whose mirror has yet to be adopted, each with the id of its move. */
    private final Map<Place, String> unadopted = new HashMap<>();
    /** The tasks that were lost with their node when a user forced a restore. */
    private final Set<String> forcedOut = new HashSet<>();

    SimulatedData(Simulation simulation) {
        this.simulation = simulation;
    }

    void onStarted(String nodeId, SimulatedContainer container) {
        if (forcedOut.contains(container.task.getId())) {
            return;
        }
        ClusterState state = simulation.log().state();
        for (String volume : ObservedVolumes.namesIn(container.spec)) {
            Place place = new Place(nodeId, volume);
            boolean isRestoring =
                    ObservedVolumes.activeMove(state, volume).filter(move -> move.getVolumeMove().getSourceLost())
                            .isPresent()
                            && state.task(container.task.getId()).filter(TaskStates::isDesired).isPresent();
            Invariant.CURRENT_DATA.check(volumes.containsKey(place) || !(placeholders.contains(place) || isRestoring),
                    "a task starts on empty data", container.task, place);
            Invariant.CURRENT_DATA.check(!unadopted.containsKey(place), "a task starts before its data is adopted",
                    container.task, place);
            Copy copy = volumes.computeIfAbsent(place, _ -> new Copy(new Lineage(), 0));
            for (SimulatedAgent other : simulation.agents()) {
                Copy otherCopy = volumes.get(new Place(other.nodeId(), volume));
                if (otherCopy != null && otherCopy != copy && otherCopy.lineage == copy.lineage) {
                    Invariant.ONE_WRITER.check(writers(other.nodeId(), volume).isEmpty(), "another copy has a writer",
                            container.task, place);
                }
            }
            Invariant.CURRENT_DATA.check(!copy.superseded && copy.version == copy.lineage.latest,
                    "a task starts on stale data", container.task, place);
        }
    }

    /** A process writes until its last moment, so every copy that was made while it ran is stale. */
    void onExited(String nodeId, SimulatedContainer container) {
        if (!forcedOut.contains(container.task.getId())) {
            for (String volume : ObservedVolumes.namesIn(container.spec)) {
                Copy copy = Objects.requireNonNull(volumes.get(new Place(nodeId, volume)));
                copy.version = ++copy.lineage.latest;
            }
        }
    }

    private List<String> writers(String nodeId, String volume) {
        return simulation.agents().stream().filter(agent -> agent.nodeId().equals(nodeId))
                .flatMap(agent -> agent.containers().stream())
                .filter(container -> container.isAlive() && ObservedVolumes.namesIn(container.spec).contains(volume))
                .map(container -> container.task.getId()).filter(id -> !forcedOut.contains(id)).toList();
    }

    /** Handles the commit of a switch. After a restore, the user wants the snapshot instead of the latest data. */
    void onSwitched(ClusterState state, String moveId, VolumeMove move) {
        if (move.getRestore().getForce()) {
            state.tasksOnNode(move.getSourceNodeId()).stream()
                    .filter(task -> ObservedTasks.isLost(state, task) && !TaskStates.isDesired(task))
                    .forEach(task -> forcedOut.add(task.getId()));
        }
        for (String volume : move.getVolumesList()) {
            Optional<Copy> source = Optional.ofNullable(volumes.get(new Place(move.getSourceNodeId(), volume)));
            source.ifPresent(copy -> copy.superseded = true);
            // Data that is taken back needs no adoption.
            unadopted.compute(new Place(move.getTargetNodeId(), volume),
                    (_, _) -> move.getUseOutdated() ? null : moveId);
            Lineage lineage = source.map(copy -> copy.lineage).orElseGet(Lineage::new);
            if (move.getUseOutdated()) {
                volumes.put(new Place(move.getTargetNodeId(), volume), new Copy(lineage, ++lineage.latest));
            } else if (move.hasRestore()) {
                Copy snapshot = mirrors.put(new Place(move.getTargetNodeId(), moveId + '/' + volume),
                        new Copy(lineage, ++lineage.latest));
                Invariant.CURRENT_DATA.check(snapshot != null, "a restore switches without its snapshot", moveId);
            }
        }
    }

    /** A cancelled move deletes its placeholders. */
    void onEnded(VolumeMove move) {
        move.getVolumesList().forEach(volume -> placeholders.remove(new Place(move.getTargetNodeId(), volume)));
    }

    /** Executes an order. Returns false if its data is missing. */
    boolean execute(String nodeId, VolumeOrder order, boolean fromMirror) {
        Place volume = new Place(nodeId, order.getVolume());
        Place mirror = new Place(nodeId, order.getOperationId() + '/' + order.getVolume());
        switch (order.getStepCase()) {
            case EXTRACT -> mirrors.putIfAbsent(mirror, new Copy(new Lineage(), 0));
            case PULL -> {
                String source = order.getPull().getSource().getNodeId();
                Copy copy = fromMirror
                        ? mirrors.get(new Place(source, mirror.name))
                        : volumes.get(new Place(source, volume.name));
                if (copy == null) {
                    return false;
                }
                if (!fromMirror || !mirrors.containsKey(mirror)) {
                    mirrors.put(mirror, new Copy(copy.lineage, copy.version));
                }
                if (ObservedVolumes.activeMove(simulation.log().state(), order.getVolume())
                        .filter(move -> move.getName().equals(order.getOperationId())).isPresent()) {
                    placeholders.add(volume);
                }
            }
            case ADOPT -> {
                Copy adopted = mirrors.remove(mirror);
                if (adopted != null) {
                    Invariant.ONE_WRITER.check(writers(nodeId, order.getVolume()).isEmpty(),
                            "data is replaced under a writer", volume);
                    volumes.put(volume, adopted);
                    unadopted.remove(volume, order.getOperationId());
                }
            }
            default -> {}
        }
        return true;
    }
}
