package dev.mure.manager.replication.raft.voters;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** Who may take over leadership when it is given up on purpose. */
public final class TransferCandidates {

    private TransferCandidates() {}

    /**
     * The other voters that answer, the one that is to be asked first in front: who has most of the log leads soonest, for the rest
     * has to be sent first.
     *
     * @param answers what the leader heard that gives up
     * @param committed log index up to which each member is known to have committed
     * @param answering a voter that was silent for longer is left out
     */
    public static List<String> inOrder(Voters voters, PeerResponses answers, Map<String, Long> committed,
            Duration answering) {
        return voters.current()
                .stream()
                .map(Voter::peerId)
                .filter(peer -> !peer.equals(answers.leader()))
                .filter(peer -> answers.from(peer, answering))
                .sorted(Comparator.<String, Long>comparing(peer -> committed.getOrDefault(peer, -1L))
                        .reversed()
                        .thenComparing(answers.silence()::get)
                        .thenComparing(Comparator.naturalOrder()))
                .toList();
    }
}
