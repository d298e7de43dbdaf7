package dev.mure.manager.state.history;

import dev.mure.v1.ManagerHistory;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * One manager's history, and the latest that it has heard from each of the others. Available without a leader.
 *
 * @param peers the managers whose releases report a history
 */
public record ManagerHistories(ManagerHistory own, List<ManagerHistory> peers) {

    /** Nothing is known of other managers. */
    public static final ManagerHistories NONE = new ManagerHistories(ManagerHistory.getDefaultInstance(), List.of());

    public ManagerHistories {
        peers = List.copyOf(peers);
    }

    /** Returns the managers with which this one cannot share a log. */
    public List<ManagerHistory> conflicting() {
        return peers.stream().filter(peer -> History.conflict(own, peer)).toList();
    }

    /** Returns a manager with the history that the cluster has continued, if this manager is the diverged one. */
    public Optional<ManagerHistory> prevailing() {
        if (own.getHasLeader()) {
            return Optional.empty();
        }
        return conflicting().stream()
                .filter(peer -> !History.knowsAsDiverged(own, peer)
                        && (peer.getHasLeader() || History.knowsAsDiverged(peer, own)))
                .findFirst();
    }

    /** True if there is a conflict in which neither side is known to have the history that the cluster continued. */
    public boolean isUndecided() {
        return !own.getHasLeader() && prevailing().isEmpty()
                && conflicting().stream()
                        .anyMatch(peer -> History.knowsAsDiverged(own, peer) == History.knowsAsDiverged(peer, own));
    }

    /** Returns the managers that count as diverged, which may be this one. */
    public List<ManagerHistory> diverged() {
        return prevailing().isPresent() ? List.of(own) : conflicting();
    }

    /** Returns a manager whose state this one must copy, because an operator has accepted the loss of its own. */
    public Optional<ManagerHistory> replacementSource() {
        if (own.getHasLeader() || own.getReplaying()) {
            return Optional.empty();
        }
        return peers.stream()
                .filter(peer -> !peer.getReplaying() && History.hasAccepted(peer, own))
                .max(Comparator.comparingLong(peer -> peer.getPosition().getIndex()));
    }
}
