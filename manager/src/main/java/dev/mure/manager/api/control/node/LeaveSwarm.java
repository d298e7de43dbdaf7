package dev.mure.manager.api.control.node;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.enrolment.LeaveCluster;
import dev.mure.manager.api.forwarding.LeaderClient;
import dev.mure.manager.api.forwarding.Quorum;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.node.Deadline;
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

    private static final Duration PAUSE = Duration.ofMillis(25);
    /** Maximum time that a forced leave waits for the other managers. */
    private static final Duration FORCED_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration ONE_TRY = Duration.ofSeconds(5);
    /** Maximum time that the last manager waits for the agent on its node to stop its tasks. */
    private static final Duration AGENT_STOPS = Duration.ofSeconds(12);

    private final ReleaseManagerRequest self;
    private final LeaveActions departure;
    private final Decisions decisions;
    private final AppliedState state;
    private final LeaderClient leader;
    private final Quorum quorum;

    /**
     * Creates the handler.
     *
     * @param releaseRequest identifies the manager to release
     */
    public LeaveSwarm(ReleaseManagerRequest self, LeaveActions departure, Decisions decisions, AppliedState state,
            LeaderClient leader, Quorum quorum) {
        this.self = self;
        this.departure = departure;
        this.decisions = decisions;
        this.state = state;
        this.leader = leader;
        this.quorum = quorum;
    }

    /**
     * Leaves the cluster; the process exits soon afterwards.
     *
     * @throws RejectedException if the cluster would be lost and the leave is not forced; this manager then stays
     */
    public void leave(boolean force, Duration timeout) throws RejectedException, InterruptedException {
        departure.begin();
        if (!departure.last()) {
            refuse(departure.obstacle().or(quorum::lost), force);
            refuse(release(force && timeout.compareTo(FORCED_TIMEOUT) > 0 ? FORCED_TIMEOUT : timeout), force);
        } else if (!force) {
            throw refusal("You are attempting to leave the swarm on a node that is participating as a manager."
                    + " Removing the last manager erases all current state of the swarm."
                    + " Use `--force` to ignore this message.");
        } else if (hasAgent()) {
            emptyOwnNode();
        }
        departure.end();
    }

    /**
     * Transfers leadership if the node to demote is this leader, provided that the other managers can continue without
     * it.
     *
     * @throws NotLeadingException after the transfer, so that the next leader completes the demotion
     */
    void handOverIfMeant(String nodeId) throws RejectedException, NotLeadingException, InterruptedException {
        if (!nodeId.equals(self.getNodeId())) {
            return;
        }
        Optional<String> obstacle = departure.obstacle();
        if (obstacle.isPresent()) {
            throw refusal(obstacle.get());
        }
        departure.handOver();
        throw new NotLeadingException("this manager is to be a worker, and handed leadership over");
    }

    private boolean hasAgent() {
        return state.current()
                .node(self.getNodeId())
                .filter(node -> node.hasSession() && node.getSession().getLostClockMillis() == 0)
                .isPresent();
    }

    /** Stops this node's tasks, because no manager will be left to stop them. */
    private void emptyOwnNode() throws InterruptedException {
        Deadline end = Deadline.in(AGENT_STOPS);
        try {
            while (decisions.commit(new LeaveCluster(self.getNodeId(), false), ONE_TRY).getTasks() > 0
                    && !end.isOver()) {
                Thread.sleep(PAUSE);
            }
        } catch (RejectedException | NotLeadingException | OutcomeUnknownException e) {
            log.warn("The agent of this node was not told to leave: {}", e.getMessage());
        }
    }

    private static void refuse(Optional<String> obstacle, boolean force) throws RejectedException {
        if (obstacle.isPresent() && !force) {
            throw refusal("You are attempting to leave the swarm on a node that is participating as a manager: "
                    + obstacle.get() + ". Use `--force` to leave all the same; the vote of this manager stays then"
                    + " until its node is removed.");
        }
    }

    private static RejectedException refusal(String line) {
        return new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, line);
    }

    /**
     * Requests the release of this manager, and returns the reason if that failed. The release is idempotent, so
     * failures are retried. Leadership may return to this manager in the meantime, so each attempt transfers it again.
     */
    private Optional<String> release(Duration timeout) throws InterruptedException {
        Deadline end = Deadline.in(timeout);
        while (true) {
            departure.handOver();
            String why;
            switch (leader.ask(PeerGrpc.getReleaseManagerMethod(), self, end.left(ONE_TRY))) {
                case LeaderClient.Outcome.Answered<ReleaseManagerResponse>(ReleaseManagerResponse released) -> {
                    return Optional.empty();
                }
                case LeaderClient.Outcome.Failed<ReleaseManagerResponse>(Status status, Metadata trailers) -> {
                    why = Objects.requireNonNullElse(status.getDescription(), status.getCode().name());
                    if (status.getCode() == Status.Code.FAILED_PRECONDITION) {
                        return Optional.of(why);
                    }
                    if (status.getCode() == Status.Code.PERMISSION_DENIED) {
                        // No longer a manager: an earlier attempt succeeded, but its response was lost.
                        return Optional.empty();
                    }
                }
                case LeaderClient.Outcome.NotTaken<ReleaseManagerResponse>(String reason) -> why = reason;
            }
            if (end.isOver()) {
                return Optional.of(why);
            }
            Thread.sleep(PAUSE);
        }
    }
}
