package dev.mure.manager.planning;

import dev.mure.manager.planning.node.HeldNodes;
import dev.mure.manager.planning.service.ServiceLogins;
import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.placement.Platforms;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The objects that planners have to re-evaluate, because they changed or their timer is due. Including too many is
 * harmless; including too few is not.
 *
 * @param nodes node ids; the tasks on these nodes count as changed too
 * @param services the ids of services to re-evaluate as a whole
 * @param tasks task ids; some may have been deleted
 * @param objects the ids of named objects; some may have been deleted
 * @param sessions the ids of nodes of which only the session has changed. Few planners depend on that, and when a manager
 *     fails, it is most nodes
 */
public record Changes(SortedSet<String> nodes, SortedSet<String> services, SortedSet<String> tasks,
        SortedSet<String> objects, SortedSet<String> sessions) {

    public static final Changes NONE =
            new Changes(Collections.emptySortedSet(), Collections.emptySortedSet(), Collections.emptySortedSet());

    /** Creates a set of changes without named objects. */
    public Changes(SortedSet<String> nodes, SortedSet<String> services, SortedSet<String> tasks) {
        this(nodes, services, tasks, Collections.emptySortedSet());
    }

    /** Creates a set of changes without sessions. */
    public Changes(SortedSet<String> nodes, SortedSet<String> services, SortedSet<String> tasks,
            SortedSet<String> objects) {
        this(nodes, services, tasks, objects, Collections.emptySortedSet());
    }

    public Changes {
        sessions = Collections.unmodifiableSortedSet(sessions);
        objects = Collections.unmodifiableSortedSet(objects);
        nodes = Collections.unmodifiableSortedSet(nodes);
        services = Collections.unmodifiableSortedSet(services);
        tasks = Collections.unmodifiableSortedSet(tasks);
    }

    /** Returns all objects of the state, for the start of a term. */
    public static Changes everything(ClusterState state) {
        return new Changes(
                ids(state.nodes().stream().map(Node::getId)),
                ids(state.services().stream().map(Service::getId)),
                ids(state.tasks().stream().map(Task::getId)),
                ids(state.objects().stream().map(NamedObject::getId)));
    }

    /**
     * Returns the changes from one state to a later one. A service counts as changed only if the service or its rollout
     * changed, if one of its tasks or revisions was deleted, or if it is being removed; if only some of its tasks
     * changed, only those tasks are re-evaluated.
     *
     * <p>A task that was deleted while it used capacity on a node counts as changed too, and so do the other tasks in a
     * deleted task's slot, which may have been waiting for the deletion. So do tasks whose service got a new registry
     * login or new {@link TaskPolicies}, and gated tasks that may have been waiting for a removed service or a move. A
     * service whose exclusive mounts may have changed counts with the tasks of its unsteady slots. A change of the
     * cluster's settings affects everything.
     */
    public static Changes between(ClusterState before, StateDelta delta, ClusterState after) {
        if (delta.restored() || delta.cluster()) {
            return everything(after);
        }
        NavigableSet<String> services = ids(delta.services().stream().filter(id -> serviceChanged(before, after, id)));
        NavigableSet<String> tasks = new TreeSet<>(delta.tasks());
        for (String id : delta.removedTasks().keySet()) {
            before.task(id).ifPresent(task -> {
                services.add(task.getServiceId());
                if (TaskStates.occupiesNode(task)) {
                    tasks.add(id);
                }
                after.tasksOfSlot(task.getServiceId(), task.getSlot()).forEach(other -> tasks.add(other.getId()));
            });
        }
        ServiceLogins.affectedTasks(after, delta.objects()).map(Task::getId).forEach(tasks::add);
        delta.services().stream().filter(id -> policiesChanged(before, after, id))
                .forEach(id -> after.tasksOfService(id).forEach(task -> tasks.add(task.getId())));
        blockedByRemovals(before, delta, after).map(Task::getId).forEach(tasks::add);
        blockedByRuns(before, delta, after).map(Task::getId).forEach(tasks::add);
        for (String id : MountClassChanges.serviceIds(before, delta, after)) {
            services.add(id);
            // The task of a steady slot runs where it is, whichever mounts are exclusive.
            after.tasksOfSlots(id, after.slotIndex(id).unsteady()).stream().filter(TaskStates::isDesired)
                    .forEach(task -> tasks.add(task.getId()));
        }
        SortedSet<String> nodes = nodesOfMoves(delta, after);
        if (!nodes.isEmpty()) {
            after.unassignedTasks().forEach(task -> tasks.add(task.getId()));
        }
        SortedSet<String> sessions = new TreeSet<>();
        for (String id : delta.nodes()) {
            (differOnlyInSession(before.node(id), after.node(id)) ? sessions : nodes).add(id);
        }
        return new Changes(nodes, services, tasks, delta.objects(), sessions);
    }

    /** A node whose record is unchanged is in the delta for another reason. */
    private static boolean differOnlyInSession(Optional<Node> before, Optional<Node> after) {
        if (before.isEmpty() || after.isEmpty() || before.get().getSession().equals(after.get().getSession())) {
            return false;
        }
        Node expected =
                before.get().toBuilder().setMeta(after.get().getMeta()).setSession(after.get().getSession()).build();
        return expected.equals(after.get()) && HeldNodes.isHeld(before.get()) == HeldNodes.isHeld(after.get());
    }

    /** Returns the sources and targets of the changed moves, whose fences may have closed or opened. */
    private static SortedSet<String> nodesOfMoves(StateDelta delta, ClusterState after) {
        return ids(delta.objects().stream().flatMap(id -> after.object(id).stream()).map(NamedObject::getVolumeMove)
                .flatMap(move -> Stream.of(move.getSourceNodeId(), move.getTargetNodeId()))
                .filter(id -> !id.isEmpty()));
    }

    /**
     * Returns the gated tasks on nodes where a task has become, or ceased to be, a task of a removed service; also
     * the unassigned ones when such a service's revisions are deleted.
     */
    private static Stream<Task> blockedByRemovals(ClusterState before, StateDelta delta, ClusterState after) {
        List<String> removed = delta.services().stream().filter(id -> isRemoved(before, id) || isRemoved(after, id))
                .toList();
        if (removed.isEmpty()) {
            return Stream.empty();
        }
        Stream<Task> fencing = removed.stream().filter(id -> !isRemoved(before, id))
                .flatMap(id -> after.tasksOfService(id).stream())
                .filter(TaskStates::occupiesNode);
        Stream<Task> ended = Stream.concat(delta.tasks().stream(), delta.removedTasks().keySet().stream())
                .flatMap(id -> before.task(id).stream())
                .filter(task -> TaskStates.occupiesNode(task)
                        && after.task(task.getId()).filter(TaskStates::occupiesNode).isEmpty()
                        && (isRemoved(before, task.getServiceId()) || isRemoved(after, task.getServiceId())));
        Stream<Task> placed = Stream.concat(fencing, ended)
                .map(Task::getNodeId)
                .distinct()
                .flatMap(node -> after.tasksOnNode(node).stream());
        boolean revisionsDeleted =
                removed.stream().anyMatch(id -> after.revisionsOf(id).size() < before.revisionsOf(id).size());
        return Stream.concat(placed, revisionsDeleted ? after.unassignedTasks().stream() : Stream.empty())
                .filter(task -> task.getDesired().getState() == TaskState.TASK_STATE_READY);
    }

    /**
     * Returns the gated tasks that may have been waiting for the data of a task that has ended: any task for a
     * one-off task, and one-off tasks for any task. The data may be a volume that all nodes mount.
     */
    private static Stream<Task> blockedByRuns(ClusterState before, StateDelta delta, ClusterState after) {
        List<Task> ended = Stream.concat(delta.tasks().stream(), delta.removedTasks().keySet().stream())
                .flatMap(id -> before.task(id).stream())
                .filter(task -> TaskStates.occupiesNode(task)
                        && after.task(task.getId()).filter(TaskStates::occupiesNode).isEmpty()
                        && before.revision(task.getServiceId(), task.getRevision())
                                .filter(revision -> revision.getTask().getContainer().getMountsCount() > 0).isPresent())
                .toList();
        if (ended.isEmpty()) {
            return Stream.empty();
        }
        boolean runEnded =
                ended.stream()
                        .anyMatch(task -> before.service(task.getServiceId()).filter(Service::hasOneOff).isPresent());
        return after.services().stream().filter(service -> runEnded || service.hasOneOff())
                .flatMap(service -> after.tasksOfService(service.getId()).stream())
                .filter(task -> task.getDesired().getState() == TaskState.TASK_STATE_READY);
    }

    private static boolean isRemoved(ClusterState state, String serviceId) {
        return state.service(serviceId).filter(Service::getRemoved).isPresent();
    }

    private static boolean serviceChanged(ClusterState before, ClusterState after, String serviceId) {
        Optional<Service> service = after.service(serviceId);
        return service.filter(Service::getRemoved).isPresent()
                || !service.equals(before.service(serviceId))
                || !after.rollout(serviceId).equals(before.rollout(serviceId))
                || after.revisionsOf(serviceId).size() < before.revisionsOf(serviceId).size()
                || !platforms(after, serviceId).equals(platforms(before, serviceId))
                || hasFailedRequests(after, serviceId) != hasFailedRequests(before, serviceId);
    }

    private static boolean policiesChanged(ClusterState before, ClusterState after, String serviceId) {
        for (Revision revision : before.revisionsOf(serviceId)) {
            if (after.revision(serviceId, revision.getNumber())
                    .filter(changed -> !TaskPolicies.hasPolicies(changed.getTask(), revision.getTask())).isPresent()) {
                return true;
            }
        }
        return false;
    }

    /** A revision that no longer fails its requests may become stable. */
    private static boolean hasFailedRequests(ClusterState state, String serviceId) {
        return state.service(serviceId).flatMap(state::currentRevision)
                .filter(revision -> !revision.getFailedRequests().isEmpty()).isPresent();
    }

    /** An image may gain platforms without a new revision. */
    private static Optional<Platforms> platforms(ClusterState state, String serviceId) {
        return state.service(serviceId).flatMap(state::currentRevision).map(Platforms::of);
    }

    /** Returns the objects whose timers are due. */
    public static Changes due(Collection<TimerKey> timerKeys) {
        return new Changes(
                ids(timerKeys, TimerKey.Kind.NODE),
                ids(timerKeys, TimerKey.Kind.SERVICE),
                ids(timerKeys, TimerKey.Kind.TASK),
                ids(timerKeys, TimerKey.Kind.OBJECT),
                ids(timerKeys, TimerKey.Kind.SESSION));
    }

    public boolean isEmpty() {
        return nodes.isEmpty() && services.isEmpty() && tasks.isEmpty() && objects.isEmpty() && sessions.isEmpty();
    }

    public Changes plus(Changes other) {
        if (isEmpty()) {
            return other;
        }
        return other.isEmpty()
                ? this
                : new Changes(union(nodes, other.nodes), union(services, other.services), union(tasks, other.tasks),
                        union(objects, other.objects), union(sessions, other.sessions));
    }

    /** Returns these changes without the given objects. */
    Changes without(Set<TimerKey> timerKeys) {
        if (timerKeys.isEmpty() || isEmpty()) {
            return this;
        }
        return new Changes(without(nodes, TimerKey.Kind.NODE, timerKeys),
                without(services, TimerKey.Kind.SERVICE, timerKeys),
                without(tasks, TimerKey.Kind.TASK, timerKeys),
                without(objects, TimerKey.Kind.OBJECT, timerKeys),
                without(sessions, TimerKey.Kind.SESSION, timerKeys));
    }

    private static SortedSet<String> without(SortedSet<String> ids, TimerKey.Kind kind, Set<TimerKey> timerKeys) {
        return ids(ids.stream().filter(id -> !timerKeys.contains(new TimerKey(kind, id))));
    }

    /** Returns the existing nodes whose session may have changed, sorted by id. */
    public List<Node> sessionNodesIn(ClusterState state) {
        return existing(sessions.isEmpty() ? nodes : union(nodes, sessions), state::node);
    }

    /** Returns the changed tasks that still exist, including those on changed nodes, sorted by id. */
    public List<Task> tasksIn(ClusterState state) {
        if (nodes.isEmpty()) {
            return existing(tasks, state::task);
        }
        SortedSet<String> all = new TreeSet<>(tasks);
        nodes.forEach(node -> state.tasksOnNode(node).forEach(task -> all.add(task.getId())));
        return existing(all, state::task);
    }

    /** Returns the services to re-evaluate as a whole that still exist, sorted by id. */
    public List<Service> servicesIn(ClusterState state) {
        return existing(services, state::service);
    }

    /** Returns the changed services and the services of changed tasks, sorted by id. */
    public List<Service> affectedServicesIn(ClusterState state) {
        SortedSet<String> all = new TreeSet<>(services);
        tasksIn(state).forEach(task -> all.add(task.getServiceId()));
        return existing(all, state::service);
    }

    /**
     * Returns the slots of the changed tasks, except in services that are being removed; sorted by service, then slot
     * number.
     */
    public List<Slot> slotsIn(ClusterState state) {
        SortedSet<SlotId> ids = new TreeSet<>();
        tasksIn(state).forEach(task -> ids.add(new SlotId(task.getServiceId(), task.getSlot())));
        List<Slot> slots = new ArrayList<>(ids.size());
        for (SlotId id : ids) {
            if (state.service(id.serviceId()).filter(service -> !service.getRemoved()).isPresent()) {
                slots.add(Slot.of(state, id));
            }
        }
        return slots;
    }

    /**
     * Uses a loop, which costs a fraction of a stream here: every planner calls this in every pass, usually for one or
     * two objects.
     */
    private static <T> List<T> existing(SortedSet<String> ids, Function<String, Optional<T>> lookup) {
        List<T> found = new ArrayList<>(ids.size());
        for (String id : ids) {
            lookup.apply(id).ifPresent(found::add);
        }
        return found;
    }

    private static NavigableSet<String> ids(Collection<TimerKey> timerKeys, TimerKey.Kind kind) {
        return ids(timerKeys.stream().filter(key -> key.kind() == kind).map(TimerKey::id));
    }

    private static NavigableSet<String> ids(Stream<String> ids) {
        return ids.collect(Collectors.toCollection(TreeSet::new));
    }

    private static SortedSet<String> union(SortedSet<String> first, SortedSet<String> second) {
        SortedSet<String> all = new TreeSet<>(first);
        all.addAll(second);
        return all;
    }
}
