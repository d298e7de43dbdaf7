package dev.mure.manager.api.dispatcher;

import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.node.AgentCompatibility;
import dev.mure.manager.planning.rollout.RoleQueries;
import dev.mure.manager.planning.schedule.RunTimers;
import dev.mure.manager.planning.service.KeptLogs;
import dev.mure.manager.planning.service.ServiceLogins;
import dev.mure.manager.planning.storage.location.UsedVolumes;
import dev.mure.manager.planning.storage.location.VolumeDeletions;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.planning.storage.location.VolumeTakeovers;
import dev.mure.manager.planning.traffic.CompatiblePorts;
import dev.mure.manager.planning.traffic.DeferredStops;
import dev.mure.manager.planning.traffic.DomainReadiness;
import dev.mure.manager.planning.traffic.TaskDrains;
import dev.mure.manager.planning.traffic.TaskTargets;
import dev.mure.manager.state.history.History;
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
import dev.mure.v1.ImagePulls;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.OneOff;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the assignments that one session has sent, and computes the ones still to send. Compares whole states, so the
 * number of changes between two calls does not matter. Not thread-safe.
 */
final class NodeAssignments {
    private static final Comparator<Task> OLDEST_FIRST =
            Comparator.comparingLong((Task task) -> task.getMeta().getCreatedVersion()).thenComparing(Task::getId);

    private final String nodeId;
    private final Map<String, Assignment> sent = new HashMap<>();
    private NodeFiles files = new NodeFiles();
    private NodePulls pulls = new NodePulls();
    private Set<String> sentVolumes = Set.of();
    /** The state in which volume deletions were last checked. */
    private ClusterState volumesCheckedState = ClusterState.empty();

    NodeAssignments(String nodeId) {
        this.nodeId = nodeId;
    }

    /**
     * Returns the node's complete assignment set, split into as many messages as needed; all but the last have
     * {@code more} set.
     *
     * @param formerNodes the predecessor nodes whose containers must be removed first
     */
    List<Assignments> complete(ClusterState state, List<String> formerNodes) {
        sent.clear();
        files = new NodeFiles();
        pulls = new NodePulls();
        sentVolumes = Set.of();
        volumesCheckedState = ClusterState.empty();
        List<Task> tasks = tasks(state);
        List<Assignment> assignments = new ArrayList<>();
        for (Task task : tasks) {
            Assignment assignment = assignment(state, task);
            sent.put(task.getId(), comparable(assignment));
            assignments.add(assignment);
        }
        List<List<Assignment>> chunks = MessageChunks.of(assignments, Integer.MAX_VALUE);
        List<Assignments.Builder> messages = new ArrayList<>(fileMessages(state, tasks));
        for (List<Assignment> chunk : chunks) {
            messages.add(newMessage(state).addAllChanged(chunk));
        }
        messages.forEach(message -> message.setMore(true));
        messages.getFirst().setComplete(true).addAllFormerNodeIds(formerNodes);
        pulls.changes(state, tasks, Set.of()).ifPresent(messages.getLast()::setPullAhead);
        messages.getLast().setMore(false).addAllVolumesToDelete(volumesToDelete(state));
        return messages.stream().map(Assignments.Builder::build).toList();
    }

    /**
     * Returns the messages with secrets and configs. They precede the assignments, because a task may start as soon as
     * its assignment arrives.
     */
    private List<Assignments.Builder> fileMessages(ClusterState state, List<Task> tasks) {
        List<FileContent> changes = files.changes(state, tasks);
        return changes.isEmpty()
                ? List.of()
                : MessageChunks.of(changes, Integer.MAX_VALUE).stream()
                        .map(chunk -> newMessage(state).addAllFiles(chunk)).toList();
    }

    /** Returns the differences from the assignments already sent; empty if there are none. */
    List<Assignments> changes(ClusterState state) {
        List<Task> tasks = tasks(state);
        return changes(state, tasks, sent.keySet(), fileMessages(state, tasks));
    }

    /** Returns the differences, given that only these tasks have changed since the last call. */
    List<Assignments> changes(ClusterState state, Set<String> taskIds) {
        List<Task> tasks = assignable(state, taskIds.stream().flatMap(id -> state.task(id).stream()));
        // The files that a node needs depend on all of its tasks.
        boolean withFiles = !files.isEmpty() || tasks.stream().anyMatch(task -> NodeFiles.hasAny(state, task));
        return changes(state, tasks, taskIds, withFiles ? fileMessages(state, tasks(state)) : List.of());
    }

