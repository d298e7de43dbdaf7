package dev.mure.manager.planning.explain;

import com.google.protobuf.Timestamp;
import com.google.protobuf.util.Timestamps;
import dev.mure.features.ProtoTime;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.NodeUnavailability;
import dev.mure.manager.planning.OutageMessage;
import dev.mure.manager.planning.RolloutStates;
import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.scheduler.RejectedNode;
import dev.mure.manager.planning.storage.BackupRecords;
import dev.mure.manager.state.history.LostHistory;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.DomainProblem;
import dev.mure.v1.Explanation.Subject;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Origin;
import dev.mure.v1.Rollout;
import dev.mure.v1.Task;
import dev.mure.v1.VolumeHolder;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Traces a problem to its origin: when it began, and which other problems caused it. */
final class RootCauses {

    private static final int MAX_ORIGINS = 6;

    private final ClusterState state;
    private final ManagerObservations managers;

    RootCauses(ClusterState state, ManagerObservations managers) {
        this.state = state;
        this.managers = managers;
    }

    /** Returns the time at which the problem began; empty if the state does not record it. */
    Optional<Timestamp> since(Cause cause) {
        return switch (cause) {
            case Cause.Leaderless _ -> managers.leaderlessSince().map(ProtoTime::toTimestamp);
            case Cause.HistoryLost(LostHistory lost) -> LostHistoryText.since(lost);
            case Cause.UnreachableManager(var _, Instant since) -> Optional.of(ProtoTime.toTimestamp(since));
            case Cause.StalledManager(var _, Instant since) -> Optional.of(ProtoTime.toTimestamp(since));
            case Cause.DeployCertificatesExpiring _ -> Optional.empty();
            case Cause.ClonedNode _ -> Optional.empty();
            case Cause.UnavailableNode(Node node, var _) -> downSince(node);
            case Cause.NodeDown(Task task) -> state.node(task.getNodeId()).flatMap(RootCauses::downSince);
            case Cause.RunBlocked(Task task) -> state.node(task.getNodeId()).flatMap(RootCauses::downSince);
            case Cause.RunOverdue(var job) -> Optional.of(job.getScheduleStatus().getNextDue());
            case Cause.RunTimedOut _ -> Optional.empty();
            case Cause.Moving(var move) -> Optional.of(move.getStartedAt());
            case Cause.NotBackedUp(var _, var backup) -> Optional.of(backup.getSince());
            case Cause.Draining(var _, var tasks) -> tasks.stream()
                    .flatMap(task -> task.blockedBy().flatMap(this::since).stream())
                    .min(Timestamps.comparator());
            case Cause.AvoidedNode(var _, var _, Task failed) -> Optional.of(failed.getStatus().getAt());
            case Cause.Unschedulable(var _, Task task, var _) -> Optional.of(task.getMeta().getCreatedAt());
            case Cause.DataInUse(Task task, var _) -> Optional.of(task.getMeta().getCreatedAt());
            case Cause.DataUnavailable(Task task, var _) -> Optional.of(task.getMeta().getCreatedAt());
            case Cause.Failed failed ->
                    Optional.of(firstFailure(failed.task(), failed.consecutiveRestarts()).getStatus().getAt());
            case Cause.NotRestarted(Task task) -> Optional.of(task.getStatus().getAt());
            case Cause.FailingReceiver failing -> Optional.of(failing.failure().getSince());
            case Cause.ProbeRedirected _ -> Optional.empty();
            case Cause.SlowStart(Task task) -> Optional.of(task.getStatus().getAt());
            case Cause.NotListening(var _, Task task, var _) -> Optional.of(task.getStatus().getAt());
            case Cause.RolloutStopped(var _, var _, Rollout rollout) -> RolloutStates.pausedAt(rollout)
                    .or(() -> Optional.of(rollout).filter(Rollout::hasCompletedAt).map(Rollout::getCompletedAt));
            case Cause.Deployment(var _, var _, var rollout) ->
                    Optional.of(rollout.hasEndedAt() ? rollout.getEndedAt() : rollout.getStartedAt());
            case Cause.ImageUnreachable(var _, var _, var holders) ->
                    holders.stream().flatMap(node -> downSince(node).stream()).max(Timestamps.comparator());
            case Cause.Uncertified(var _, var view, var _) ->
                    Optional.of(view.getProblem()).filter(DomainProblem::hasSince).map(DomainProblem::getSince);
            case Cause.UnfinishedImport(var _, var service) -> Optional.of(service.getMeta().getUpdatedAt());
            case Cause.FailingDomain(var _, var revision) -> Optional.of(revision.getFailing().getSince());
            case Cause.ClosedDomainPort _,Cause.DomainsUnsupported _ -> Optional.empty();
            case Cause.RemovalPending(var service, var _) -> Optional.of(service.getMeta().getUpdatedAt());
            case Cause.RootNotValid _,Cause.ConflictingRoute _,Cause.OutdatedNetwork _,Cause.ClosedPort _,Cause.NoEligibleNodes _ ->
                    Optional.empty();
        };
    }

