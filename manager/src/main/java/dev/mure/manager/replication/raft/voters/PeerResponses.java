package dev.mure.manager.replication.raft.voters;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * What a leader heard from the other members. Ratis lets each of them begin a leader's time as if it had been silent for the longest
 * election timeout, so silence means something only after a while.
 *
 * @param leader who heard it
 * @param silence time since the last answer of each follower
 * @param leading for how long it leads
 */
public record PeerResponses(String leader, Map<String, Duration> silence, Duration leading) {
    public PeerResponses {
        silence = Map.copyOf(silence);
    }

    /** Whether a member can be counted on: it answered within that time, or is the leader. */
    public boolean from(String peerId, Duration within) {
        return peerId.equals(leader)
                || Optional.ofNullable(silence.get(peerId)).filter(silent -> silent.compareTo(within) <= 0).isPresent();
    }

    /** Whether every member had that time to answer this leader, so that who did not is silent. */
    public boolean awaited(Duration timeout) {
        return leading.compareTo(timeout) >= 0;
    }
}
