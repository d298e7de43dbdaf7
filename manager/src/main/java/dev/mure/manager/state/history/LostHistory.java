package dev.mure.manager.state.history;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.DivergedNode;
import dev.mure.v1.ManagerHistory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A loss that no operator has accepted yet, as one manager sees it.
 *
 * @param nodes the agents and managers that have applied lost entries, ordered by name
 * @param prevailingManager if this manager is one of them, the name of a manager that is not
 * @param undecidedSelf this manager, if it is unknown whether it or the others have the lost entries
 * @param formerManagers the Raft ids among the nodes that are no longer in use, so that their data may be gone
 */
public record LostHistory(List<DivergedNode> nodes, Optional<String> prevailingManager,
        Optional<DivergedNode> undecidedSelf, Set<String> formerManagers) {

    /** Orders positions from the oldest to the newest. */
    public static final Comparator<DivergedNode> BY_POSITION =
            Comparator.comparingLong((DivergedNode node) -> node.getPosition().getEpoch())
                    .thenComparingLong(node -> node.getPosition().getIndex());

    public LostHistory {
        nodes = List.copyOf(nodes);
        formerManagers = Set.copyOf(formerManagers);
    }

    /** Combines the state's records with the conflicts that no leader has recorded. */
    public static LostHistory of(ClusterState state, ManagerHistories managers) {
        Optional<ManagerHistory> prevailing = managers.prevailing();
        if (prevailing.isPresent()) {
            return new LostHistory(List.of(History.asDiverged(state, managers.own())),
                    Optional.of(History.asDiverged(state, prevailing.get()).getNodeName()), Optional.empty(), Set.of());
        }
        List<DivergedNode> nodes = new ArrayList<>(History.diverged(state));
        for (ManagerHistory peer : managers.conflicting()) {
            if (!History.hasAccepted(managers.own(), peer)
                    && nodes.stream().noneMatch(node -> node.getRaftPeerId().equals(peer.getRaftPeerId()))) {
                nodes.add(History.asDiverged(state, peer));
            }
        }
        nodes.sort(Comparator.comparing(DivergedNode::getNodeName));
        Set<String> former = new HashSet<>();
        for (DivergedNode node : nodes) {
            if (History.isManager(node) && !isInUse(state, managers, node)) {
                former.add(node.getRaftPeerId());
            }
        }
        Optional<DivergedNode> undecidedSelf =
                managers.isUndecided() ? Optional.of(History.asDiverged(state, managers.own())) : Optional.empty();
        return new LostHistory(nodes, Optional.empty(), undecidedSelf, former);
    }

    private static boolean isInUse(ClusterState state, ManagerHistories managers, DivergedNode manager) {
        String peerId = manager.getRaftPeerId();
        return state.node(manager.getNodeId()).filter(node -> node.getManager().getRaftPeerId().equals(peerId))
                .isPresent() || managers.peers().stream().anyMatch(peer -> peer.getRaftPeerId().equals(peerId));
    }

    /** Returns a loss that also includes these managers, at these positions. */
    public LostHistory with(List<DivergedNode> managers) {
        List<DivergedNode> all = new ArrayList<>(nodes);
        for (DivergedNode manager : managers) {
            all.removeIf(node -> History.isManager(node) && node.getRaftPeerId().equals(manager.getRaftPeerId()));
            all.add(manager);
        }
        all.sort(Comparator.comparing(DivergedNode::getNodeName));
        return new LostHistory(all, prevailingManager, undecidedSelf, formerManagers);
    }

    public boolean isEmpty() {
        return nodes.isEmpty();
    }

    public List<DivergedNode> managers() {
        return nodes.stream().filter(History::isManager).toList();
    }

    public List<DivergedNode> agents() {
        return nodes.stream().filter(node -> !History.isManager(node)).toList();
    }

    /** Returns the diverged managers that still have their data. */
    public List<DivergedNode> remainingManagers() {
        return managers().stream().filter(manager -> !formerManagers.contains(manager.getRaftPeerId())).toList();
    }

    /** Returns the diverged manager that has the most of the lost history, if that is known. */
    public Optional<DivergedNode> newestManager() {
        return undecidedSelf.isPresent() ? Optional.empty() : remainingManagers().stream().max(BY_POSITION);
    }
}
