package dev.mure.manager.api.control.node;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.enrolment.LeaveCluster;
import dev.mure.manager.api.enrolment.StrandedData;
import dev.mure.manager.api.forwarding.LeaderClient;
import dev.mure.manager.api.forwarding.Quorum;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.NodeSessions;
import dev.mure.node.Deadline;
import dev.mure.v1.LeaveClusterRequest;
import dev.mure.v1.LeaveSwarmRequest;
import dev.mure.v1.LeaveSwarmResponse;
import dev.mure.v1.PeerGrpc;
import dev.mure.v1.ReleaseManagerRequest;
import dev.mure.v1.ReleaseManagerResponse;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes this manager out of the cluster: transfers leadership, requests that the next leader remove it from the voters
 * and from the list of managers, and exits. An agent on the same node is asked to leave as well. If the removal fails,
 * the manager stays unless forced; when forced it exits anyway, and remains a voter until an operator removes the node.
 */
public final class LeaveSwarm {

    private static final Logger log = LoggerFactory.getLogger(LeaveSwarm.class);

    private static final Duration RETRY_DELAY = Duration.ofMillis(25);
    /** Maximum time that a forced leave waits for the other managers. */
    private static final Duration FORCED_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(5);
    /** Time for a manager to learn of its demotion after the others have stopped responding to it. */
    private static final Duration DEMOTION_TIMEOUT = Duration.ofSeconds(3);
    /** Maximum time that the last manager waits for the agent on its node to stop its tasks. */
    private static final Duration AGENT_STOP_TIMEOUT = Duration.ofSeconds(12);

    private final ReleaseManagerRequest releaseRequest;
    private final LeaveActions actions;
    private final Decisions decisions;
    private final AppliedState state;
    private final LeaderClient leader;
    private final Quorum quorum;

    /**
     * Creates the handler.
     *
     * @param releaseRequest identifies the manager to release
     */
    public LeaveSwarm(ReleaseManagerRequest releaseRequest, LeaveActions actions, Decisions decisions,
            AppliedState state,
            LeaderClient leader, Quorum quorum) {
        this.releaseRequest = releaseRequest;
        this.actions = actions;
        this.decisions = decisions;
        this.state = state;
        this.leader = leader;
        this.quorum = quorum;
    }

    /** Rejects a request that is meant for another node, as happens behind a load balancer. An empty id means any. */
    public void requireSelf(String nodeId) throws RejectedException {
        if (!nodeId.isEmpty() && !nodeId.equals(releaseRequest.getNodeId())) {
            throw rejection("this address leads to more than one manager, and none has left: run 'mure swarm leave'"
                    + " on the node itself");
        }
    }

    /**
     * Leaves the cluster; the process exits soon afterwards.
     *
     * @throws RejectedException if the cluster or data would be lost and the request does not allow that, or if the
     *     node has just been demoted; the node then stays
     */
    public LeaveSwarmResponse leave(LeaveSwarmRequest request, Duration timeout)
            throws RejectedException, InterruptedException {
        boolean force = request.getForce();
        if (!force && !request.getDiscardData() && !actions.isLastVoter()) {
            Optional<String> refusal = StrandedData.refusal(state.current(), releaseRequest.getNodeId());
            if (refusal.isPresent()) {
                throw rejection(refusal.get());
            }
        }
        actions.markLeaving();
        LeaveSwarmResponse.Builder response = LeaveSwarmResponse.newBuilder().setInProgress(hasAgent());
        if (!actions.isLastVoter()) {
            response.addAllWarnings(StrandedData.warnings(state.current(), releaseRequest.getNodeId()));
            rejectUnlessForced(actions.reasonToStay(), force);
            rejectUnlessForced(force ? Optional.empty() : confirmQuorumLoss(), force);
            rejectUnlessForced(release(force && timeout.compareTo(FORCED_TIMEOUT) > 0 ? FORCED_TIMEOUT : timeout),
                    force);
        } else if (!force) {
            throw rejection("You are attempting to leave the swarm on a node that is participating as a manager."
                    + " Removing the last manager erases all current state of the swarm."
                    + " Use `--force` to ignore this message.");
        } else if (hasAgent()) {
            stopLocalTasks();
        }
        actions.scheduleExit();
        return response.build();
    }

    /**
     * Transfers leadership if the node to demote is this leader, provided that the other managers can continue without
     * it.
     *
     * @throws NotLeadingException after the transfer, so that the next leader completes the demotion
     */
    void transferLeadershipIfSelf(String nodeId) throws RejectedException, NotLeadingException, InterruptedException {
        if (!nodeId.equals(releaseRequest.getNodeId())) {
            return;
        }
        Optional<String> problem = actions.reasonToStay();
        if (problem.isPresent()) {
            throw rejection(problem.get());
        }
        actions.transferLeadership();
        throw new NotLeadingException("this manager is being demoted and has transferred leadership");
    }

