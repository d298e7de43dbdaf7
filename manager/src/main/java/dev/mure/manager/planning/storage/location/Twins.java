package dev.mure.manager.planning.storage.location;

import dev.mure.manager.planning.service.ImportPhases;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.spec.MountWriters;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.placement.Constraints;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Mount;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * Finds the <em>twins</em> of a service: other services with the same repository and program that write one of its
 * sources. Where the mount is exclusive for either, their tasks take turns on the data. Jobs are no twins.
 */
public record Twins(ClusterState state) {

    /** A twin, and the data that both services write. */
    public record Sharing(Service twin, MountedData data) {}

    /** A revision of a twin, and the mounts at which the service and it write a source that allows one writer. */
    private record Rival(Service service, Revision revision, Mount own, Mount other) {}

    /** Tells a database from a tool in the same image, such as a loop that dumps it. */
    public static boolean haveSameProgram(Revision first, Revision second) {
        ContainerSpec one = first.getTask().getContainer();
        ContainerSpec other = second.getTask().getContainer();
        return program(one).equals(program(other)) && haveSameRepository(one, other);
    }

    static boolean haveSameRepository(ContainerSpec first, ContainerSpec second) {
        return ImageName.parse(first.getImage()).hasSameRepository(ImageName.parse(second.getImage()));
    }

    /** Empty for the image's own program, however the command spells it. */
    private static List<String> program(ContainerSpec container) {
        return container.getCommandCount() == 0 && !ImageVolumes.replacesProgram(container, "")
                ? List.of()
                : Stream.concat(container.getCommandList().stream(), container.getArgsList().stream().limit(1))
                        .toList();
    }

    /** True if the tasks of the services' current revisions could not run together on one copy of their data. */
    public boolean takeTurns(Service first, Service second) {
        return state.currentRevision(first).stream().flatMap(revision -> rivals(first, revision)).anyMatch(
                rival -> rival.service.equals(second) && rival.revision.getNumber() == second.getRevision());
    }

    /** True if a task of the revision may have to wait for a twin on some node. */
    boolean mayBlock(Service service, Revision revision) {
        return rivals(service, revision).findAny().isPresent();
    }

