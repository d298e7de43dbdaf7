package dev.mure.manager.state.store;

import com.google.protobuf.Message;
import com.google.protobuf.util.Durations;
import dev.mure.v1.AssignTask;
import dev.mure.v1.BeginDataKey;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.Cluster;
import dev.mure.v1.DesiredState;
import dev.mure.v1.DiscardUnknownTask;
import dev.mure.v1.EnrolNode;
import dev.mure.v1.ExplainPending;
import dev.mure.v1.Leaving;
import dev.mure.v1.LoseSession;
import dev.mure.v1.Meta;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.ObserveTask;
import dev.mure.v1.OpenSession;
import dev.mure.v1.OrphanTask;
import dev.mure.v1.PutNode;
import dev.mure.v1.RemovedNode;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.Session;
import dev.mure.v1.SetDesiredState;
import dev.mure.v1.SetManagerRole;
import dev.mure.v1.SetMeshNumber;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.SetRunTimer;
import dev.mure.v1.SetScheduleStatus;
import dev.mure.v1.SetVirtualIps;
import dev.mure.v1.SettledRoutes;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import dev.mure.v1.TaskOrBuilder;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Applies the mutations of one transaction to a draft. Each handler returns false if its guard skipped the mutation.
 */
final class Mutations {

    /** Number of most recently removed nodes that are retained regardless of age. */
    static final int MIN_REMOVED_NODES = 1_000;

    /**
     * Every removed node is retained for 91 days, because a certificate issued just before the removal is valid for 90.
     */
    static final long REMOVED_NODE_RETENTION_MILLIS = 91L * 24 * 60 * 60 * 1000;

    static final String UNKNOWN_TASK_MESSAGE = "reported by an agent, but not in the cluster state";

    private static final int DATA_KEY_BYTES = 32;

    private static final int EVENTS_LEVEL = 7;
    private static final int NO_OP_RECORDS_LEVEL = 13;

    private final StateDraft draft;

    Mutations(StateDraft draft) {
        this.draft = draft;
    }

    /** Returns false if the mutation's guard skipped it. */
    boolean apply(Mutation mutation) {
        return switch (mutation.getKindCase()) {
            case PUT_CLUSTER -> putCluster(mutation.getPutCluster());
            case PUT_NODE -> putNode(mutation.getPutNode());
            case OPEN_SESSION -> openSession(mutation.getOpenSession());
            case LOSE_SESSION -> loseSession(mutation.getLoseSession());
            case SET_NODE_STATE -> setNodeState(mutation.getSetNodeState());
            case SET_MANAGER_ROLE -> setManagerRole(mutation.getSetManagerRole());
            case ENROL_NODE -> enrolNode(mutation.getEnrolNode());
            case PUT_SERVICE -> putService(mutation.getPutService());
            case REMOVE_SERVICE -> removeService(mutation.getRemoveService());
            case PUT_REVISION -> putRevision(mutation.getPutRevision());
            case REMOVE_REVISION ->
                    removeRevision(mutation.getRemoveRevision().getServiceId(),
                            mutation.getRemoveRevision().getNumber());
            case PUT_ROLLOUT -> putRollout(mutation.getPutRollout());
            case REMOVE_ROLLOUT -> removeRollout(mutation.getRemoveRollout());
            case CREATE_TASK -> createTask(mutation.getCreateTask());
            case SET_DESIRED_STATE -> setDesiredState(mutation.getSetDesiredState());
            case ASSIGN_TASK -> assignTask(mutation.getAssignTask());
            case OBSERVE_TASK -> observeTask(mutation.getObserveTask());
            case EXPLAIN_PENDING -> explainPending(mutation.getExplainPending());
            case REMOVE_TASK -> removeTask(mutation.getRemoveTask());
            case DISCARD_UNKNOWN_TASK -> discardUnknownTask(mutation.getDiscardUnknownTask());
            case ORPHAN_TASK -> orphanTask(mutation.getOrphanTask());
            case REMOVE_NODE -> removeNode(mutation.getRemoveNode());
            case FORGET_NODE -> forgetNode(mutation.getForgetNode());
            case LEADER_ELECTED -> leaderElected();
            case BEGIN_DATA_KEY -> beginDataKey(mutation.getBeginDataKey());
            case LEAVE_NODE -> leaveNode(mutation.getLeaveNode());
            case RAISE_FEATURE_LEVEL -> raiseFeatureLevel(mutation.getRaiseFeatureLevel());
            case PUT_OBJECT -> putObject(mutation.getPutObject());
            case REMOVE_OBJECT -> removeObject(mutation.getRemoveObject());
            case SETTLE_ROUTES -> settleRoutes(mutation.getSettleRoutes());
            case SET_NODE_CONTAINERS -> updateNode(mutation.getSetNodeContainers().getNodeId(),
                    node -> node.setContainers(mutation.getSetNodeContainers().getContainers()));
            case SET_NODE_IMAGES -> updateNode(mutation.getSetNodeImages().getNodeId(),
                    node -> node.setImages(mutation.getSetNodeImages().getImages()));
            case SET_MESH_NUMBER -> setMeshNumber(mutation.getSetMeshNumber());
            case SET_VIRTUAL_IPS -> setVirtualIps(mutation.getSetVirtualIps());
            case SET_SCHEDULE_STATUS -> setScheduleStatus(mutation.getSetScheduleStatus());
            case SET_RUN_TIMER -> setRunTimer(mutation.getSetRunTimer());
            case RESTART_SLOT ->
                    updateTask(mutation.getRestartSlot(), _ -> true, task -> task.setRestartRequested(true));
            case KIND_NOT_SET ->
                    throw new UnsupportedEntryException("a mutation of a kind that this version does not know");
        };
    }

