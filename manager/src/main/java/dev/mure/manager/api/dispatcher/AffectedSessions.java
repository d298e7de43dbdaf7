package dev.mure.manager.api.dispatcher;

import com.google.common.collect.Sets;
import dev.mure.manager.planning.rollout.PullAhead;
import dev.mure.manager.planning.rollout.RoleQueries;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.ServiceLogins;
import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.planning.storage.NodeVolumeOrders;
import dev.mure.manager.planning.traffic.BlockingStops;
import dev.mure.manager.planning.traffic.DomainReadiness;
import dev.mure.manager.planning.traffic.TaskDrains;
import dev.mure.manager.state.events.TaskFailures;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Cluster;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.VolumeHolder;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The sessions that may have something to send after a state change, apart from routes. A session compares nothing
 * unless it is selected here, so every input of its messages needs a rule. The simulator checks that in every history
 * ({@code SessionWakeUpInvariant}).
 */
final class AffectedSessions {

    static final AffectedSessions ALL = new AffectedSessions(true);

    private final boolean all;
    private final Set<String> nodeIds = new HashSet<>();
    private final Map<String, Set<String>> taskIdsByNode = new HashMap<>();

    private AffectedSessions(boolean all) {
        this.all = all;
    }

    static AffectedSessions of(ClusterState before, ClusterState after, StateDelta delta) {
        if (delta.restored() || (delta.cluster() && !settings(before).equals(settings(after)))
                || delta.nodes().stream()
                        .anyMatch(id -> !managerAddress(before, id).equals(managerAddress(after, id)))) {
            return ALL;
        }
        AffectedSessions affected = new AffectedSessions(false);
        affected.nodeIds.addAll(delta.nodes());
        delta.tasks().forEach(id -> after.task(id).ifPresent(affected::addTask));
        delta.removedTasks().forEach(affected::addTask);
        delta.services().forEach(id -> affected.addService(before, after, id));
        delta.objects().forEach(id -> affected.addObject(before, after, id));
        affected.addLeavingTasks(before, after, delta);
        affected.addPulls(before, after, delta);
        affected.addRoleQueries(before, after, delta);
        if (!delta.objects().isEmpty() || !delta.nodes().isEmpty()) {
            affected.nodeIds.addAll(NodeVolumeOrders.busyNodeIds(after));
        }
        return affected;
    }

    /** True if every session must compare everything. */
    boolean isAll() {
        return all;
    }

    /** Returns the nodes whose sessions must compare everything. */
    Set<String> nodeIds() {
        return nodeIds;
    }

    /** Returns the tasks that must be compared, by the id of their node. */
    Map<String, Set<String>> taskIdsByNode() {
        return taskIdsByNode;
    }

    /** Returns the cluster without the fields that change in normal operation and concern no session as a whole. */
    private static Optional<Cluster> settings(ClusterState state) {
        return state.cluster().map(cluster -> cluster.toBuilder().clearMeta().clearLeaderSinceClockMillis()
                .clearHistory().clearEncryption().clearAgentsAwaitedUntilClockMillis().clearRemovedNodes()
                .clearColdStartClockMillis().clearClientCertificates().clearSettledRoutes().clearBackedUpAt()
                .clearBackupRefusedAt().build());
    }

    private static String managerAddress(ClusterState state, String nodeId) {
        return state.node(nodeId).orElseGet(Node::getDefaultInstance).getManager().getGrpcAddress();
    }

    private void addTask(Task task) {
        addTask(task.getId(), task.getNodeId());
    }

    private void addTask(String taskId, String nodeId) {
        if (!nodeId.isEmpty()) {
            taskIdsByNode.computeIfAbsent(nodeId, _ -> new HashSet<>()).add(taskId);
        }
    }

    /** Assignments depend on the service and on several of its revisions, but hardly on its rollout. */
    private void addService(ClusterState before, ClusterState after, String id) {
        Optional<Service> service = after.service(id);
        if (!service.equals(before.service(id)) || haveRevisionsChanged(before, after, id)) {
            after.tasksOfService(id).forEach(this::addTask);
        } else if (service.isPresent() && DomainReadiness.awaitsPorts(before, service.get()) != DomainReadiness
                .awaitsPorts(after, service.get())) {
            after.tasksOfService(id).stream()
                    .filter(task -> !TaskStates.isRunning(task) && !TaskStates.isTerminal(task))
                    .forEach(this::addTask);
        }
    }

    private static boolean haveRevisionsChanged(ClusterState before, ClusterState after, String serviceId) {
        Collection<Revision> revisions = after.revisionsOf(serviceId);
        return revisions.size() != before.revisionsOf(serviceId).size()
                || revisions.stream().anyMatch(revision -> revision.getMeta().getVersion() > before.index()
                        && TaskFailures.hasOtherChanges(before, revision));
    }