    /**
     * @param maybeGone ids to drop from the sent set unless they are in {@code tasks}
     */
    private List<Assignments> changes(ClusterState state, List<Task> tasks, Set<String> maybeGone,
            List<Assignments.Builder> fileMessages) {
        Set<String> gone = new HashSet<>(maybeGone);
        List<Assignment> changed = new ArrayList<>();
        for (Task task : tasks) {
            gone.remove(task.getId());
            Assignment assignment = assignment(state, task);
            Assignment comparable = comparable(assignment);
            if (!isUpToDate(comparable, sent.put(task.getId(), comparable))) {
                changed.add(assignment);
            }
        }
        List<String> deleted =
                gone.stream().filter(id -> sent.containsKey(id) && state.task(id).isEmpty()).sorted().toList();
        gone.forEach(sent::remove);
        List<Assignments> messages = new ArrayList<>(fileMessages.stream().map(Assignments.Builder::build).toList());
        List<String> volumes = volumesToDelete(state);
        Optional<ImagePulls> images = pulls.changes(state, tasks, gone);
        if (changed.isEmpty() && deleted.isEmpty() && volumes.isEmpty() && images.isEmpty()) {
            return messages;
        }
        List<String> deletedIds = deleted;
        for (List<Assignment> chunk : MessageChunks.of(changed, Integer.MAX_VALUE)) {
            messages.add(newMessage(state).addAllChanged(chunk)
                    .addAllDeletedTaskIds(deletedIds)
                    .addAllVolumesToDelete(volumes)
                    .build());
            deletedIds = List.of();
            volumes = List.of();
        }
        // Last, because the agent cancels a withdrawn pull unless it already has a task with that image.
        images.ifPresent(all -> messages.add(messages.removeLast().toBuilder().setPullAhead(all).build()));
        return messages;
    }

    /** Returns the volume deletions that have not been sent to the agent yet. */
    private List<String> volumesToDelete(ClusterState state) {
        if (state.hasSameObjects(volumesCheckedState)) {
            return List.of();
        }
        Set<String> previous = sentVolumes;
        volumesCheckedState = state;
        sentVolumes = VolumeDeletions.pendingOn(state, nodeId);
        return sentVolumes.stream().filter(name -> !previous.contains(name)).toList();
    }

    private List<Task> tasks(ClusterState state) {
        return assignable(state, state.tasksOnNode(nodeId).stream());
    }

    /**
     * Sorts the node's tasks oldest first, because a task may have to wait for an older task to exit, which the agent
     * must already have received. Omits tasks whose spec the agent cannot honour; they are about to be moved.
     */
    private List<Task> assignable(ClusterState state, Stream<Task> tasks) {
        return tasks.filter(task -> task.getNodeId().equals(nodeId) && !AgentCompatibility.isUnsupported(state, task))
                .sorted(OLDEST_FIRST)
                .toList();
    }

    private static Assignments.Builder newMessage(ClusterState state) {
        return Assignments.newBuilder()
                .setClusterEpoch(state.cluster().map(Cluster::getEpoch).orElse(0L))
                .setAppliedIndex(state.index())
                .setLeadershipId(History.leadershipOf(state));
    }