    private boolean putCluster(Cluster cluster) {
        draft.putCluster(cluster.toBuilder().setMeta(nextMeta(draft.cluster(), Cluster::getMeta)).build());
        return true;
    }

    private boolean leaderElected() {
        return updateCluster(_ -> true, cluster -> cluster.setLeaderSinceClockMillis(draft.clockMillis()));
    }

    private boolean raiseFeatureLevel(int level) {
        return updateCluster(cluster -> cluster.getFeatureLevel() < level, cluster -> cluster.setFeatureLevel(level));
    }

    private boolean beginDataKey(BeginDataKey begin) {
        return updateCluster(
                cluster -> begin.getKey().size() == DATA_KEY_BYTES
                        && Integer.compareUnsigned(cluster.getEncryption().getDataKeyId(), begin.getId()) < 0,
                cluster -> cluster.setEncryption(cluster.getEncryption().toBuilder().setDataKeyId(begin.getId())
                        .setDataKeySinceClockMillis(draft.clockMillis())));
    }

    private boolean updateCluster(Predicate<Cluster> guard, UnaryOperator<Cluster.Builder> change) {
        Optional<Cluster> cluster = draft.cluster().filter(guard);
        cluster.ifPresent(old -> putCluster(change.apply(old.toBuilder()).build()));
        return cluster.isPresent();
    }

    private boolean putNode(PutNode put) {
        Optional<Node> old = draft.node(put.getId());
        draft.putNode(old.map(Node::toBuilder).orElseGet(Node::newBuilder)
                .setId(put.getId())
                .setName(put.getName())
                .setAvailability(put.getAvailability())
                .clearLabels()
                .addAllLabels(put.getLabelsList())
                .setSpecVersion(draft.index())
                .setMeta(nextMeta(old, Node::getMeta))
                .build());
        return true;
    }

    private boolean openSession(OpenSession open) {
        return updateNode(open.getNodeId(), node -> node.setDescription(open.getDescription())
                .setState(NodeState.NODE_STATE_READY)
                .clearMessage().clearHeld().clearDownSince()
                .setSession(Session.newBuilder()
                        .setId(open.getSessionId())
                        .setManagerId(open.getManagerId())
                        .setOpenedClockMillis(draft.clockMillis())));
    }

