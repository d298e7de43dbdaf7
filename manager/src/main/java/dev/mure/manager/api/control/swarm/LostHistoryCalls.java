package dev.mure.manager.api.control.swarm;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.IdempotentRequest;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.forwarding.LeaderClient;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.api.forwarding.Quorum;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.planning.history.AcceptancePlan;
import dev.mure.manager.planning.history.DivergenceRecords;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.DivergenceReports;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.replication.raft.history.PeerHistories;
import dev.mure.manager.state.history.History;
import dev.mure.manager.state.history.LostHistory;
import dev.mure.manager.state.history.ManagerHistories;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Deadline;
import dev.mure.v1.AcceptLostHistoryRequest;
import dev.mure.v1.AcceptLostHistoryResponse;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.DivergedNode;
import dev.mure.v1.DivergenceReport;
import dev.mure.v1.ManagerHistory;
import dev.mure.v1.Mutation;
import dev.mure.v1.PlanLostHistoryRequest;
import dev.mure.v1.PlanLostHistoryResponse;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Handles AcceptLostHistory and its dry run. The called manager handles both, and forwards them if there is a leader,
 * because there may be none until the diverged managers have replaced their state.
 */
public final class LostHistoryCalls implements ControlMethods.MethodGroup {

    private static final Duration LEADER_WAIT_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration RETRY_DELAY = Duration.ofMillis(100);

    private final Decisions decisions;
    private final AppliedState state;
    private final LeaderClient leader;
    private final Quorum quorum;
    private final PeerHistories histories;
    private final DivergenceReports refused;

    public LostHistoryCalls(Decisions decisions, AppliedState state, LeaderClient leader, Quorum quorum,
            PeerHistories histories, DivergenceReports refused) {
        this.decisions = decisions;
        this.state = state;
        this.leader = leader;
        this.quorum = quorum;
        this.histories = histories;
        this.refused = refused;
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.unary(ControlGrpc.getPlanLostHistoryMethod(), this::plan);
        methods.unary(ControlGrpc.getAcceptLostHistoryMethod(), this::accept);
    }

    private PlanLostHistoryResponse plan(PlanLostHistoryRequest request)
            throws RejectedException, StatusException, InterruptedException {
        Optional<PlanLostHistoryResponse> forwarded = forward(ControlGrpc.getPlanLostHistoryMethod(), request);
        if (forwarded.isPresent()) {
            return forwarded.get();
        }
        ClusterState current = state.current();
        LostHistory lost = requireLoss(current, histories.current(), false);
        return PlanLostHistoryResponse.newBuilder().setPlan(AcceptancePlan.of(current, lost, refused.calling()))
                .build();
    }

    private AcceptLostHistoryResponse accept(AcceptLostHistoryRequest request) throws RejectedException,
            NotLeadingException, OutcomeUnknownException, StatusException, InterruptedException {
        if (request.getReplacedManagersCount() > 0 && !Caller.FORWARDED_KEY.get()) {
            throw new RejectedException(RejectedException.Kind.INVALID,
                    "replaced_managers is set only by a manager that forwards the request: leave it empty");
        }
        Deadline deadline =
                Deadline.after(LeaderForwarding.waitBudget(LEADER_WAIT_TIMEOUT, LeaderForwarding.timeLeft()));
        while (true) {
            AcceptLostHistoryRequest.Builder attempt = request.toBuilder();
            if (!histories.uncommittedAcceptance().isEmpty()) {
                attempt.clearReplacedManagers().addAllReplacedManagers(histories.uncommittedAcceptance());
            }
            Optional<AcceptLostHistoryResponse> response = decisions.isLeader()
                    ? Optional.of(commit(request, attempt.getReplacedManagersList()))
                    : forward(ControlGrpc.getAcceptLostHistoryMethod(), attempt.build());
            if (response.isPresent()) {
                histories.onAcceptanceCommitted();
                return response.get();
            }
            Optional<String> quorumLost = quorum.lossReason();
            boolean replacing = !histories.uncommittedAcceptance().isEmpty()
                    || (quorumLost.isPresent() && tryToRestoreQuorum());
            if (deadline.isExpired()) {
                if (quorumLost.isPresent() && !replacing) {
                    throw Statuses.quorumLost(quorumLost.get());
                }
                throw new NotLeadingException("no leader yet; try again");
            }
            Thread.sleep(RETRY_DELAY);
        }
    }

    /**
     * Has the diverged managers replace their state. Returns false if too few managers respond even with them, or if
     * one of them is just starting.
     */
    private boolean tryToRestoreQuorum() throws RejectedException {
        ClusterState current = state.current();
        ManagerHistories managers = histories.current();
        var _ = requireLoss(current, managers, false);
        if (managers.conflicting().isEmpty() || !quorum.isPossibleWithDiverged()) {
            return false;
        }
        // An acceptance names exact positions, and a manager that reported during its replay has moved on since.
        if (managers.conflicting().stream().anyMatch(ManagerHistory::getReplaying)) {
            histories.announce();
            return false;
        }
        histories.acceptWithoutLeader(
                managers.conflicting().stream().map(peer -> History.asDiverged(current, peer)).toList());
        return true;
    }

    private AcceptLostHistoryResponse commit(AcceptLostHistoryRequest request, List<DivergedNode> replaced)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, StatusException,
            InterruptedException {
        ManagerHistories managers = histories.current();
        List<DivergenceReport> calling = refused.calling();
        Decision<AcceptLostHistoryResponse> decision = (pending, _) -> {
            LostHistory lost = requireLoss(pending, managers, !replaced.isEmpty()).with(replaced);
            List<Mutation> mutations = DivergenceRecords.accept(pending, lost, Instant.now());
            return new DecisionResult<>(mutations, Optional.empty(), AcceptLostHistoryResponse.newBuilder()
                    .setPlan(AcceptancePlan.of(pending, lost, calling))
                    .setIndex(NextState.index(pending, mutations))
                    .build());
        };
        // A retry is the same request, whether or not the manager that it reaches adds the replaced managers.
        return new IdempotentRequest<>(ControlGrpc.getAcceptLostHistoryMethod(),
                request.toBuilder().clearReplacedManagers().build())
                .commit(decisions, decision, LeaderForwarding.timeLeft());
    }

    /**
     * @param begun true if managers have already replaced their state, which may have been the only evidence
     */
    private static LostHistory requireLoss(ClusterState current, ManagerHistories managers, boolean begun)
            throws RejectedException {
        LostHistory lost = LostHistory.of(current, managers);
        if (lost.prevailingManager().isPresent()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "this manager has the lost changes itself: to give them up, run the command on "
                            + lost.prevailingManager().get());
        }
        if (lost.isEmpty() && !begun) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "there is no loss to accept: no node has reported changes that the cluster lacks");
        }
        return lost;
    }

    /** Returns the leader's response; empty if no other manager is the leader, or it did not get the request. */
    private <Q, R> Optional<R> forward(MethodDescriptor<Q, R> method, Q request)
            throws StatusException, InterruptedException {
        return switch (leader.forward(method, request, LeaderForwarding.timeLeft())) {
            case LeaderClient.Outcome.Succeeded<R>(R response) -> Optional.of(response);
            case LeaderClient.Outcome.NotApplied<R> _ -> Optional.empty();
            case LeaderClient.Outcome.Failed<R>(Status status, Metadata trailers) -> throw status.asException(trailers);
        };
    }
}