    /** An image is pulled ahead on behalf of an old task. That depends on other tasks, on nodes and on a login. */
    private void addPulls(ClusterState before, ClusterState after, StateDelta delta) {
        Set<String> serviceIds = new HashSet<>(delta.services());
        if (!delta.nodes().isEmpty() || !delta.objects().isEmpty()) {
            after.rollouts().stream().filter(RolloutStates::isInProgress)
                    .forEach(rollout -> serviceIds.add(rollout.getServiceId()));
        }
        for (String serviceId : serviceIds) {
            Sets.symmetricDifference(PullAhead.byOldTask(before, serviceId).entrySet(),
                    PullAhead.byOldTask(after, serviceId).entrySet())
                    .forEach(pull -> after.task(pull.getKey()).ifPresent(this::addTask));
        }
    }

    /** A role query depends on the rollout, and on the other tasks of the slot. */
    private void addRoleQueries(ClusterState before, ClusterState after, StateDelta delta) {
        for (String serviceId : delta.services()) {
            if (after.service(serviceId).filter(service -> TaskPolicies.hasPrimaryCommand(after, service))
                    .isPresent()) {
                after.tasksOfService(serviceId).stream()
                        .filter(task -> RoleQueries.of(before, task) != RoleQueries.of(after, task))
                        .forEach(this::addTask);
            }
        }
    }

    /** The drain period of a stopping task depends on its service's rollout and other tasks, and on their nodes. */
    private void addLeavingTasks(ClusterState before, ClusterState after, StateDelta delta) {
        Set<String> serviceIds = new HashSet<>();
        for (Task task : after.leavingTasks()) {
            if (delta.cluster()) {
                addTask(task); // The settled routes may have been replaced.
            } else if (!delta.nodes().isEmpty() || delta.services().contains(task.getServiceId())) {
                serviceIds.add(task.getServiceId());
                if (TaskDrains.hasStartFirstDefault(before, task) != TaskDrains.hasStartFirstDefault(after, task)) {
                    addTask(task);
                }
            }
        }
        for (String serviceId : serviceIds) {
            Sets.symmetricDifference(blockingTaskIds(before, serviceId), blockingTaskIds(after, serviceId))
                    .forEach(id -> after.task(id).ifPresent(this::addTask));
        }
    }

    private static Set<String> blockingTaskIds(ClusterState state, String serviceId) {
        return state.service(serviceId).map(service -> Set.copyOf(BlockingStops.taskIds(state, service)))
                .orElse(Set.of());
    }

    private void addObject(ClusterState before, ClusterState after, String id) {
        NamedObject old = before.object(id).orElseGet(NamedObject::getDefaultInstance);
        NamedObject current = after.object(id).orElseGet(NamedObject::getDefaultInstance);
        nodeIds.addAll(NodeVolumeOrders.affectedNodeIds(old));
        nodeIds.addAll(NodeVolumeOrders.affectedNodeIds(current));
        // Assignments have the generations of volumes, and the volumes to delete.
        Sets.symmetricDifference(holders(old), holders(current)).forEach(holder -> nodeIds.add(holder.getNodeId()));
        if (current.hasRegistryLogin()) {
            addLoginUsers(after, id);
        }
        if (isFile(old) != isFile(current)) {
            addFileUsers(after, id);
        }
    }

    private static Set<VolumeHolder> holders(NamedObject volume) {
        return volume.getSuperseded() ? Set.of() : Set.copyOf(volume.getVolume().getHoldersList());
    }

    /** A one-off task uses the login of its origin. */
    private void addLoginUsers(ClusterState state, String loginId) {
        String ownerId = ServiceLogins.serviceIdOf(loginId);
        for (Service service : state.services()) {
            if (service.getId().equals(ownerId) || service.getOneOff().getServiceId().equals(ownerId)) {
                state.tasksOfService(service.getId()).stream()
                        .filter(task -> !TaskStates.isRunning(task) && TaskStates.isLive(task))
                        .forEach(this::addTask);
            }
        }
    }

    private static boolean isFile(NamedObject object) {
        return object.hasSecret() || object.hasConfig();
    }

    private void addFileUsers(ClusterState state, String fileId) {
        for (Service service : state.services()) {
            if (state.revisionsOf(service.getId()).stream().flatMap(revision -> FileReference.in(revision.getTask()))
                    .anyMatch(file -> file.id().equals(fileId))) {
                state.tasksOfService(service.getId()).forEach(this::addTask);
            }
        }
    }
}