    /** Returns the oldest retained task of the consecutive failures that end with the given task. */
    private Task firstFailure(Task failed, int consecutiveRestarts) {
        return consecutiveRestarts < 2
                ? failed
                : state.task(failed.getPredecessorId())
                        .map(predecessor -> firstFailure(predecessor, consecutiveRestarts - 1)).orElse(failed);
    }

    private static Optional<Timestamp> downSince(Node node) {
        try {
            return OutageMessage.since(node).map(Instant::parse).map(ProtoTime::toTimestamp);
        } catch (DateTimeParseException e) {
            return Optional.empty(); // The message came from an agent.
        }
    }

    List<Origin> of(Cause cause) {
        Stream<Origin> origins = switch (cause) {
            case Cause.DataUnavailable(var _, Optional<Node> holder) -> unavailableNodes(holder.stream());
            case Cause.NodeDown(Task task) -> unavailableNodes(state.node(task.getNodeId()).stream());
            case Cause.RunBlocked(Task task) -> unavailableNodes(state.node(task.getNodeId()).stream());
            case Cause.Unschedulable(var _, var _, var rejectedNodes) ->
                    unavailableNodes(rejectedNodes.stream().filter(node -> node.permanentFailure().isEmpty())
                            .map(RejectedNode::node));
            case Cause.NoEligibleNodes(ProblemKind problem, var _, var _) when problem == ProblemKind.NODES_NOT_IN_USE ->
                    unavailableNodes(ClusterCapacity.candidates(state).stream());
            case Cause.ImageUnreachable(var _, var _, var holders) -> unavailableNodes(holders.stream());
            case Cause.NotBackedUp(String volume, var _) -> downNodes(backupNodeIds(volume));
            case Cause.Moving(var move) -> downNodes(Stream.of(move.getSourceNodeId(), move.getTargetNodeId()));
            case Cause.RemovalPending(var _, var tasks) -> unavailableNodes(tasks.stream()
                    .filter(task -> EffectiveTaskState.isLost(state, task))
                    .flatMap(task -> state.node(task.getNodeId()).stream()));
            // An unschedulable successor is a consequence of the drain, not its cause, so only failing tasks count.
            case Cause.Draining(var _, var tasks) ->
                    tasks.stream().flatMap(task -> task.blockedBy().stream()).flatMap(this::failingTask);
            default -> Stream.empty();
        };
        return origins.distinct().sorted(Comparator.comparing(Origin::getName)).limit(MAX_ORIGINS).toList();
    }

    /** Returns the ids of the volume's node and of its backup node. */
    private Stream<String> backupNodeIds(String volume) {
        return Stream.concat(BackupRecords.currentHolders(state, volume).stream().map(VolumeHolder::getNodeId),
                BackupRecords.find(state, volume).map(record -> record.getVolumeBackups().getNodeId()).stream());
    }

    /** Omits drained and paused nodes, which still transfer data. */
    private Stream<Origin> downNodes(Stream<String> ids) {
        return unavailableNodes(ids.flatMap(id -> state.node(id).stream())
                .filter(node -> node.getState() == NodeState.NODE_STATE_DOWN));
    }

    private static Stream<Origin> unavailableNodes(Stream<Node> nodes) {
        return nodes.flatMap(node -> NodeUnavailability.of(node)
                .map(reason -> Origin.newBuilder()
                        .setSubject(Subject.NODE)
                        .setId(node.getId())
                        .setName(node.getName())
                        .setCause(new Cause.UnavailableNode(node, reason).problem().code())
                        .setWords(reason.of(node.getName()))
                        .build())
                .stream());
    }

    private Stream<Origin> failingTask(Cause cause) {
        if (!(cause instanceof Cause.Failed failed)) {
            return Stream.empty();
        }
        String name = SlotName.of(state, failed.task());
        return Stream.of(Origin.newBuilder()
                .setSubject(Subject.TASK)
                .setId(failed.task().getId())
                .setName(name)
                .setCause(failed.problem().code())
                .setWords(name + " fails to start")
                .build());
    }
}