    private boolean loseSession(LoseSession lose) {
        boolean active = draft.node(lose.getNodeId())
                .filter(Node::hasSession)
                .map(Node::getSession)
                .filter(session -> session.getId().equals(lose.getSessionId()) && session.getLostClockMillis() == 0)
                .isPresent();
        // 0 means that the session is active, so a loss in the very first millisecond is recorded as 1.
        long now = Math.max(1, draft.clockMillis());
        return active && updateNode(lose.getNodeId(), node -> node.getSessionBuilder()
                .setLostClockMillis(now)
                .setEndedByAgent(lose.getEndedByAgent()));
    }

    private boolean setNodeState(SetNodeState set) {
        return updateNode(set.getNodeId(), node -> {
            node.setState(set.getState()).setMessage(set.getMessage()).setHeld(set.getHeld()).clearDownSince();
            if (set.hasDownSince()) {
                node.setDownSince(set.getDownSince());
            }
        });
    }

    private boolean setMeshNumber(SetMeshNumber set) {
        return updateNode(set.getNodeId(), node -> node.setMeshNumber(set.getNumber()));
    }

    private boolean setManagerRole(SetManagerRole set) {
        // Old log entries must keep their effect: a manager below these levels made all members drop what it ignored.
        if (set.hasRole() && set.getRole().getFeatureLevel() < EVENTS_LEVEL) {
            draft.clearEvents();
        }
        if (set.hasRole() && set.getRole().getFeatureLevel() < NO_OP_RECORDS_LEVEL) {
            draft.clearNoOps();
        }
        return updateNode(set.getNodeId(), node -> {
            if (set.hasRole()) {
                node.setManager(set.getRole());
            } else {
                node.clearManager();
                // The node's next certificate is a worker's; to become a manager again it needs a manager join token.
                if (node.hasEnrolment()) {
                    node.getEnrolmentBuilder().setRole(CertificateRole.CERTIFICATE_ROLE_WORKER);
                }
            }
        });
    }

    private boolean removeNode(String id) {
        boolean exists = draft.node(id).isPresent();
        if (exists) {
            draft.removeNode(id);
            draft.cluster().ifPresent(cluster -> putCluster(withRemoved(cluster, id)));
        }
        return exists;
    }

    private Cluster withRemoved(Cluster cluster, String nodeId) {
        List<RemovedNode> existing = cluster.getRemovedNodesList();
        long expiredCount = existing.stream()
                .limit(Math.max(0, existing.size() + 1 - MIN_REMOVED_NODES))
                .takeWhile(removed -> draft.clockMillis() - removed.getClockMillis() > REMOVED_NODE_RETENTION_MILLIS)
                .count();
        return cluster.toBuilder()
                .clearRemovedNodes()
                .addAllRemovedNodes(existing.subList((int) expiredCount, existing.size()))
                .addRemovedNodes(RemovedNode.newBuilder().setId(nodeId).setClockMillis(draft.clockMillis()))
                .build();
    }

    private boolean forgetNode(String id) {
        boolean idle = draft.node(id).filter(node -> !node.hasSession()).isPresent();
        if (idle) {
            draft.removeNode(id);
        }
        return idle;
    }

    private boolean leaveNode(String id) {
        return updateNode(id, node -> node.setLeaving(true).setAvailability(Node.Availability.DRAIN));
    }

    private boolean enrolNode(EnrolNode enrol) {
        if (draft.node(enrol.getNodeId()).isEmpty()) {
            putNode(PutNode.newBuilder()
                    .setId(enrol.getNodeId())
                    .setName(enrol.getName())
                    .setAvailability(Node.Availability.ACTIVE)
                    .build());
        }
        return updateNode(enrol.getNodeId(), node -> node.setEnrolment(enrol.getEnrolment()));
    }

