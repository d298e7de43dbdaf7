package dev.mure.manager.operations.stack;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.planning.network.NodeContainers;
import dev.mure.manager.planning.storage.location.VolumeTakeovers;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.AttachedContainers;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.Mount;
import dev.mure.v1.PathCopy;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.VolumesFound;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;

/**
 * Simulates the agents, disks and databases of a {@link StackScenario}, and follows every acknowledged write. It knows
 * no class of a mount. A task of the repository {@code db} is a database with its files at {@code path}; all databases
 * of one slot number are meant to be the same one.
 */
final class SimulatedDatabases implements AgentQueries {

    /** Directories below this one are the same on all nodes. */
    static final String SHARE = "/nfs/";
    private static final long TICK_MILLIS = 2_500;

    /** @param node empty for shared storage */
    private record Place(String node, String name) {}

    private final StackScenario shop;
    private final String path;
    private final Map<Place, Set<Integer>> disks = new HashMap<>();
    /** The place of each prepared database. */
    private final Map<String, Place> places = new HashMap<>();
    /** A task on a node that is cut off keeps running. */
    private final Map<String, Task> running = new TreeMap<>();
    private final Map<Integer, Set<Integer>> acknowledgedBySlot = new HashMap<>();
    private final Set<String> silent = new HashSet<>();
    private final SequencedSet<String> losses = new LinkedHashSet<>();
    private int lastWrite;

    SimulatedDatabases(StackScenario shop, String path) {
        this.shop = shop;
        this.path = path;
        List.of("n1", "n2").forEach(this::connect);
    }

    List<String> losses() {
        return List.copyOf(losses);
    }

    boolean hasWrites() {
        return lastWrite > 0;
    }

    Optional<String> nodeOfDatabase() {
        return running.values().stream().map(Task::getNodeId).findFirst();
    }

    /** Gives a volume the content of an earlier installation, which Mure has never run. */
    void install(String node, String volume) {
        disks.computeIfAbsent(new Place(node, volume), _ -> new HashSet<>()).add(++lastWrite);
        acknowledgedBySlot.computeIfAbsent(1, _ -> new HashSet<>()).add(lastWrite);
    }

    void cutOff(String node) {
        silent.add(node);
        shop.cluster.nodeDown(node);
    }

    void connect(String node) {
        silent.remove(node);
        shop.cluster.report(node, description -> description.setRuntime("docker"));
    }

    void crashDatabases() {
        List.copyOf(running.values()).stream().filter(task -> !silent.contains(task.getNodeId()))
                .forEach(task -> report(task, TaskState.TASK_STATE_FAILED));
    }

    void run(int seconds) {
        for (long millis = 0; millis < seconds * 1_000L; millis += TICK_MILLIS) {
            while (stepAgents()) {
                write();
            }
            write();
            reportVolumes();
            shop.cluster.advance(TICK_MILLIS);
            shop.reconcile();
        }
    }

    private void write() {
        Set<Place> written = new HashSet<>();
        for (Task task : running.values()) {
            Place place = Objects.requireNonNull(places.get(task.getId()));
            Set<Integer> disk = disks.computeIfAbsent(place, _ -> new HashSet<>());
            Set<Integer> acknowledged = acknowledgedBySlot.computeIfAbsent(task.getSlot(), _ -> new HashSet<>());
            if (!written.add(place)) {
                losses.add("two databases write " + place);
            } else if (!disk.containsAll(acknowledged)) {
                losses.add("a database runs on " + place + ", which lacks writes");
            }
            disk.add(++lastWrite);
            acknowledged.add(lastWrite);
        }
    }

    private boolean stepAgents() {
        // An agent stops a task that the managers have given up while its node was away.
        running.values().removeIf(task -> !silent.contains(task.getNodeId())
                && shop.state().task(task.getId()).filter(stored -> !TaskStates.isTerminal(stored)).isEmpty());
        boolean stepped = false;
        for (String id : shop.state().tasks().stream().map(Task::getId).toList()) {
            Optional<Task> task = shop.state().task(id)
                    .filter(found -> TaskStates.occupiesNode(found) && !silent.contains(found.getNodeId()));
            Optional<TaskState> next = task.flatMap(this::nextState);
            next.ifPresent(state -> report(task.orElseThrow(), state));
            stepped |= next.isPresent();
        }
        return stepped;
    }