    /**
     * Returns the reason why there is no quorum; empty if there is one. Waits before it reports a loss, because to a
     * manager that has just been demoted, the others appear unreachable too.
     */
    private Optional<String> confirmQuorumLoss() throws RejectedException, InterruptedException {
        Deadline deadline = Deadline.after(DEMOTION_TIMEOUT);
        while (!actions.isDemoted()) {
            Optional<String> loss = quorum.lossReason();
            if (loss.isEmpty() || deadline.isExpired()) {
                return loss;
            }
            Thread.sleep(RETRY_DELAY);
        }
        throw demotedRejection();
    }

    private boolean hasAgent() {
        return state.current()
                .node(releaseRequest.getNodeId())
                .filter(NodeSessions::isConnected)
                .isPresent();
    }

    /** Stops this node's tasks, because no manager will be left to stop them. */
    private void stopLocalTasks() throws InterruptedException {
        Deadline deadline = Deadline.after(AGENT_STOP_TIMEOUT);
        LeaveCluster leave = new LeaveCluster(releaseRequest.getNodeId(), LeaveClusterRequest.getDefaultInstance());
        try {
            while (decisions.commit(leave, ATTEMPT_TIMEOUT).getTasks() > 0 && !deadline.isExpired()) {
                Thread.sleep(RETRY_DELAY);
            }
        } catch (RejectedException | NotLeadingException | OutcomeUnknownException e) {
            log.warn("Failed to notify this node's agent to leave: {}", e.getMessage());
        }
    }

    private static void rejectUnlessForced(Optional<String> problem, boolean force) throws RejectedException {
        if (problem.isPresent() && !force) {
            throw rejection("You are attempting to leave the swarm on a node that is participating as a manager: "
                    + problem.get()
                    + ". Use `--force` to leave anyway; this manager then remains a voter until its node is"
                    + " removed.");
        }
    }

    private static RejectedException rejection(String message) {
        return new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, message);
    }

    /** Only its agent can take a worker out of the cluster. The CLI recognizes the kind, and calls the agent. */
    private static RejectedException demotedRejection() {
        return new RejectedException(RejectedException.Kind.CONFLICT,
                "this node has just been demoted to a worker: run 'mure swarm leave' on the node itself");
    }

    private static boolean isOutcomeUnknown(Status status) {
        return status.getCode() == Status.Code.UNKNOWN || status.getCode() == Status.Code.DEADLINE_EXCEEDED;
    }

    /**
     * Requests the release of this manager, and returns the reason if that failed. The release is idempotent, so
     * failures are retried. Leadership may return to this manager in the meantime, so each attempt transfers it again.
     */
    private Optional<String> release(Duration timeout) throws RejectedException, InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        boolean mayBeReleased = false;
        while (true) {
            if (actions.isDemoted()) {
                throw demotedRejection();
            }
            actions.transferLeadership();
            String lastFailure;
            switch (leader.call(PeerGrpc.getReleaseManagerMethod(), releaseRequest,
                    deadline.remaining(ATTEMPT_TIMEOUT))) {
                case LeaderClient.Outcome.Succeeded<ReleaseManagerResponse>(ReleaseManagerResponse released) -> {
                    return Optional.empty();
                }
                case LeaderClient.Outcome.Failed<ReleaseManagerResponse>(Status status, Metadata trailers) -> {
                    lastFailure = Objects.requireNonNullElse(status.getDescription(), status.getCode().name());
                    if (status.getCode() == Status.Code.FAILED_PRECONDITION) {
                        return Optional.of(lastFailure);
                    }
                    if (status.getCode() == Status.Code.PERMISSION_DENIED) {
                        // No longer a manager: an earlier attempt succeeded, but its response was lost.
                        return Optional.empty();
                    }
                    mayBeReleased |= isOutcomeUnknown(status);
                }
                case LeaderClient.Outcome.NotApplied<ReleaseManagerResponse>(String reason) -> {
                    if (reason.equals(LeaderClient.CALLER_NOT_A_MANAGER)) {
                        // A release revokes the key, and so does a demotion.
                        if (mayBeReleased) {
                            return Optional.empty();
                        }
                        throw demotedRejection();
                    }
                    lastFailure = reason;
                }
            }
            if (deadline.isExpired()) {
                return Optional.of(lastFailure);
            }
            Thread.sleep(RETRY_DELAY);
        }
    }
}