    private boolean updateNode(String id, Consumer<Node.Builder> change) {
        Optional<Node> old = draft.node(id);
        old.ifPresent(node -> {
            Node.Builder next = node.toBuilder();
            change.accept(next);
            draft.putNode(next.setMeta(nextMeta(old, Node::getMeta)).build());
        });
        return old.isPresent();
    }

    private boolean putService(Service service) {
        Optional<Service> old = draft.service(service.getId());
        draft.putService(service.toBuilder()
                .setSpecVersion(draft.index())
                .setMeta(nextMeta(old, Service::getMeta))
                .build());
        return true;
    }

    private boolean setVirtualIps(SetVirtualIps set) {
        Optional<Service> old = draft.service(set.getServiceId());
        old.ifPresent(service -> draft.putService(service.toBuilder()
                .clearVirtualIps()
                .addAllVirtualIps(set.getAddressesList())
                .setMeta(nextMeta(old, Service::getMeta))
                .build()));
        return old.isPresent();
    }

    private boolean setScheduleStatus(SetScheduleStatus set) {
        Optional<Service> old = draft.service(set.getServiceId());
        old.ifPresent(service -> draft.putService(service.toBuilder()
                .setScheduleStatus(set.getStatus())
                .setMeta(nextMeta(old, Service::getMeta))
                .build()));
        return old.isPresent();
    }

    private boolean setRunTimer(SetRunTimer set) {
        Optional<Service> old = draft.service(set.getServiceId());
        old.ifPresent(service -> {
            Service.Builder next = service.toBuilder().setMeta(nextMeta(old, Service::getMeta));
            draft.putService((set.hasTimer() ? next.setRunTimer(set.getTimer()) : next.clearRunTimer()).build());
        });
        return old.isPresent();
    }

    private boolean removeService(String id) {
        boolean exists = draft.service(id).isPresent();
        if (exists) {
            draft.removeService(id);
        }
        return exists;
    }

    private boolean putRevision(Revision revision) {
        Optional<Revision> old = draft.revision(revision.getServiceId(), revision.getNumber());
        draft.putRevision(revision.toBuilder().setMeta(nextMeta(old, Revision::getMeta)).build());
        return true;
    }

    private boolean removeRevision(String serviceId, long number) {
        boolean exists = draft.revision(serviceId, number).isPresent();
        if (exists) {
            draft.removeRevision(serviceId, number);
        }
        return exists;
    }

    private boolean putRollout(Rollout rollout) {
        Optional<Rollout> old = draft.rollout(rollout.getServiceId());
        draft.putRollout(rollout.toBuilder().setMeta(nextMeta(old, Rollout::getMeta)).build());
        return true;
    }

    private boolean removeRollout(String serviceId) {
        boolean exists = draft.rollout(serviceId).isPresent();
        if (exists) {
            draft.removeRollout(serviceId);
        }
        return exists;
    }

    private boolean createTask(Task task) {
        if (draft.task(task.getId()).isPresent()) {
            return false;
        }
        draft.addTask(task.toBuilder()
                .setMeta(nextMeta(Optional.<Task>empty(), Task::getMeta))
                .setDesired(task.getDesired().toBuilder().setVersion(draft.index()))
                .setStatus(stamp(task.getStatus().toBuilder()))
                .build());
        return true;
    }

    private boolean setDesiredState(SetDesiredState set) {
        return updateTask(set.getTaskId(),
                task -> !TaskStates.isBefore(set.getState(), task.getDesired().getState()),
                task -> {
                    if (TaskStates.isTerminal(set.getState()) && (isRouted(task) || hasShutdownDelay(task))) {
                        task.setLeaving(Leaving.newBuilder()
                                .setVersion(draft.index())
                                .setClockMillis(draft.clockMillis())
                                .setOrder(task.getDesired()));
                    }
                    // Removing a task that is stopping does not begin its grace period again.
                    boolean isStopping = TaskStates.isTerminal(task.getDesired().getState());
                    boolean keepsCause = task.getDesired().getStopCause() != StopCause.STOP_CAUSE_UNSPECIFIED;
                    return task.setDesired(DesiredState.newBuilder()
                            .setClockMillis(isStopping ? task.getDesired().getClockMillis() : draft.clockMillis())
                            .setState(set.getState())
                            .setStartAfterStopOf(set.getStartAfterStopOf())
                            .setStopCause(keepsCause ? task.getDesired().getStopCause() : set.getStopCause())
                            .setVersion(draft.index()));
                });
    }

