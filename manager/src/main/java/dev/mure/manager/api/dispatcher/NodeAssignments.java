package dev.mure.manager.api.dispatcher;

import dev.mure.manager.planning.AgentCompatibility;
import dev.mure.manager.planning.ServiceLogins;
import dev.mure.manager.planning.storage.VolumeDeletions;
import dev.mure.manager.planning.traffic.HeldStops;
import dev.mure.manager.planning.traffic.CompatiblePorts;
import dev.mure.manager.state.limits.MessageChunks;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.spec.TaskName;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Assignment;
import dev.mure.v1.Assignments;
import dev.mure.v1.Cluster;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.FileContent;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What one session has sent of its node's tasks, and hence what it still has to send. Compares whole states, so it does not matter
 * how many changes lie between two looks. Used by one thread.
 */
final class NodeAssignments {
    private static final Comparator<Task> OLDEST_FIRST =
            Comparator.comparingLong((Task task) -> task.getMeta().getCreatedVersion()).thenComparing(Task::getId);

    private final String nodeId;
    private final Map<String, Assignment> sent = new HashMap<>();
    private NodeFiles files = new NodeFiles();
    private Set<String> volumesSent = Set.of();
    /** As it was when they were looked for. */
    private ClusterState volumesSeen = ClusterState.empty();

    NodeAssignments(String nodeId) {
        this.nodeId = nodeId;
    }

    /**
     * Every task of the node, in as many messages as it takes: an agent goes on with the list as long as there is more.
     *
     * @param formerNodes
     *            whose containers go first
     */
    List<Assignments> complete(ClusterState state, List<String> formerNodes) {
        sent.clear();
        files = new NodeFiles();
        volumesSent = Set.of();
        volumesSeen = ClusterState.empty();
        List<Task> tasks = tasks(state);
        List<Assignment> all = new ArrayList<>();
        for (Task task : tasks) {
            Assignment assignment = assignment(state, task);
            sent.put(task.getId(), comparable(assignment));
            all.add(assignment);
        }
        List<List<Assignment>> parts = MessageChunks.of(all, Integer.MAX_VALUE);
        List<Assignments.Builder> messages = new ArrayList<>(files(state, tasks));
        for (List<Assignment> part : parts) {
            messages.add(headed(state).addAllChanged(part));
        }
        messages.forEach(message -> message.setMore(true));
        messages.getFirst().setComplete(true).addAllFormerNodeIds(formerNodes);
        messages.getLast().setMore(false).addAllVolumesToDelete(volumesToDelete(state));
        return messages.stream().map(Assignments.Builder::build).toList();
    }

    /** They go first: a task may start as soon as it is told. */
    private List<Assignments.Builder> files(ClusterState state, List<Task> tasks) {
        List<FileContent> changes = files.changes(state, tasks);
        return changes.isEmpty()
                ? List.of()
                : MessageChunks.of(changes, Integer.MAX_VALUE).stream().map(part -> headed(state).addAllFiles(part)).toList();
    }

    /** What differs from what was sent; nothing if nothing does. */
    List<Assignments> changes(ClusterState state) {
        List<Task> tasks = tasks(state);
        return changes(state, tasks, sent.keySet(), files(state, tasks));
    }

    /** The same where only these tasks have changed since the last look. */
    List<Assignments> changes(ClusterState state, Set<String> taskIds) {
        List<Task> tasks = toTell(state, taskIds.stream().flatMap(id -> state.task(id).stream()));
        // Which files a node needs follows from all its tasks.
        boolean withFiles = !files.isEmpty() || tasks.stream().anyMatch(task -> NodeFiles.hasAny(state, task));
        return changes(state, tasks, taskIds, withFiles ? files(state, tasks(state)) : List.of());
    }

    /** @param maybeGone ids that are no longer to be known unless they are among the tasks */
    private List<Assignments> changes(ClusterState state, List<Task> tasks, Set<String> maybeGone,
            List<Assignments.Builder> fileMessages) {
        Set<String> gone = new HashSet<>(maybeGone);
        List<Assignment> changed = new ArrayList<>();
        for (Task task : tasks) {
            gone.remove(task.getId());
            Assignment assignment = assignment(state, task);
            Assignment comparable = comparable(assignment);
            if (!isKnown(comparable, sent.put(task.getId(), comparable))) {
                changed.add(assignment);
            }
        }
        List<String> forgotten =
                gone.stream().filter(id -> sent.containsKey(id) && state.task(id).isEmpty()).sorted().toList();
        gone.forEach(sent::remove);
        List<Assignments> messages = new ArrayList<>(fileMessages.stream().map(Assignments.Builder::build).toList());
        List<String> volumes = volumesToDelete(state);
        if (changed.isEmpty() && forgotten.isEmpty() && volumes.isEmpty()) {
            return messages;
        }
        List<String> first = forgotten;
        for (List<Assignment> part : MessageChunks.of(changed, Integer.MAX_VALUE)) {
            messages.add(headed(state).addAllChanged(part)
                    .addAllForgottenTaskIds(first)
                    .addAllVolumesToDelete(volumes)
                    .build());
            first = List.of();
            volumes = List.of();
        }
        return messages;
    }

