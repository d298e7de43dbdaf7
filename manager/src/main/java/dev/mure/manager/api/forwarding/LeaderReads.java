package dev.mure.manager.api.forwarding;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.ClusterReads;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.raft.ReadRounds;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Deadline;
import dev.mure.v1.GetReadIndexRequest;
import dev.mure.v1.GetReadIndexResponse;
import dev.mure.v1.PeerGrpc;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Serves linearizable reads from this manager's own state, after the leader has confirmed the index that must be
 * applied. Reads are idempotent, so every failure is retried until the timeout.
 */
public final class LeaderReads implements ClusterReads {

    /** Delay before a retry without a leader change. */
    private static final Duration RETRY_DELAY = Duration.ofMillis(25);
    /**
     * Timeout of one attempt on the leader. A confirmation takes one round trip, and a leader without a quorum must not
     * use up the whole timeout.
     */
    private static final Duration ATTEMPT_TIMEOUT = Duration.ofMillis(1_500);

    private final Decisions decisions;
    private final ReadIndex readIndex;
    private final LeaderClient leader;
    private final LeaderChangeSignal leaderChanges;
    private final AppliedState state;
    private final Quorum quorum;
    private final Duration leaderTimeout;
    /** The rounds of the current leader, so that no read waits behind a call to a silent former one. */
    private @Nullable ReadRounds rounds;
    private int roundsGeneration;

    /**
     * Creates the reads of one manager.
     *
     * @param readIndex this manager's own read barrier, used while it is the leader
     * @param quorum while it is lost, reads do not wait for a leader
     * @param timeout how long a read may wait for a leader
     */
    public LeaderReads(Decisions decisions, ReadIndex readIndex, LeaderClient leader, LeaderChangeSignal leaderChanges,
            AppliedState state, Quorum quorum, Duration timeout) {
        this.decisions = decisions;
        this.readIndex = readIndex;
        this.leader = leader;
        this.leaderChanges = leaderChanges;
        this.state = state;
        this.quorum = quorum;
        this.leaderTimeout = timeout;
    }

    @Override
    public ClusterState linearizable(Duration timeout) throws StatusException, InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        Deadline leaderDeadline = Deadline.after(LeaderForwarding.waitBudget(leaderTimeout, timeout));
        while (true) {
            int generation = leaderChanges.generation();
            String reason;
            try {
                long index = decisions.isLeader()
                        ? readIndex.confirm(deadline.remaining(ATTEMPT_TIMEOUT))
                        : awaitLeader(deadline.remaining());
                return state.awaitLog(index, deadline.remaining());
            } catch (NotLeadingException | TimeoutException e) {
                reason = e.getMessage();
            }
            Optional<String> lost = quorum.lossReason();
            if (lost.isPresent()) {
                throw Statuses.quorumLost(lost.get());
            }
            if (leaderDeadline.isExpired()) {
                throw Status.UNAVAILABLE
                        .withDescription("no leader: " + reason + "; try again, or request a stale read")
                        .asException(new Metadata());
            }
            leaderChanges.await(generation, RETRY_DELAY);
        }
    }

    @Override
    public ClusterState stale() {
        return state.current();
    }

    @Override
    public long nowMillis() {
        return state.nowMillis();
    }

    @Override
    public Optional<Instant> leaderlessSince() {
        return quorum.leaderlessSince();
    }

    /** Reads share their calls to the leader, because thousands of calls would time out behind each other. */
    private long awaitLeader(Duration timeout) throws NotLeadingException, TimeoutException, InterruptedException {
        try {
            return currentRounds().join().get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof NotLeadingException notLeading
                    ? notLeading
                    : new NotLeadingException("the leader could not be asked: " + e.getCause());
        } catch (TimeoutException e) {
            throw new TimeoutException("the leader did not confirm the read in time");
        }
    }

    private synchronized ReadRounds currentRounds() {
        int generation = leaderChanges.generation();
        if (rounds == null || roundsGeneration != generation) {
            rounds = new ReadRounds("read-index", this::askLeader);
            roundsGeneration = generation;
        }
        return rounds;
    }

    /** {@link LeaderClient} ends the call if the leader is dead, so a busy one gets all the time that a read has. */
    private long askLeader() throws NotLeadingException, InterruptedException {
        return switch (leader.call(PeerGrpc.getGetReadIndexMethod(), GetReadIndexRequest.getDefaultInstance(),
                LeaderForwarding.MAX_TIME_LEFT)) {
            case LeaderClient.Outcome.Succeeded<GetReadIndexResponse>(GetReadIndexResponse response) ->
                    response.getIndex();
            case LeaderClient.Outcome.Failed<GetReadIndexResponse>(Status status, Metadata trailers) ->
                    throw new NotLeadingException("the leader did not confirm the read: " + status.getCode());
            case LeaderClient.Outcome.NotApplied<GetReadIndexResponse>(String reason) ->
                    throw new NotLeadingException(reason);
        };
    }
}