    private boolean isRouted(TaskOrBuilder task) {
        return draft.service(task.getServiceId()).filter(service -> TaskStates.isAddressable(task, service)).isPresent()
                && draft.node(task.getNodeId()).filter(node -> TaskStates.isRoutable(task, node)).isPresent();
    }

    /** An explicit delay also serves proxies that use host ports. */
    private boolean hasShutdownDelay(TaskOrBuilder task) {
        return task.getStatus().getState() == TaskState.TASK_STATE_RUNNING
                && task.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                && draft.service(task.getServiceId())
                        .filter(service -> Durations.isPositive(service.getEndpoint().getShutdownDelay()))
                        .isPresent();
    }

    /** Marks as changed the tasks whose stops may now be released, rather than the cluster. */
    private boolean settleRoutes(SettledRoutes settled) {
        Optional<Cluster> cluster = draft.cluster()
                .filter(current -> Long.compareUnsigned(current.getSettledRoutes().getIndex(),
                        settled.getIndex()) <= 0);
        cluster.ifPresent(current -> draft.settleRoutes(current.toBuilder().setSettledRoutes(settled).build()));
        return cluster.isPresent();
    }

    private boolean assignTask(AssignTask assign) {
        return updateTask(assign.getTaskId(),
                task -> task.getNodeId().isEmpty(),
                task -> task.setNodeId(assign.getNodeId())
                        .addAllAddresses(assign.getAddressesList())
                        .addAllGenericResources(assign.getGenericResourcesList())
                        .setStatus(stamp(TaskStatus.newBuilder()
                                .setState(TaskState.TASK_STATE_ASSIGNED)
                                .setMessage("scheduler assigned task to node"))));
    }

    private boolean observeTask(ObserveTask observe) {
        boolean sameSession = draft.node(observe.getNodeId())
                .filter(node -> node.getSession().getId().equals(observe.getSessionId()))
                .isPresent();
        return sameSession && updateTask(observe.getTaskId(),
                task -> task.getNodeId().equals(observe.getNodeId())
                        && TaskStates.isNewStatus(task.getStatus(), observe.getStatus()),
                task -> task.setStatus(mergeStatus(task.getStatus(), observe.getStatus())));
    }

    /**
     * Merges a reported status into the current one, preserving the container details and the times at which the task
     * started running and became a primary.
     */
    private TaskStatus mergeStatus(TaskStatus current, TaskStatus reported) {
        TaskStatus.Builder next = reported.toBuilder().setRunningClockMillis(current.getRunningClockMillis());
        if (!reported.hasContainer() && current.hasContainer()) {
            next.setContainer(current.getContainer());
        }
        if (reported.getState() == TaskState.TASK_STATE_RUNNING && current.getState() != TaskState.TASK_STATE_RUNNING) {
            next.setRunningClockMillis(draft.clockMillis());
        }
        long primarySince =
                current.getContainer().getPrimary() ? current.getPrimaryClockMillis() : draft.clockMillis();
        next.setPrimaryClockMillis(next.getContainer().getPrimary() ? primarySince : 0);
        boolean sameState = current.getState() == reported.getState();
        TaskStatus stamped = stamp(next);
        return sameState
                ? stamped.toBuilder().setClockMillis(current.getClockMillis()).setAt(current.getAt()).build()
                : stamped;
    }

