package dev.mure.manager.api.forwarding;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.ClusterReads;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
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
import java.util.concurrent.TimeoutException;

/**
 * Serves linearizable reads from this manager's own state, after the leader has confirmed the index that must be
 * applied. Reads are idempotent, so every failure is retried until the timeout.
 */
public final class LeaderReads implements ClusterReads {

    /** Delay before a retry without a leader change. */
    private static final Duration LOOK_AGAIN = Duration.ofMillis(25);
    /**
     * Timeout of one attempt. A confirmation takes one round trip, and an unresponsive leader must not use up the whole
     * timeout.
     */
    private static final Duration ONE_TRY = Duration.ofMillis(1_500);

    private final Decisions decisions;
    private final ReadIndex readIndex;
    private final LeaderClient leader;
    private final LeaderChangeSignal news;
    private final AppliedState state;
    private final Quorum quorum;
    private final Duration patience;

    /**
     * Creates the reads of one manager.
     *
     * @param readIndex this manager's own read barrier, used while it is the leader
     * @param quorum while it is lost, reads do not wait for a leader
     * @param timeout how long a read may wait for a leader
     */
    public LeaderReads(Decisions decisions, ReadIndex readIndex, LeaderClient leader, LeaderChangeSignal news,
            AppliedState state, Quorum quorum, Duration timeout) {
        this.decisions = decisions;
        this.readIndex = readIndex;
        this.leader = leader;
        this.news = news;
        this.state = state;
        this.quorum = quorum;
        this.patience = timeout;
    }

    @Override
    public ClusterState linearizable(Duration timeout) throws StatusException, InterruptedException {
        Deadline end = Deadline.in(timeout);
        Deadline timeoutEnd = Deadline.in(LeaderForwarding.waiting(patience, timeout));
        while (true) {
            int seen = news.latest();
            String why;
            try {
                long index = confirmed(end.left(ONE_TRY));
                return state.awaitLog(index, end.left());
            } catch (NotLeadingException | TimeoutException e) {
                why = e.getMessage();
            }
            Optional<String> lost = quorum.lost();
            if (lost.isPresent()) {
                throw Statuses.quorumLost(lost.get());
            }
            if (timeoutEnd.isOver()) {
                throw Status.UNAVAILABLE.withDescription("no leader: " + why + "; try again, or ask for a stale answer")
                        .asException(new Metadata());
            }
            news.await(seen, LOOK_AGAIN);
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

    private long confirmed(Duration timeout) throws NotLeadingException, TimeoutException, InterruptedException {
        if (decisions.leading()) {
            return readIndex.confirm(timeout);
        }
        return switch (leader.ask(PeerGrpc.getGetReadIndexMethod(), GetReadIndexRequest.getDefaultInstance(),
                timeout)) {
            case LeaderClient.Outcome.Answered<GetReadIndexResponse>(GetReadIndexResponse answer) -> answer.getIndex();
            case LeaderClient.Outcome.Failed<GetReadIndexResponse>(Status status, Metadata trailers) ->
                    throw new NotLeadingException("the leader did not confirm the read: " + status.getCode());
            case LeaderClient.Outcome.NotTaken<GetReadIndexResponse>(String why) -> throw new NotLeadingException(why);
        };
    }
}
