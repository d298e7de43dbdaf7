package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.service.ImportPhases;
import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.spec.MountKind;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.placement.Constraints;
import dev.mure.v1.Mount;
import dev.mure.v1.Node;
import dev.mure.v1.PathCopy;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Decides to which nodes a task's writable bind mounts restrict it, so that it does not start without their data.
 *
 * <ul>
 * <li>An exclusive local directory allows only the node on which the slot has used it or, before the first start of a
 * single replica, the nodes that have content there.
 * <li>Any other path of a single replica allows the nodes that have content there, unless it is scratch or its own
 * copy is empty.
 * <li>On shared storage, both allow all nodes but those whose mount point is empty.
 * </ul>
 *
 * <p>Nothing ties a slot to a node that was removed, or that its constraints exclude. Jobs are not tied, because they
 * follow the services whose directories they use. An instance serves one snapshot of the state.
 */
final class DirectoryTies {

    /** For this long, a survey shows that a running task's directory is empty. It spans a request and its placements. */
    private static final long EMPTY_FOR_MILLIS = Duration.ofMinutes(1).toMillis();

    private record RevisionId(String serviceId, long number) {}

    private final ClusterState state;
    private final BindLocator binds;
    private final Map<RevisionId, Paths> pathsByRevision = new HashMap<>();

    DirectoryTies(ClusterState state) {
        this.state = state;
        this.binds = new BindLocator(state);
    }

    /**
     * Returns the expanded paths that restrict the task, each with the nodes that it allows.
     *
     * @param isFree true if no volume restricts the task; only then does it look for content that it has never used
     */
    SortedMap<String, SortedSet<String>> of(Task task, boolean isFree) {
        SortedMap<String, SortedSet<String>> ties = new TreeMap<>();
        if (binds.dataPaths(task).isEmpty() || !DataLocator.followsItsData(state, task)
                || !ImportPhases.pinnedNodeId(state, task).isEmpty()) {
            return ties;
        }
        Paths paths = pathsByRevision.computeIfAbsent(new RevisionId(task.getServiceId(), task.getRevision()),
                _ -> new Paths(task));
        Map<String, String> lastNodes = paths.guarded.isEmpty() ? Map.of() : binds.lastNodes(task);
        for (String path : paths.guarded) {
            Optional<Node> own = Optional.ofNullable(lastNodes.get(path)).flatMap(state::node)
                    .filter(paths.constraints::isMetBy);
            if (own.isPresent()) {
                paths.nodesOfUsed(task, path, own.get()).ifPresent(nodes -> ties.put(
                        ExpandedSpec.expand(state, task.toBuilder().setNodeId(own.get().getId()).build(), path),
                        nodes));
            } else if (isFree && lastNodes.isEmpty() && ties.isEmpty()) {
                paths.nodesOfUnused(path).ifPresent(nodes -> ties.put(path, nodes));
            }
        }
        return ties;
    }

    /** The paths of one revision, cached because thousands of tasks may be pending. */
    private final class Paths {
        final SortedSet<String> guarded = new TreeSet<>();
        final Constraints constraints;
        private final Set<String> exclusive = new TreeSet<>();
        private final PathCopies copies;
        private final boolean single;

        Paths(Task task) {
            Service service = state.service(task.getServiceId()).orElseThrow();
            Revision revision = state.revision(service.getId(), task.getRevision()).orElseThrow();
            constraints = Constraints.of(revision.getTask().getPlacement());
            copies = PathCopies.of(state, service);
            single = service.getReplicated().getReplicas() <= 1 && !service.hasJob();
            for (Mount mount : revision.getTask().getContainer().getMountsList()) {
                String path = BindSources.normalize(mount.getSource());
                if (!RunData.isWritable(mount) || !binds.dataPaths(task).contains(path)) {
                    continue;
                }
                if (MountClasses.isExclusive(state, service, revision, mount)) {
                    exclusive.add(path);
                    guarded.add(path);
                } else if (single && !MountClasses.isScratch(state, service, revision, mount)
                        && !LocalVolumes.isPerNodeOrTask(path)) {
                    guarded.add(path);
                }
            }
        }

        Optional<SortedSet<String>> nodesOfUsed(Task task, String path, Node own) {
            MountKind kind = copies.kindOn(own.getId(), path);
            if (!kind.tiesToNode(1)) {
                return nodesUnlessAll(id -> id.equals(own.getId()) || copies.has(id, path, kind)
                        || !copies.lacksContent(id, path));
            }
            if (exclusive.contains(path)) {
                return Optional.of(new TreeSet<>(Set.of(own.getId())));
            }
            if (isStillEmpty(task, path, own)) {
                return Optional.empty();
            }
            SortedSet<String> nodes = nodes(
                    id -> id.equals(own.getId()) || copies.on(id, path).filter(copy -> PathCopies.weight(copy) > 0)
                            .isPresent());
            return Optional.of(nodes).filter(_ -> nodes.size() == 1 || !nodes.equals(nodes(_ -> true)));
        }

        Optional<SortedSet<String>> nodesOfUnused(String path) {
            return single && exclusive.contains(path) && copies.kindOn("", path) == MountKind.DIRECTORY
                    ? nodesUnlessAll(id -> copies.is(id, path, PathCopy.Kind.CONTENT)).filter(ids -> !ids.isEmpty())
                    : Optional.empty();
        }

        private Optional<SortedSet<String>> nodesUnlessAll(Predicate<String> filter) {
            return Optional.of(nodes(filter)).filter(nodes -> !nodes.equals(nodes(_ -> true)));
        }

        private SortedSet<String> nodes(Predicate<String> filter) {
            List<String> ids = state.nodes().stream().filter(Node::hasDescription).filter(constraints::isMetBy)
                    .map(Node::getId).filter(filter).toList();
            return new TreeSet<>(ids);
        }

        /** True if a recent survey has found the node's copy empty, and no task has started or ended there since. */
        private boolean isStillEmpty(Task task, String path, Node own) {
            long surveyed = copies.surveyedMillis(path);
            return copies.lacksContent(own.getId(), path) && state.clockMillis() - surveyed < EMPTY_FOR_MILLIS
                    && HeldNodes.isReadyAndNotHeld(own)
                    && state.tasksOfSlot(task.getServiceId(), task.getSlot()).stream()
                            .filter(other -> other.getNodeId().equals(own.getId()))
                            .allMatch(other -> isUnchangedSince(other, surveyed));
        }

        private static boolean isUnchangedSince(Task task, long millis) {
            if (TaskStates.isRunning(task)) {
                return task.getStatus().getRunningClockMillis() < millis;
            }
            return TaskStates.isTerminal(task)
                    ? task.getStatus().getClockMillis() < millis
                    : task.getDesired().getState() == TaskState.TASK_STATE_READY;
        }
    }
}
