package org.apache.ratis.server.impl;

import java.time.Duration;
import java.util.Optional;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/**
 * Takes the steps with which Ratis starts an election, without waiting for its timer. Added by the Mure project, in
 * this package because Ratis has no API for these steps. Raft is safe whenever they are taken. Thread-safe: like Ratis,
 * it changes a division only while holding the division's monitor.
 */
public final class ElectionControl {

    private final RaftServerImpl server;

    public ElectionControl(RaftServer.Division division) {
        server = (RaftServerImpl) division;
    }

    /**
     * Makes a follower of the given leader leaderless, so that it grants pre-votes, unless it is still processing a
     * request. The leader's next message would undo that.
     */
    public void clearLeader(String peerId) {
        synchronized (server) {
            if (followerWithoutRequests().isPresent()
                    && RaftPeerId.valueOf(peerId).equals(server.getState().getLeaderId())) {
                server.getState().setLeader(null, "the leader's port is closed");
            }
        }
    }

    /**
     * Starts a pre-vote if this member is a leaderless follower that has neither received entries, granted a vote
     * nor lost an election for the given time.
     */
    public void campaignIfIdleFor(Duration minIdleTime) {
        synchronized (server) {
            Optional<FollowerState> follower = followerWithoutRequests();
            if (follower.isPresent() && server.getState().getLeaderId() == null
                    && follower.get().getLastRpcTime().elapsedTimeMs() >= minIdleTime.toMillis()) {
                boolean skipPreVote = false;
                server.changeToCandidate(skipPreVote);
            }
        }
    }

    /** Like Ratis' timer, leaves a follower alone while it appends entries or installs a snapshot. */
    private Optional<FollowerState> followerWithoutRequests() {
        if (!server.isRunning() || !server.getInfo().isFollower()) {
            return Optional.empty();
        }
        return server.getRole().getFollowerState().filter(follower -> follower.getOutstandingOp() == 0);
    }
}