    /** Returns a twin's task that writes data which the task would have on the node, or has the first claim to it. */
    Optional<ServiceFence.Blocker> blockerOn(String nodeId, Task task) {
        Service service = state.service(task.getServiceId()).orElse(null);
        Revision revision = state.revision(task.getServiceId(), task.getRevision()).orElse(null);
        // An import starts the tasks as the swarm had them.
        if (service == null || revision == null || ImportPhases.isInProgress(service)) {
            return Optional.empty();
        }
        for (Rival rival : rivals(service, revision).toList()) {
            MountedData data = MountedData.of(state, task, rival.own, nodeId);
            for (Task other : state.tasksOfService(rival.service.getId())) {
                if (other.getRevision() == rival.revision.getNumber()
                        && claimedNode(other, rival, isOlder(rival.service, service), task, nodeId)
                                .filter(node -> MountedData.of(state, other, rival.other, node).equals(data))
                                .isPresent()) {
                    return Optional.of(new ServiceFence.Blocker(other, data.claim()));
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the node on which a twin's task keeps the given task off its data. Of two tasks that one plan could start
     * together, because both are gated or both lack only a node, that of the older service goes first.
     */
    private Optional<String> claimedNode(Task other, Rival rival, boolean isOlder, Task task, String nodeId) {
        if (mayWrite(other)) {
            // Nobody can let a removed service share any more, so the WriterFence alone decides on its lost tasks.
            return Optional.of(other.getNodeId())
                    .filter(_ -> !rival.service.getRemoved() || !EffectiveTaskState.isLost(state, other));
        }
        if (!isOlder || TaskStates.isTerminal(other) || other.getDesired().getState() != task.getDesired().getState()) {
            return Optional.empty();
        }
        if (!other.getNodeId().isEmpty()) {
            return Optional.of(other.getNodeId());
        }
        return other.getDesired().getState() == TaskState.TASK_STATE_READY
                ? state.task(other.getPredecessorId()).map(Task::getNodeId)
                : state.node(nodeId).filter(node -> Constraints.areMet(rival.revision.getTask().getPlacement(), node))
                        .map(Node::getId);
    }

    /** True if the mount's source has a twin, whatever the classes are. */
    boolean exist(Service service, Revision revision, Mount mount) {
        return otherWriters(service, mount).filter(other -> !other.getRemoved())
                .flatMap(other -> state.currentRevision(other).stream())
                .anyMatch(
                        current -> writing(current, mount).findAny().isPresent() && haveSameProgram(revision, current));
    }

    /** Returns a twin whose tasks have been let start on the same data as the service's, at the mount's source. */
    public Optional<Sharing> sharingNow(Service service, Mount mount) {
        return sharing(service, mount, (_, task) -> mayWrite(task) && TaskStates.isDesired(task));
    }

    /** Unlike {@link #sharingNow}, also counts a service that is between two tasks. One with 0 replicas has handed over. */
    boolean haveShared(Service service, Mount mount) {
        return sharing(service, mount,
                (owner, task) -> TaskStates.hasStarted(task)
                        && (owner.hasGlobal() || owner.getReplicated().getReplicas() > 0))
                .isPresent();
    }

    private Optional<Sharing> sharing(Service service, Mount mount, BiPredicate<Service, Task> counts) {
        List<Service> others = otherWriters(service, mount).filter(other -> !other.getRemoved()).toList();
        Map<MountedData, Set<Revision>> own = others.isEmpty() ? Map.of() : writers(service, mount, counts);
        return others.stream().flatMap(other -> writers(other, mount, counts).entrySet().stream()
                .filter(theirs -> own.getOrDefault(theirs.getKey(), Set.of()).stream().anyMatch(
                        revision -> theirs.getValue().stream().anyMatch(each -> haveSameProgram(revision, each))))
                .map(theirs -> new Sharing(other, theirs.getKey()))).findFirst();
    }

    private Map<MountedData, Set<Revision>> writers(Service service, Mount source, BiPredicate<Service, Task> counts) {
        Map<MountedData, Set<Revision>> writers = new LinkedHashMap<>();
        for (Task task : state.tasksOfService(service.getId())) {
            if (counts.test(service, task)) {
                state.revision(service.getId(), task.getRevision())
                        .ifPresent(revision -> writing(revision, source).forEach(mount -> writers
                                .computeIfAbsent(MountedData.of(state, task, mount, task.getNodeId()),
                                        _ -> new HashSet<>())
                                .add(revision)));
            }
        }
        return writers;
    }

    private Stream<Rival> rivals(Service service, Revision revision) {
        return MountWriters.writtenMounts(revision.getTask()).flatMap(own -> otherWriters(service, own)
                .flatMap(other -> state.revisionsOf(other.getId()).stream()
                        .flatMap(theirs -> writing(theirs, own).map(mount -> new Rival(other, theirs, own, mount)))))
                .filter(rival -> (MountClasses.isExclusive(state, service, revision, rival.own)
                        || MountClasses.isExclusive(state, rival.service, rival.revision, rival.other))
                        && haveSameProgram(revision, rival.revision));
    }

    /** Includes removed services, whose tasks may still run. */
    private Stream<Service> otherWriters(Service service, Mount mount) {
        return service.hasJob() || MountWriters.isPerService(mount)
                ? Stream.empty()
                : MountWriters.mounting(state, mount.getSource())
                        .filter(other -> !other.getId().equals(service.getId()) && !other.hasJob());
    }

    private static Stream<Mount> writing(Revision revision, Mount source) {
        return MountWriters.writtenMounts(revision.getTask())
                .filter(mount -> MountWriters.haveSameSource(mount, source));
    }

    /** A task on a node that is down counts, because the node may only be cut off. */
    private boolean mayWrite(Task task) {
        return TaskStates.occupiesNode(task) && task.getDesired().getState() != TaskState.TASK_STATE_READY
                && state.node(task.getNodeId()).isPresent();
    }

    private static boolean isOlder(Service first, Service second) {
        return Comparator.comparingLong((Service service) -> service.getMeta().getCreatedVersion())
                .thenComparing(Service::getId).compare(first, second) < 0;
    }
}
