package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.raft.voters.PeerResponses;
import dev.mure.manager.replication.raft.voters.RemovalRule;
import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.manager.replication.raft.voters.Voters;

import dev.mure.node.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.protocol.exceptions.SetConfigurationException;
import org.jspecify.annotations.Nullable;

/** Adds and removes voters, on the leader. Only one change runs at a time; a second waits for the first. */
final class VoterChanges {

    private static final Duration RETRY = Duration.ofMillis(50);

    private final LocalRaftServer server;

    VoterChanges(LocalRaftServer server) {
        this.server = server;
    }

    /** Brings a running, empty member up to date and makes it a voter. No-op if it already is one. */
    void admit(Voter voter, Duration timeout)
            throws NotLeaderException, MembershipException, TimeoutException, InterruptedException {
        Deadline deadline = Deadline.in(timeout);
        while (!isMember(voter)) {
            if (deadline.isOver()) {
                throw new TimeoutException(voter.peerId() + " was not admitted within " + timeout
                        + "; it may be yet, and may be tried again");
            }
            Optional<Throwable> failure = attempt(server.add(voter), deadline.left());
            if (failure.filter(ReconfigurationTimeoutException.class::isInstance).isPresent()) {
                throw new MembershipException(voter.peerId() + " at " + voter.address()
                        + " does not answer or does not catch up: is it running, and reachable from here?");
            }
            if (failure.isPresent()) {
                waitOrGiveUp(voter.peerId(), "admitted", failure.get());
            }
        }
    }

    /** Removes a voter, provided that the remaining voters have a quorum. No-op if the member is not a voter. */
    void release(String peerId, Duration answering, Duration timeout)
            throws NotLeaderException, MembershipException, TimeoutException, InterruptedException {
        if (peerId.equals(server.peerId())) {
            throw new NotLeaderException("the leader hands over before it leaves");
        }
        Deadline deadline = Deadline.in(timeout);
        while (true) {
            Voters voters = server.voters();
            if (voters.stable() && voters.find(peerId).isEmpty()) {
                return;
            }
            Optional<String> obstacle = removalObstacle(peerId, answering);
            if (obstacle.isPresent()) {
                throw new MembershipException(obstacle.get());
            }
            if (deadline.isOver()) {
                throw new TimeoutException(peerId + " was not removed within " + timeout
                        + "; it may be yet, and may be tried again");
            }
            Optional<Throwable> failure = attempt(server.remove(voters.current(), peerId), deadline.left());
            if (failure.isPresent()) {
                waitOrGiveUp(peerId, "removed", failure.get());
            }
        }
    }

    /**
     * Returns the reason why a voter must not be removed, as seen by the leader; empty if there is none, or this member
     * is not the leader. A new leader may have to wait up to {@code maxSilence} before it can consider a follower
     * unreachable.
     */
    Optional<String> removalObstacle(String peerId, Duration answering) throws InterruptedException {
        while (server.role() == MemberRole.LEADER) {
            PeerResponses answers = server.answers();
            Optional<String> obstacle =
                    RemovalRule.obstacle(server.voters(), peerId, peer -> answers.from(peer, answering));
            if (obstacle.isEmpty() || answers.awaited(answering)) {
                return obstacle;
            }
            Thread.sleep(RETRY);
        }
        return Optional.empty();
    }

    /**
     * True if the voter is in the stable configuration. Rejects an address change, because Ratis does not treat a known
     * id with a new address as a change.
     */
    private boolean isMember(Voter voter) throws MembershipException {
        Voters voters = server.voters();
        Optional<Voter> known = voters.find(voter.peerId());
        if (known.isPresent() && !known.get().address().equals(voter.address())) {
            throw new MembershipException(voter.peerId() + " is a member at " + known.get().address()
                    + " and can't move to " + voter.address() + ": remove it, and join under a new id");
        }
        return voters.stable() && voters.current().contains(voter);
    }

    private static Optional<Throwable> attempt(CompletableFuture<RaftClientReply> change, Duration limit)
            throws TimeoutException, InterruptedException {
        try {
            RaftClientReply reply = change.get(limit.toNanos(), TimeUnit.NANOSECONDS);
            return Optional.ofNullable(reply.getException());
        } catch (ExecutionException e) {
            return Optional.of(unwrap(e));
        }
    }

    private static void waitOrGiveUp(String peerId, String wanted, Throwable failure)
            throws NotLeaderException, MembershipException, InterruptedException {
        switch (failure) {
            case ReconfigurationInProgressException busy -> Thread.sleep(RETRY);
            case LeaderNotReadyException soon -> Thread.sleep(RETRY);
            // The membership was changed concurrently.
            case SetConfigurationException changed -> Thread.sleep(RETRY);
            case LeaderSteppingDownException leaving -> throw new NotLeaderException("leadership is being given up");
            case org.apache.ratis.protocol.exceptions.NotLeaderException elsewhere ->
                    throw new NotLeaderException("this manager does not lead");
            default -> throw new MembershipException(peerId + " can't be " + wanted + ": " + failure.getMessage());
        }
    }

    private static Throwable unwrap(ExecutionException failure) {
        Throwable cause = failure;
        @Nullable Throwable deeper = failure.getCause();
        while (deeper != null && (cause instanceof ExecutionException || cause instanceof CompletionException)) {
            cause = deeper;
            deeper = cause.getCause();
        }
        return cause;
    }
}
