package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.voters.FollowerProgress;
import dev.mure.manager.replication.raft.voters.PeerResponses;
import dev.mure.manager.replication.raft.voters.Voter;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Reports which voters respond to this member, and how far their logs have advanced. Thread-safe. */
public final class VoterHealth {

    private final LocalRaftServer server;
    private final LeaderTerms leadership;
    private final RaftSettings settings;
    private final FollowerProgress progress = new FollowerProgress();

    VoterHealth(LocalRaftServer server, LeaderTerms leadership, RaftSettings settings) {
        this.server = server;
        this.leadership = leadership;
        this.settings = settings;
    }

    /**
     * Returns the voters that responded within the given time, including this one; empty if this member is not the
     * leader.
     */
    public List<String> reachableVoters(Duration within) {
        if (leadership.openTerm().isEmpty()) {
            return List.of();
        }
        PeerResponses responses = server.peerResponses();
        return server.voters().current().stream()
                .map(Voter::peerId)
                .filter(peer -> responses.isResponsive(peer, settings.silenceLimit(within)))
                .sorted()
                .toList();
    }

    /** Returns the {@link #reachableVoters} that are not stalled. */
    public List<String> healthyVoters(Duration within) {
        Set<String> stalled = stalledVoters();
        return reachableVoters(within).stream().filter(peer -> !stalled.contains(peer)).toList();
    }

    /** Samples the progress of a voter after a probe of its process, for {@link #stalledVoters}. */
    public void sampleProgress(String peerId, boolean processResponds) {
        if (processResponds && leadership.openTerm().isPresent() && !server.isReceivingSnapshot(peerId)) {
            progress.sample(peerId, server.currentTerm(), server.commitIndexes().getOrDefault(peerId, -1L),
                    server.commitIndex(), System.nanoTime());
        } else {
            progress.forget(peerId);
        }
    }

    /** Returns the voters whose process runs but whose log does not advance; empty if this member is not the leader. */
    public Set<String> stalledVoters() {
        return leadership.openTerm().isPresent()
                ? progress.stalled(server.currentTerm(), server::commitIndexes)
                : Set.of();
    }

    /**
     * Returns the time left until the leader, or on the leader any follower, will have been silent for the given time;
     * zero or negative if one already is.
     */
    public Duration timeUntilSilentFor(Duration silence) {
        return settings.silenceLimit(silence).minus(server.longestSilence());
    }

    /**
     * True if every voter is known to have committed the log up to the given index; always false if this member is not
     * the leader.
     */
    public boolean isCommittedByAll(long logIndex) {
        if (leadership.openTerm().isEmpty()) {
            return false;
        }
        Map<String, Long> committed = server.commitIndexes();
        return server.voters().current().stream()
                .allMatch(voter -> committed.getOrDefault(voter.peerId(), -1L) >= logIndex);
    }

    /**
     * Returns, for each other member, the number of committed entries that it is not known to have; empty if this
     * member is not the leader.
     */
    public Map<String, Long> lag() {
        if (leadership.openTerm().isEmpty()) {
            return Map.of();
        }
        long committed = server.commitIndex();
        Map<String, Long> lag = new HashMap<>();
        server.commitIndexes().forEach((peer, index) -> lag.put(peer, Math.max(0, committed - index)));
        return Collections.unmodifiableMap(lag);
    }
}