    /** Those that the agent was not told of. */
    private List<String> volumesToDelete(ClusterState state) {
        if (state.hasObjectsOf(volumesSeen)) {
            return List.of();
        }
        Set<String> before = volumesSent;
        volumesSeen = state;
        volumesSent = VolumeDeletions.on(state, nodeId);
        return volumesSent.stream().filter(name -> !before.contains(name)).toList();
    }

    private List<Task> tasks(ClusterState state) {
        return toTell(state, state.tasksOnNode(nodeId).stream());
    }

    /**
     * The oldest first: a task may have to wait for the end of an older one, which the agent must know by then. Those that the agent would
     * make otherwise than they ask for are left out; they are about to be moved.
     */
    private List<Task> toTell(ClusterState state, Stream<Task> tasks) {
        return tasks.filter(task -> task.getNodeId().equals(nodeId) && !AgentCompatibility.lacking(state, task))
                .sorted(OLDEST_FIRST)
                .toList();
    }

    private static Assignments.Builder headed(ClusterState state) {
        return Assignments.newBuilder()
                .setClusterEpoch(state.cluster().map(Cluster::getEpoch).orElse(0L))
                .setAppliedIndex(state.index());
    }

    /** A task that no manager knew has no service, and is there only to be removed. */
    private static Assignment assignment(ClusterState state, Task task) {
        Assignment.Builder assignment = Assignment.newBuilder()
                .setTaskId(task.getId())
                .setServiceId(task.getServiceId())
                .setRevision(task.getRevision())
                .setSlot(task.getSlot())
                .setDesired(HeldStops.order(state, task))
                .setShutdownDelayed(HeldStops.isDelayed(state, task))
                .addAllAddresses(task.getAddressesList())
                .setObserved(task.getStatus().getState())
                .setContainer(task.getStatus().getContainer());
        if (!task.getOnlyNodeId().isEmpty()) {
            assignment.setTaskName(TaskName.of(state, task));
        }
        NodeDescription agent = state.node(task.getNodeId()).map(Node::getDescription)
                .orElseGet(NodeDescription::getDefaultInstance);
        state.service(task.getServiceId()).ifPresent(service -> addService(assignment, service, agent));
        state.revision(task.getServiceId(), task.getRevision())
                .ifPresent(revision -> assignment.setSpec(ExpandedSpec.of(state, task))
                        .setImageDigest(revision.getImageDigest()));
        if (ExpandedSpec.hasTemplateFiles(assignment.getSpec().getContainer())) {
            state.service(task.getServiceId()).map(Service::getLabelsList).ifPresent(assignment::addAllServiceLabels);
            assignment.setNodeHostname(ExpandedSpec.nodeHostname(state, task));
        }
        if (TaskStates.wanted(task) && TaskStates.before(task.getStatus().getState(), TaskState.TASK_STATE_READY)) {
            ServiceLogins.find(state, task.getServiceId(), assignment.getSpec().getContainer().getImage())
                    .ifPresent(assignment::setRegistryLogin);
        }
        return assignment.build();
    }

    private static void addService(Assignment.Builder assignment, Service service, NodeDescription agent) {
        EndpointSpec endpoint = service.getEndpoint();
        assignment.setServiceName(service.getName())
                .addAllEndpointPorts(CompatiblePorts.of(agent, endpoint.getPortsList()));
        if (endpoint.hasDrainPeriod()) {
            assignment.setDrainPeriod(endpoint.getDrainPeriod());
        }
    }

    /** A newer login is news for a task that is still to be prepared; one that is has no more need of any. */
    private static boolean isKnown(Assignment comparable, @Nullable Assignment before) {
        return comparable.equals(before) || (before != null && !comparable.hasRegistryLogin()
                && comparable.equals(before.toBuilder().clearRegistryLogin().build()));
    }

    /**
     * What the agent said itself is not told back to it, except that the task ended: others may have decided that. A digest that
     * became known after the task was sent is of no use to it: it prepares what the tag said. Other labels are for the next task.
     */
    private static Assignment comparable(Assignment assignment) {
        Assignment.Builder comparable = assignment.toBuilder()
                .clearImageDigest()
                .clearContainer()
                .clearServiceLabels();
        return TaskStates.ended(assignment.getObserved())
                ? comparable.setObserved(TaskState.TASK_STATE_COMPLETE).build()
                : comparable.clearObserved().build();
    }
}
