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
    public static Optional<String> check(Voters voters, String peerId, Predicate<String> isResponsive) {
        List<String> remaining =
                voters.current().stream().map(Voter::peerId).filter(peer -> !peer.equals(peerId)).toList();
        if (remaining.isEmpty()) {
            return Optional.of("attempting to demote the last manager of the swarm");
        }
        long online = remaining.stream().filter(isResponsive).count();
        return online > remaining.size() / 2
                ? Optional.empty()
                : Optional.of("can't remove member from the raft: this would result in a loss of quorum (" + online
                        + " of the " + remaining.size() + " other managers " + (online == 1 ? "answers" : "answer")
                        + ")");
    }
}