    /**
     * Builds a task's assignment. A task that was unknown to the managers has no service and exists only to be removed.
     */
    private static Assignment assignment(ClusterState state, Task task) {
        Assignment.Builder assignment = Assignment.newBuilder()
                .setTaskId(task.getId())
                .setServiceId(task.getServiceId())
                .setRevision(task.getRevision())
                .setSlot(task.getSlot())
                .setDesired(DeferredStops.effectiveDesiredState(state, task))
                .setShutdownDelayed(DeferredStops.isDelayed(state, task))
                .setDiscardLog(!KeptLogs.areKept(state, task.getServiceId()))
                .setTimedOut(!TaskStates.isTerminal(task) && RunTimers.stopReason(state, task).isPresent())
                .setRoleQuery(RoleQueries.of(state, task))
                .addAllAddresses(task.getAddressesList())
                .addAllVolumeGenerations(VolumeRecords.expectedGenerations(state, task))
                .setObserved(task.getStatus().getState())
                .setContainer(task.getStatus().getContainer());
        if (state.service(task.getServiceId()).filter(Service::hasJob).isPresent()) {
            assignment.setScheduledRun(task.getScheduledRun());
        }
        if (!task.getOnlyNodeId().isEmpty()) {
            assignment.setTaskName(TaskName.of(state, task));
        }
        NodeDescription agent = state.node(task.getNodeId()).map(Node::getDescription)
                .orElseGet(NodeDescription::getDefaultInstance);
        state.service(task.getServiceId()).ifPresent(service -> addService(assignment, state, service, task, agent));
        state.revision(task.getServiceId(), task.getRevision())
                .ifPresent(revision -> assignment.setSpec(ExpandedSpec.of(state, task))
                        .setImageDigest(revision.getImageDigest()));
        if (ExpandedSpec.hasTemplateFiles(assignment.getSpec().getContainer())) {
            state.service(task.getServiceId()).map(Service::getLabelsList).ifPresent(assignment::addAllServiceLabels);
            assignment.setNodeHostname(ExpandedSpec.nodeHostname(state, task));
        }
        Optional<OneOff> run = state.service(task.getServiceId()).filter(Service::hasOneOff).map(Service::getOneOff);
        // The agent renders templates with these values.
        run.ifPresent(origin -> assignment.setOneOff(true).setTaskName(TaskName.of(state, task))
                .setServiceName(origin.getServiceName()).setSlot(origin.getSlot())
                .clearServiceLabels().addAllServiceLabels(origin.getServiceLabelsList()));
        if (TaskStates.isDesired(task)
                && TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_READY)) {
            ServiceLogins
                    .find(state, run.map(OneOff::getServiceId).orElse(task.getServiceId()),
                            assignment.getSpec().getContainer().getImage())
                    .ifPresent(assignment::setRegistryLogin);
        }
        if (TaskStates.isLive(task) && TaskStates.isBefore(task.getStatus().getState(), TaskState.TASK_STATE_READY)) {
            VolumeTakeovers.of(state, task).ifPresent(assignment::setVolumeTakeover);
        }
        if (TaskStates.isLive(task) && !TaskStates.hasStarted(task)) {
            assignment.addAllExpectedVolumes(UsedVolumes.expectedBy(state, task));
        }
        return assignment.build();
    }

    private static void addService(Assignment.Builder assignment, ClusterState state, Service service, Task task,
            NodeDescription agent) {
        EndpointSpec endpoint = service.getEndpoint();
        assignment.setServiceName(service.getName())
                .addAllEndpointPorts(CompatiblePorts.of(agent, new TaskTargets(state, service).reachablePorts(task)));
        if (endpoint.getDomainsCount() > 0) {
            DomainReadiness readiness = new DomainReadiness(state, service);
            assignment.addAllDomainPorts(readiness.probedPorts(task)).addAllAwaitedPorts(readiness.awaitedPorts(task));
        }
        Duration drainPeriod = TaskDrains.period(state, service, task);
        if (Durations.isPositive(drainPeriod)) {
            assignment.setDrainPeriod(drainPeriod);
        }
    }

    /**
     * True if the agent needs no update. A newer registry login is an update for a task that still has to be prepared;
     * a prepared task needs no login, so dropping the login is not.
     */
    private static boolean isUpToDate(Assignment comparable, @Nullable Assignment previous) {
        return comparable.equals(previous) || (previous != null && !comparable.hasRegistryLogin()
                && comparable.equals(previous.toBuilder().clearRegistryLogin().build()));
    }

    /**
     * Clears the fields whose changes are not sent. The agent's own status is not echoed back, except that the task has
     * terminated, which the managers may have decided. A digest resolved after the task was sent is of no use, because
     * the agent prepares the image by tag. Changed service labels and volumes apply only to the next task.
     */
    private static Assignment comparable(Assignment assignment) {
        Assignment.Builder comparable = assignment.toBuilder()
                .clearImageDigest()
                .clearContainer()
                .clearServiceLabels()
                .clearExpectedVolumes()
                .clearVolumeTakeover();
        return TaskStates.isTerminal(assignment.getObserved())
                ? comparable.setObserved(TaskState.TASK_STATE_COMPLETE).build()
                : comparable.clearObserved().build();
    }
}
