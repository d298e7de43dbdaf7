package dev.mure.manager.replication.raft.voters;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** Selects the candidates for a leadership transfer. */
public final class TransferCandidates {

    private TransferCandidates() {}

    /**
     * Returns the other responsive voters, best candidate first. The most up-to-date voter can take over soonest,
     * because missing entries must be sent first.
     *
     * @param responses the followers' responses to the outgoing leader
     * @param commitIndexes each member's known commit index
     * @param maxSilence voters that have not responded for longer are omitted
     */
    public static List<String> rank(Voters voters, PeerResponses responses, Map<String, Long> commitIndexes,
            Duration maxSilence) {
        return voters.current()
                .stream()
                .map(Voter::peerId)
                .filter(peer -> !peer.equals(responses.leader()))
                .filter(peer -> responses.isResponsive(peer, maxSilence))
                .sorted(Comparator.<String, Long>comparing(peer -> commitIndexes.getOrDefault(peer, -1L))
                        .reversed()
                        .thenComparing(responses.silence()::get)
                        .thenComparing(Comparator.naturalOrder()))
                .toList();
    }
}