    private boolean explainPending(ExplainPending explain) {
        Task old = draft.task(explain.getTaskId()).filter(task -> task.getNodeId().isEmpty()).orElse(null);
        if (old == null) {
            return false;
        }
        if (old.getStatus().getErrorReason().getCodeValue() != explain.getCodeValue()) {
            // Older managers ignore the code, so it alone must not change the task's versions.
            Task.Builder coded = old.toBuilder();
            coded.getStatusBuilder().getErrorReasonBuilder().setCodeValue(explain.getCodeValue());
            draft.replaceTask(old, coded.build());
        }
        return updateTask(old.getId(),
                task -> !task.getStatus().getError().equals(explain.getError()),
                task -> task.setStatus(
                        task.getStatus().toBuilder().setError(explain.getError()).setVersion(draft.index())));
    }

    private boolean removeTask(String id) {
        Optional<Task> old = draft.task(id);
        old.ifPresent(draft::removeTask);
        return old.isPresent();
    }

    private boolean discardUnknownTask(DiscardUnknownTask discard) {
        return createTask(Task.newBuilder()
                .setId(discard.getTaskId())
                .setNodeId(discard.getNodeId())
                .setDesired(DesiredState.newBuilder().setState(TaskState.TASK_STATE_REMOVE))
                .setStatus(TaskStatus.newBuilder()
                        .setState(TaskState.TASK_STATE_ASSIGNED)
                        .setMessage(UNKNOWN_TASK_MESSAGE))
                .build());
    }

    private boolean orphanTask(OrphanTask orphan) {
        return updateTask(orphan.getTaskId(),
                task -> !TaskStates.isTerminal(task) && isNodeLost(task.getNodeId()),
                task -> task.setStatus(mergeStatus(task.getStatus(), TaskStatus.newBuilder()
                        .setState(TaskState.TASK_STATE_ORPHANED)
                        .setMessage("orphaned")
                        .setError(orphan.getError())
                        .build())));
    }

    private boolean isNodeLost(String nodeId) {
        return draft.node(nodeId).map(node -> node.getState() == NodeState.NODE_STATE_DOWN).orElse(true);
    }

    private boolean updateTask(String id, Predicate<Task> guard, UnaryOperator<Task.Builder> change) {
        Optional<Task> old = draft.task(id).filter(guard);
        if (old.isEmpty()) {
            return false;
        }
        Task.Builder next = change.apply(old.get().toBuilder()).setMeta(nextMeta(old, Task::getMeta));
        TaskState observed = next.getStatus().getState();
        if (TaskStates.isTerminal(observed) || observed == next.getDesired().getState()) {
            // Older managers never have this time, so clearing it makes the task equal on all releases again.
            next.getDesiredBuilder().clearClockMillis();
        }
        draft.replaceTask(old.get(), next.build());
        return true;
    }

    private boolean putObject(NamedObject object) {
        draft.objectNamed(object.getKindCase(), object.getName())
                .filter(existing -> !object.getSuperseded() && !existing.getId().equals(object.getId()))
                .ifPresent(existing -> draft.putObject(existing.toBuilder().setSuperseded(true).build()));
        draft.putObject(object.toBuilder()
                .setMeta(nextMeta(draft.object(object.getId()), NamedObject::getMeta))
                .build());
        return true;
    }

    private boolean removeObject(String id) {
        boolean exists = draft.object(id).isPresent();
        if (exists) {
            draft.removeObject(id);
        }
        return exists;
    }

    private TaskStatus stamp(TaskStatus.Builder status) {
        return status.setVersion(draft.index()).setClockMillis(draft.clockMillis()).setAt(draft.wallTime()).build();
    }

    private <T extends Message> Meta nextMeta(Optional<T> old, Function<T, Meta> metaOf) {
        Meta.Builder meta = old.map(metaOf)
                .map(Meta::toBuilder)
                .orElseGet(() -> Meta.newBuilder().setCreatedVersion(draft.index()).setCreatedAt(draft.wallTime()));
        return meta.setVersion(draft.index()).setUpdatedAt(draft.wallTime()).build();
    }
}
