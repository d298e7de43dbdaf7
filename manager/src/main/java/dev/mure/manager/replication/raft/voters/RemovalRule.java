package dev.mure.manager.replication.raft.voters;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Checks that a voter can safely be removed from the group. The messages are Docker's. */
public final class RemovalRule {

    private RemovalRule() {}

    /**
     * Returns the reason why the voter must not be removed; empty if it may be. The remaining voters must have a
     * quorum: more than half of them must be responsive.
     *
     * @param isResponsive tests a voter by its peer id
     */
    public static Optional<String> obstacle(Voters voters, String leaving, Predicate<String> answers) {
        List<String> others =
                voters.current().stream().map(Voter::peerId).filter(peer -> !peer.equals(leaving)).toList();
        if (others.isEmpty()) {
            return Optional.of("attempting to demote the last manager of the swarm");
        }
        long online = others.stream().filter(answers).count();
        return online > others.size() / 2
                ? Optional.empty()
                : Optional.of("can't remove member from the raft: this would result in a loss of quorum (" + online
                        + " of the " + others.size() + " other managers " + (online == 1 ? "answers" : "answer") + ")");
    }
}
