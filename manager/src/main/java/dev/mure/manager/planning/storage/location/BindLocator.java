package dev.mure.manager.planning.storage.location;

import com.google.protobuf.util.Timestamps;
import dev.mure.manager.planning.node.NodeUnavailability;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.events.BindRecords;
import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.spec.MountKind;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.template.TaskTemplate;
import dev.mure.spec.placement.Constraints;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.PathCopy;
import dev.mure.v1.PathUse;
import dev.mure.v1.Placement;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rates the nodes that {@link DirectoryTies} allows by the data of a task's bind mounts. In order, a task prefers:
 *
 * <ol>
 * <li>the node on which its slot last started with its writable paths or, for a path that does not
 * {@linkplain MountKind#tiesToNode tie} it, any node that has the same share or file; for a job, the node of the
 * services that write to its paths;
 * <li>if no other slot has a task, the node with content in them: where another service uses it, or else where it
 * changed last;
 * <li>a node that has all of its paths.
 * </ol>
 *
 * <p>An instance serves one snapshot of the state.
 */
public final class BindLocator {

    /** Long enough for a reboot, or an upgrade of the container engine. */
    private static final long RETURN_TIMEOUT_MILLIS = Duration.ofMinutes(5).toMillis();

    /**
     * A node's rating for one task. Higher values are better.
     *
     * @param ownPaths a score for the paths that the slot last used there, or may find there too
     * @param hint a weak preference, which yields to failures on the node
     */
    public record Affinity(int ownPaths, Content content, int hint) {
        public static final Affinity NONE = new Affinity(0, Content.NONE, 0);

        /** Compares all but the hint. */
        public int compareData(Affinity other) {
            return ownPaths == other.ownPaths ? content.compareTo(other.content) : ownPaths - other.ownPaths;
        }
    }

    /** The content of a task's writable paths on one node. */
    public record Content(int weight, boolean inUse, long changedMillis) implements Comparable<Content> {
        static final Content NONE = new Content(0, false, 0);

        @Override
        public int compareTo(Content other) {
            if (weight != other.weight) {
                return Integer.compare(weight, other.weight);
            }
            return inUse == other.inUse
                    ? Long.compare(changedMillis, other.changedMillis)
                    : Boolean.compare(inUse, other.inUse);
        }
    }

    /** Rates nodes for one task. */
    public interface Rating {
        /** Rates a node that has the given number of the service's other tasks. */
        Affinity of(String nodeId, int serviceTasks);
    }

    /** A node that a task waits for, and the state time at which it stops waiting. */
    public record AwaitedNode(Node node, long untilMillis) {}

    private record Location(String path, String nodeId) {}

    private record SlotPath(int slot, String path) {}

    /** A service that mounts a path on a node, or has written to it there. */
    private record User(String serviceId, boolean writes, boolean hasWritten) {}

    private record RevisionId(String serviceId, long number) {}

    private final ClusterState state;
    private final Map<RevisionId, Optional<Mounts>> mountsByRevision = new HashMap<>();
    /** Built on first use, because it visits every service. */
    private @Nullable Map<Location, Set<User>> users;

    public BindLocator(ClusterState state) {
        this.state = state;
    }

    /**
     * Returns the rating of nodes for a pending task.
     *
     * @param liveTasks supplies the number of the service's live tasks, including those that were just placed
     */
    public Rating rate(Task task, IntSupplier liveTasks) {
        Mounts mounts = mountsOf(task).orElse(null);
        if (mounts == null) {
            return (_, _) -> Affinity.NONE;
        }
        Map<String, String> ownNodes = ownNodes(task);
        Map<String, MountKind> untied = new TreeMap<>();
        lastNodes(task).forEach((path, node) -> untied.put(path, mounts.copies.kindOn(node, path)));
        untied.keySet().removeAll(ownNodes.keySet());
        List<String> compared = mounts.data.stream().filter(path -> !untied.containsKey(path)).toList();
        boolean alone = liveTasks.getAsInt() <= state.tasksOfSlot(task.getServiceId(), task.getSlot()).stream()
                .filter(other -> TaskStates.isLive(other) && !EffectiveTaskState.isUnassigned(other)).count();
        return (node, serviceTasks) -> {
            // One path that ties the task outweighs all others.
            int ownPaths = Collections.frequency(ownNodes.values(), node) * (untied.size() + 1);
            int hint = mounts.hint(node, serviceTasks, alone);
            for (Map.Entry<String, MountKind> path : untied.entrySet()) {
                if (mounts.copies.has(node, path.getKey(), path.getValue())) {
                    ownPaths++;
                } else if (!mounts.copies.lacksContent(node, path.getKey())) {
                    // Worth a try after failures: the node may be the share's server, or newer than the survey.
                    ownPaths++;
                    hint = -1;
                }
            }
            return new Affinity(ownPaths, alone ? mounts.contentOn(node, compared) : Content.NONE, hint);
        };
    }

    /** Lets the services that share the task's paths follow a placement that is not in the state yet. */
    public void recordPlacement(Task task, String nodeId) {
        mountsOf(task).ifPresent(mounts -> addUser(users(), task.getServiceId(), mounts.spec, Set.of(nodeId)));
    }

    /** Returns the nodes with the best content for a spec's writable paths; empty if none is known to have any. */
    public Set<String> nodesWithData(Service service, TaskSpec spec) {
        return BindSources.writable(spec).isEmpty() ? Set.of() : new Mounts(service, spec).bestNodes();
    }

    /**
     * Returns a filter for the nodes that suit the bind mounts of a slot, whose service need not exist yet. A path that
     * all nodes lack excludes none of them.
     */
    public Predicate<String> suitableNodes(Service service, TaskSpec spec, int slot) {
        if (BindSources.all(spec).isEmpty()) {
            return _ -> true;
        }
        Mounts mounts = new Mounts(service, spec);
        for (String path : mounts.data) {
            String recorded = mounts.recordedNodes.get(new SlotPath(slot, path));
            if (recorded != null && mounts.ties(recorded, path)) {
                return recorded::equals;
            }
        }
        Set<String> best = slot == 1 ? mounts.bestNodes() : Set.of();
        List<String> available =
                mounts.required.stream().filter(path -> !mounts.copies.holders(path).isEmpty()).toList();
        return node -> (best.isEmpty() || best.contains(node))
                && available.stream().noneMatch(path -> mounts.copies.is(node, path, PathCopy.Kind.MISSING));
    }

    /** Returns the node that has the slot's own data, or most of it. */
    public Optional<String> ownNode(Task task) {
        Collection<String> nodes = ownNodes(task).values();
        return nodes.stream().max(Comparator.comparingInt(node -> Collections.frequency(nodes, node)));
    }

    /** True if the task is a job's, and on the node where services write to the path. */
    boolean followsWriters(Task task, String path) {
        return mountsOf(task).filter(mounts -> task.getNodeId().equals(mounts.followedNodes.get(path))).isPresent();
    }

    public boolean isOnOwnNode(Task task) {
        return ownNode(task).filter(task.getNodeId()::equals).isPresent();
    }

    /** Returns the node with the slot's data if a pending task waits for it, because it is expected back soon. */
    public Optional<AwaitedNode> awaitedNode(Task task, long nowMillis) {
        Node node = ownNode(task).flatMap(state::node).filter(BindLocator::isExpectedBack).orElse(null);
        if (node == null) {
            return Optional.empty();
        }
        Mounts mounts = mountsOf(task).orElseThrow();
        Placement placement = mounts.spec.getPlacement();
        if (placement.getVolumesElsewhere() || !Constraints.areMet(placement, node)
                || mounts.data.stream().noneMatch(path -> mounts.ties(node.getId(), path))) {
            return Optional.empty();
        }
        long since = task.getStatus().getClockMillis();
        if (node.getState() == NodeState.NODE_STATE_DOWN) {
            since = Math.min(since, node.getSession().getLostClockMillis());
        }
        long until = since + RETURN_TIMEOUT_MILLIS;
        return nowMillis < until ? Optional.of(new AwaitedNode(node, until)) : Optional.empty();
    }

    /** True if the node announced a shutdown, or accepts no tasks although it is active and not down. */
    private static boolean isExpectedBack(Node node) {
        if (node.getAvailability() != Node.Availability.ACTIVE || NodeConditions.hasDiskFault(node)) {
            return false;
        }
        return NodeConditions.isShuttingDown(node)
                || (node.getState() != NodeState.NODE_STATE_DOWN && NodeUnavailability.of(node).isPresent());
    }

    /** Returns the sources, unexpanded, to whose data the task may write. */
    public List<String> dataPaths(Task task) {
        return mountsOf(task).map(mounts -> mounts.data).orElse(List.of());
    }

    /** Returns the {@link #dataPaths} whose data a task on another node would not see. */
    public List<String> pathsLeftBehind(Task task, String fromNodeId, String toNodeId) {
        return mountsOf(task).map(mounts -> mounts.data.stream()
                .filter(path -> mounts.ties(fromNodeId, path)
                        || !mounts.copies.has(toNodeId, path, mounts.copies.kindOn(fromNodeId, path)))
                .toList()).orElse(List.of());
    }

    /** Returns the {@link #dataPaths} that tie the task's slot to the node. */
    public List<String> pathsTiedTo(Task task, String nodeId) {
        Map<String, String> nodes = ownNodes(task);
        return dataPaths(task).stream().filter(path -> nodeId.equals(nodes.get(path))).toList();
    }

    /**
     * Returns a path in which a task's slot has content on the old task's node, but would find none on another.
     *
     * @param toNodeId empty if no other node accepts the task
     */
    public Optional<String> findContentLeftBehind(Task task, Task old, Optional<String> toNodeId) {
        Map<String, String> nodes = lastNodes(task);
        for (String path : toNodeId.map(id -> pathsLeftBehind(task, old.getNodeId(), id))
                .orElseGet(() -> pathsTiedTo(task, old.getNodeId()))) {
            PathCopies copies = mountsOf(task).orElseThrow().copies;
            int weightThere = toNodeId.flatMap(id -> copies.on(id, path)).map(PathCopies::weight).orElse(0);
            if (old.getNodeId().equals(nodes.get(path)) && copies.weightFor(old, path) > weightThere) {
                return Optional.of(path);
            }
        }
        return Optional.empty();
    }

    /** Returns the nodes to which the task is tied, by path. */
    private Map<String, String> ownNodes(Task task) {
        Map<String, String> nodes = new TreeMap<>(lastNodes(task));
        mountsOf(task).ifPresent(mounts -> {
            nodes.entrySet().removeIf(last -> !mounts.ties(last.getValue(), last.getKey()));
            // A job was idle when the service moved. It would otherwise migrate or back up the copy that was left behind.
            nodes.putAll(mounts.followedNodes);
        });
        return nodes;
    }

    /** Returns the node on which the slot last used each path. Until the record names the slot, its tasks decide. */
    Map<String, String> lastNodes(Task task) {
        Mounts mounts = mountsOf(task).orElse(null);
        if (mounts == null) {
            return Map.of();
        }
        Map<String, String> nodes = new TreeMap<>();
        for (Task other : state.tasksOfSlot(task.getServiceId(), task.getSlot())) {
            // A pending task must assume that its predecessor is about to write.
            if (TaskStates.hasStarted(other)
                    || (EffectiveTaskState.isUnassigned(task) && DataLocator.mayHaveStarted(state, other))) {
                dataPaths(other).forEach(path -> nodes.put(path, other.getNodeId()));
            }
        }
        for (String path : mounts.data) {
            String recorded = mounts.recordedNodes.get(new SlotPath(task.getSlot(), path));
            if (recorded != null) {
                nodes.put(path, recorded);
            }
        }
        // The slot may have fallen back to its old task in this planning round, which the record does not show yet.
        for (Task other : state.tasksOfSlot(task.getServiceId(), task.getSlot())) {
            if (TaskStates.isDesired(other) && TaskStates.hasStarted(other)) {
                dataPaths(other).forEach(path -> nodes.put(path, other.getNodeId()));
            }
        }
        nodes.keySet().retainAll(mounts.data);
        return Collections.unmodifiableMap(nodes);
    }

    /** Empty if the task has no paths, or no choice of nodes. A one-off task uses the record of its origin. */
    private Optional<Mounts> mountsOf(Task task) {
        if (!task.getOnlyNodeId().isEmpty()) {
            return Optional.empty();
        }
        return mountsByRevision.computeIfAbsent(new RevisionId(task.getServiceId(), task.getRevision()),
                id -> state.revision(id.serviceId, id.number).map(Revision::getTask)
                        .filter(spec -> !BindSources.all(spec).isEmpty())
                        .flatMap(spec -> state.service(id.serviceId).map(service -> new Mounts(
                                state.service(service.getOneOff().getServiceId()).orElse(service), spec))));
    }

    private Map<Location, Set<User>> users() {
        if (users != null) {
            return users;
        }
        Map<Location, Set<User>> index = new HashMap<>();
        for (Service service : state.services()) {
            String id = service.getId();
            if (!service.hasGlobal()) {
                state.currentRevision(service).ifPresent(
                        revision -> addUser(index, id, revision.getTask(), state.liveTasksByNode(id).keySet()));
            }
            for (PathUse use : BindRecords.of(state, id).getUsesList()) {
                index.computeIfAbsent(new Location(use.getPath(), use.getNodeId()), _ -> new HashSet<>())
                        .add(new User(id, true, true));
            }
        }
        users = index;
        return index;
    }

    private static void addUser(Map<Location, Set<User>> index, String serviceId, TaskSpec spec, Set<String> nodeIds) {
        List<String> writable = BindSources.writable(spec);
        for (String path : BindSources.all(spec)) {
            for (String nodeId : nodeIds) {
                index.computeIfAbsent(new Location(path, nodeId), _ -> new HashSet<>())
                        .add(new User(serviceId, writable.contains(path), false));
            }
        }
    }

    /** The bind mounts of one spec, indexed because thousands of tasks may rate hundreds of nodes. */
    private final class Mounts {
        final TaskSpec spec;
        final PathCopies copies;
        final List<String> data;
        final Map<SlotPath, String> recordedNodes = new HashMap<>();
        /** For a job of one task, the only node on which long-running services write to each path. */
        final Map<String, String> followedNodes = new HashMap<>();
        private final String serviceId;
        private final int replicas;
        private final List<String> all;
        private final List<String> required;
        private final List<String> emptySomewhere;

        Mounts(Service service, TaskSpec spec) {
            this.serviceId = service.getId();
            this.replicas = service.getReplicated().getReplicas();
            this.spec = spec;
            this.copies = PathCopies.of(state, service);
            this.data = copies.dataPaths(spec);
            this.all = BindSources.all(spec);
            this.required = BindSources.required(spec);
            this.emptySomewhere = all.stream().filter(path -> copies.isAnywhere(path, PathCopy.Kind.EMPTY)
                    || (!required.contains(path) && copies.isAnywhere(path, PathCopy.Kind.MISSING))).toList();
            for (PathUse use : BindRecords.of(state, serviceId).getUsesList()) {
                use.getSlotsList()
                        .forEach(slot -> recordedNodes.put(new SlotPath(slot, use.getPath()), use.getNodeId()));
            }
            if (service.hasJob() && replicas == 1) {
                all.forEach(this::followWriters);
            }
        }

        private void followWriters(String path) {
            List<String> nodeIds = state.nodes().stream().map(Node::getId)
                    .filter(id -> otherUsers(id, path).anyMatch(user -> user.hasWritten
                            && state.service(user.serviceId).filter(Service::hasJob).isEmpty()))
                    .toList();
            if (nodeIds.size() == 1) {
                followedNodes.put(path, nodeIds.getFirst());
            }
        }

        boolean ties(String nodeId, String path) {
            return copies.kindOn(nodeId, path).tiesToNode(replicas);
        }

        Content contentOn(String nodeId, List<String> paths) {
            int weight = 0;
            boolean inUse = false;
            long changedMillis = 0;
            for (String path : paths) {
                Optional<PathCopy> copy = copies.on(nodeId, path);
                weight += copy.map(PathCopies::weight).orElse(0);
                inUse |= otherUsers(nodeId, path).anyMatch(User::hasWritten);
                if (copy.isPresent() && !copy.get().getShared()) {
                    changedMillis = Math.max(changedMillis, Timestamps.toMillis(copy.get().getChangedAt()));
                }
            }
            return new Content(weight, inUse, changedMillis);
        }

        /** Avoids a missing path. Favours content that no replica uses yet, and a service that shares a path. */
        int hint(String nodeId, int serviceTasks, boolean alone) {
            for (String path : required) {
                if (copies.is(nodeId, path, PathCopy.Kind.MISSING)) {
                    return -1;
                }
            }
            int hint = 0;
            for (String path : all) {
                if (serviceTasks == 0 && emptySomewhere.contains(path)
                        && copies.is(nodeId, path, PathCopy.Kind.CONTENT)) {
                    hint++;
                }
                if (alone && otherUsers(nodeId, path).anyMatch(user -> user.writes || data.contains(path))) {
                    hint++;
                }
            }
            return hint;
        }

        Set<String> bestNodes() {
            Constraints constraints = Constraints.of(spec.getPlacement());
            NavigableMap<Content, Set<String>> byContent = new TreeMap<>();
            for (Node node : state.nodes()) {
                if (constraints.isMetBy(node)) {
                    byContent.computeIfAbsent(contentOn(node.getId(), data), _ -> new TreeSet<>()).add(node.getId());
                }
            }
            byContent.remove(Content.NONE);
            return byContent.isEmpty() ? Set.of() : byContent.lastEntry().getValue();
        }

        /** Returns the other services whose data at the path a task would share only on this node. */
        private Stream<User> otherUsers(String nodeId, String path) {
            if (TaskTemplate.isTemplated(path) || !copies.kindOn(nodeId, path).tiesToNode(1)) {
                return Stream.empty();
            }
            return users().getOrDefault(new Location(path, nodeId), Set.of()).stream()
                    .filter(user -> !user.serviceId.equals(serviceId));
        }
    }
}