    private Optional<TaskState> nextState(Task task) {
        TaskState observed = task.getStatus().getState();
        if (!TaskStates.isDesired(task)) {
            return Optional.of(TaskState.TASK_STATE_SHUTDOWN);
        }
        if (TaskStates.isBefore(observed, TaskState.TASK_STATE_READY)) {
            return Optional.of(TaskState.TASK_STATE_READY);
        }
        boolean mayStart = task.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                && shop.state().task(task.getDesired().getStartAfterStopOf()).map(TaskStates::isTerminal).orElse(true);
        return Optional.of(TaskState.TASK_STATE_RUNNING)
                .filter(_ -> mayStart && observed == TaskState.TASK_STATE_READY);
    }

    private void report(Task task, TaskState state) {
        boolean isDatabase = isDatabase(imageOf(task));
        if (isDatabase && state == TaskState.TASK_STATE_READY) {
            places.put(task.getId(), placeOf(task));
        }
        boolean started = running.remove(task.getId()) != null || state == TaskState.TASK_STATE_RUNNING;
        if (isDatabase && state == TaskState.TASK_STATE_RUNNING) {
            running.put(task.getId(), task);
        }
        shop.report(task, TaskStatus.newBuilder().setState(state).setContainer(ContainerStatus.newBuilder()
                .setStarted(started).addAllImageVolumes(isDatabase ? List.of(path) : List.of())));
    }

    private Place placeOf(Task task) {
        Optional<Mount> mount = ExpandedSpec.of(shop.state(), task).getContainer().getMountsList().stream()
                .filter(found -> found.getTarget().equals(path)).findFirst();
        if (mount.isEmpty()) {
            // As the agent reads its assignment.
            Optional<Place> takenOver = VolumeTakeovers.of(shop.state(), task).filter(takeover -> shop.state()
                    .task(takeover.getTaskId())
                    .map(donor -> imageOf(donor).equals(imageOf(task))
                            ? takeover.getPathsList()
                            : takeover.getLastingPathsList())
                    .filter(paths -> paths.contains(path)).isPresent())
                    .map(takeover -> places.get(takeover.getTaskId()));
            return takenOver.orElse(new Place(task.getNodeId(), "task " + task.getId()));
        }
        String source = mount.get().getSource();
        boolean shared = source.startsWith(SHARE) || mount.get().getVolumeOptions().hasDriverConfig();
        return new Place(shared ? "" : task.getNodeId(), source.isEmpty() ? "task " + task.getId() : source);
    }

    private String imageOf(Task task) {
        return shop.state().revision(task.getServiceId(), task.getRevision())
                .map(revision -> revision.getTask().getContainer().getImage()).orElse("");
    }

    private static boolean isDatabase(String image) {
        return image.matches("(.*/)?db[:@].*");
    }

    private void reportVolumes() {
        for (String node : List.of("n1", "n2")) {
            AttachedContainers report = AttachedContainers.newBuilder().addAllVolumes(disks.keySet().stream()
                    .filter(place -> place.node.equals(node) && place.name.matches("[\\w-]+")).map(Place::name).sorted()
                    .toList()).build();
            NodeContainers.update(shop.state(), node, report).filter(_ -> !silent.contains(node))
                    .ifPresent(mutation -> shop.commit(List.of(mutation)));
        }
    }

    @Override
    public AgentResponse query(String nodeId, AgentQuery query, Duration timeout) throws StatusException {
        if (silent.contains(nodeId)) {
            throw Status.DEADLINE_EXCEEDED.asException();
        }
        AgentResponse.Builder response = AgentResponse.newBuilder();
        if (query.hasFindVolumes()) {
            VolumesFound.Builder found = response.getVolumesFoundBuilder();
            query.getFindVolumes().getVolumesList().stream()
                    .filter(name -> name.startsWith("/") || hasContent(nodeId, name))
                    .forEach(name -> found.addCopiesBuilder().setVolume(name));
        } else if (query.hasFindMissingPaths()) {
            query.getFindMissingPaths().getPathsList().forEach(name -> response.addPathCopiesBuilder().setPath(name)
                    .setShared(name.startsWith(SHARE))
                    .setKind(hasContent(nodeId, name) ? PathCopy.Kind.CONTENT : PathCopy.Kind.EMPTY));
        } else if (query.hasDescribeImage()) {
            response.getImageDetailsBuilder()
                    .addAllVolumes(isDatabase(query.getDescribeImage().getImage()) ? List.of(path) : List.of());
        } else {
            response.getImageFoundBuilder();
        }
        return response.build();
    }

    private boolean hasContent(String node, String name) {
        return disks.containsKey(new Place(node, name)) || disks.containsKey(new Place("", name));
    }
}
