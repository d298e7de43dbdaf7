package dev.mure.manager.replication.leader;

import dev.mure.v1.ContainedFailure;
import dev.mure.v1.GetTermResponse;
import dev.mure.v1.StateDifference;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Knows the failures that the leader has found, on any manager: its contained failures, and a difference between the
 * managers' states. A follower gets them with the leader's responses to its health probes, a few seconds late.
 * Thread-safe.
 */
public final class LeaderFailures {

    private final Supplier<Optional<String>> leaderPeerId;
    private volatile List<ContainedFailures> ofOpenTerm = List.of();
    private volatile GetTermResponse leaderResponse = GetTermResponse.getDefaultInstance();
    private volatile StateDifference stateDifference = StateDifference.getDefaultInstance();

    /** @param leaderPeerId supplies the leader's Raft id, if one is known */
    public LeaderFailures(Supplier<Optional<String>> leaderPeerId) {
        this.leaderPeerId = leaderPeerId;
    }

    public void onTermOpened(ContainedFailures... failures) {
        ofOpenTerm = List.of(failures);
    }

    public void onTermClosed() {
        ofOpenTerm = List.of();
    }

    public void onLeaderResponse(GetTermResponse response) {
        leaderResponse = response;
        stateDifference = response.getStateDifference();
    }

    public void setStateDifference(StateDifference difference) {
        stateDifference = difference;
    }

    /**
     * Returns the last known difference between the managers' states; without groups if there is none. It outlasts the
     * term, so the next leader starts with it.
     */
    public StateDifference stateDifference() {
        return stateDifference;
    }

    /** Returns this manager's own failures; none unless it is the leader. */
    public List<ContainedFailure> own() {
        return ofOpenTerm.stream().flatMap(failures -> failures.list().stream()).toList();
    }

    /** Returns the failures of whichever manager is the leader. */
    public List<ContainedFailure> current() {
        GetTermResponse response = leaderResponse;
        boolean fromCurrentLeader = leaderPeerId.get().equals(Optional.of(response.getRaftPeerId()));
        return fromCurrentLeader ? response.getContainedFailuresList() : own();
    }
}
