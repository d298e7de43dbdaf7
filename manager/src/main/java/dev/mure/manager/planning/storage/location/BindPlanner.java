package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.service.ImportPhases;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.events.BindRecords;
import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.placement.Constraints;
import dev.mure.v1.BindRecord;
import dev.mure.v1.Node;
import dev.mure.v1.PathCopy;
import dev.mure.v1.PathDeparture;
import dev.mure.v1.PathUse;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Records the node on which each slot last started with its writable bind mounts, and each start away from that data.
 * The task history cannot serve instead, because it is pruned, and deleted when a service is scaled down.
 *
 * <p>Only desired tasks count, so that a late report from a node that was down never draws a slot back to stale data.
 */
public final class BindPlanner implements Planner {

    private static final int RETAINED_DEPARTURES = 20;

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        BindLocator locator = new BindLocator(state);
        Map<String, Set<Integer>> slotsByService = new TreeMap<>();
        for (Service service : changed.servicesIn(state)) {
            if (!BindRecords.of(state, service.getId()).equals(BindRecord.getDefaultInstance())) {
                slotsByService.put(service.getId(), new TreeSet<>());
            }
        }
        for (Task task : changed.tasksIn(state)) {
            if (!locator.dataPaths(task).isEmpty()) {
                slotsByService.computeIfAbsent(task.getServiceId(), _ -> new TreeSet<>()).add(task.getSlot());
            }
        }
        for (Map.Entry<String, Set<Integer>> slots : slotsByService.entrySet()) {
            Service service = state.service(slots.getKey()).orElseThrow();
            if (!service.getRemoved() && !service.hasOneOff()) {
                Recorder recorder = new Recorder(state, service, locator, nowMillis);
                slots.getValue().forEach(recorder::recordSlot);
                BindRecords.store(state, service.getId(), recorder.build()).forEach(plan::put);
            }
        }
        // The scheduler must try again when a task stops waiting for its node.
        for (Task task : changed.nodes().isEmpty() ? changed.tasksIn(state) : state.unassignedTasks()) {
            if (EffectiveTaskState.isUnassigned(task)) {
                locator.awaitedNode(task, nowMillis)
                        .ifPresent(awaited -> plan.wakeAt(TimerKey.task(task.getId()), awaited.untilMillis()));
            }
        }
        return plan.build();
    }

    /** Updates the record of one service. */
    private static final class Recorder {
        private final ClusterState state;
        private final Service service;
        private final BindLocator locator;
        private final long nowMillis;
        private final BindRecord before;
        private final TaskSpec currentSpec;
        private final List<PathUse> uses;
        private final List<PathDeparture> departures;

        Recorder(ClusterState state, Service service, BindLocator locator, long nowMillis) {
            this.state = state;
            this.service = service;
            this.locator = locator;
            this.nowMillis = nowMillis;
            this.before = BindRecords.of(state, service.getId());
            this.currentSpec = state.currentRevision(service).orElseGet(Revision::getDefaultInstance).getTask();
            this.uses = new ArrayList<>(before.getUsesList());
            this.departures = new ArrayList<>(before.getDeparturesList());
            departures.removeIf(departure -> departure.getForceUpdate() < currentSpec.getForceUpdate());
        }

        /** Of several started tasks the newest counts, because it takes over. */
        void recordSlot(int slot) {
            Set<String> handled = new HashSet<>();
            for (Task task : state.tasksOfSlot(service.getId(), slot).reversed()) {
                Optional<Node> node = state.node(task.getNodeId());
                if (TaskStates.isDesired(task) && TaskStates.hasStarted(task) && node.isPresent()) {
                    List<String> paths = new ArrayList<>(locator.dataPaths(task));
                    paths.removeAll(handled);
                    handled.addAll(paths);
                    recordStart(task, node.get(), paths);
                }
            }
        }

        private void recordStart(Task task, Node node, List<String> paths) {
            Map<String, PathDeparture.Builder> bySource = new TreeMap<>();
            for (String path : paths) {
                Optional<PathUse> own = findUse(path, use -> use.getSlotsList().contains(task.getSlot()));
                if (own.isPresent() && own.get().getNodeId().equals(node.getId())) {
                    continue;
                }
                PathUse left = own.or(() -> unusedContent(task, path)).orElse(null);
                if (left != null && !wasMovedByHand(left, node)
                        && locator.pathsLeftBehind(task, left.getNodeId(), node.getId()).contains(path)) {
                    bySource.computeIfAbsent(left.getNodeId(),
                            id -> PathDeparture.newBuilder().setFromNodeId(id).setFromNodeName(left.getNodeName()))
                            .addPaths(ExpandedSpec.expand(state, task.toBuilder().setNodeId(left.getNodeId()).build(),
                                    path));
                }
                own.ifPresent(use -> removeSlot(use, task.getSlot()));
                PathUse use = findUse(path, other -> other.getNodeId().equals(node.getId())).orElse(newUse(path, node));
                uses.remove(use);
                uses.add(use.toBuilder().addSlots(task.getSlot()).build());
            }
            bySource.values().forEach(departure -> addDeparture(task, node, departure));
        }

        /**
         * Returns the content that a path's first task preferred, if no task of the service could go there. An imported
         * task continues with the copy that it had in the swarm.
         */
        private Optional<PathUse> unusedContent(Task task, String path) {
            if (findUse(path, _ -> true).isPresent() || ImportPhases.isInProgress(service)) {
                return Optional.empty();
            }
            Set<String> best = locator.nodesWithData(service, currentSpec);
            boolean usedByAnotherSlot = state.tasksOfService(service.getId()).stream().anyMatch(
                    other -> other.getSlot() != task.getSlot() && TaskStates.isLive(other)
                            && best.contains(other.getNodeId()));
            if (best.contains(task.getNodeId()) || usedByAnotherSlot) {
                return Optional.empty();
            }
            PathCopies copies = PathCopies.of(state, service);
            return best.stream().filter(id -> copies.is(id, path, PathCopy.Kind.CONTENT)).findFirst()
                    .flatMap(state::node).map(node -> newUse(path, node));
        }

        /** Relies on the survey of the update that has constrained the service to the new node. */
        private boolean wasMovedByHand(PathUse left, Node node) {
            PathCopies copies = PathCopies.of(state, service);
            return isExcluded(left.getNodeId()) && copies.is(left.getNodeId(), left.getPath(), PathCopy.Kind.MISSING)
                    && copies.is(node.getId(), left.getPath(), PathCopy.Kind.CONTENT);
        }

        private boolean isExcluded(String nodeId) {
            return state.node(nodeId).filter(node -> !Constraints.areMet(currentSpec.getPlacement(), node)).isPresent();
        }

        private void addDeparture(Task task, Node node, PathDeparture.Builder departure) {
            boolean constrained = isExcluded(departure.getFromNodeId());
            departure.setIntended(
                    departure.getPathsList().stream().allMatch(path -> locator.followsWriters(task, path)));
            for (PathDeparture earlier : departures) {
                boolean neverStopped =
                        TaskStates.isRunning(task)
                                && task.getStatus().getRunningClockMillis() < earlier.getClockMillis();
                if (earlier.getSlot() == task.getSlot() && earlier.getFromNodeId().equals(node.getId())
                        && !earlier.getIntended() && (constrained || neverStopped)) {
                    departure.setIntended(true);
                }
            }
            if (departure.getIntended()) {
                dismissDepartures(task.getSlot());
            }
            departures.add(departure.setSlot(task.getSlot()).setToNodeId(node.getId()).setToNodeName(node.getName())
                    .setClockMillis(nowMillis).setForceUpdate(currentSpec.getForceUpdate()).build());
            if (departures.size() > RETAINED_DEPARTURES) {
                departures.removeFirst();
            }
        }

        /** A departure of this planning round must stay in the record, from which its event is yet to be derived. */
        private void dismissDepartures(int slot) {
            departures.removeIf(earlier -> earlier.getSlot() == slot && earlier.getClockMillis() < nowMillis);
            departures.replaceAll(
                    earlier -> earlier.getSlot() == slot ? earlier.toBuilder().setIntended(true).build() : earlier);
        }

        private Optional<PathUse> findUse(String path, Predicate<PathUse> filter) {
            return uses.stream().filter(use -> use.getPath().equals(path) && filter.test(use)).findFirst();
        }

        private void removeSlot(PathUse use, int slot) {
            uses.remove(use);
            if (use.getSlotsCount() > 1) {
                uses.add(use.toBuilder().clearSlots()
                        .addAllSlots(use.getSlotsList().stream().filter(other -> other != slot).toList()).build());
            }
        }

        private static PathUse newUse(String path, Node node) {
            return PathUse.newBuilder().setPath(path).setNodeId(node.getId()).setNodeName(node.getName()).build();
        }

        /** Retains a path for as long as a rollback can bring it back. */
        BindRecord build() {
            Set<String> mounted = new HashSet<>();
            state.revisionsOf(service.getId())
                    .forEach(revision -> mounted.addAll(BindSources.writable(revision.getTask())));
            uses.removeIf(use -> !mounted.contains(use.getPath()));
            return before.toBuilder().clearUses().addAllUses(uses).clearDepartures().addAllDepartures(departures)
                    .build();
        }
    }
}
