package dev.mure.manager.state.history;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.DivergedNode;
import dev.mure.v1.ManagerHistory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * A loss that no operator has accepted yet, as one manager sees it.
 *
 * @param nodes the agents and managers that have applied lost entries, ordered by name
 * @param prevailingManager if this manager is one of them, the name of a manager that is not
 */
public record LostHistory(List<DivergedNode> nodes, Optional<String> prevailingManager) {

    /** Orders positions from the oldest to the newest. */
    public static final Comparator<DivergedNode> BY_POSITION =
            Comparator.comparingLong((DivergedNode node) -> node.getPosition().getEpoch())
                    .thenComparingLong(node -> node.getPosition().getIndex());

    public LostHistory {
        nodes = List.copyOf(nodes);
    }

    /** Combines the state's records with the conflicts that no leader has recorded. */
    public static LostHistory of(ClusterState state, ManagerHistories managers) {
        Optional<ManagerHistory> prevailing = managers.prevailing();
        if (prevailing.isPresent()) {
            return new LostHistory(List.of(History.asDiverged(state, managers.own())),
                    Optional.of(History.asDiverged(state, prevailing.get()).getNodeName()));
        }
        List<DivergedNode> nodes = new ArrayList<>(History.diverged(state));
        for (ManagerHistory peer : managers.conflicting()) {
            if (!History.hasAccepted(managers.own(), peer)
                    && nodes.stream().noneMatch(node -> node.getRaftPeerId().equals(peer.getRaftPeerId()))) {
                nodes.add(History.asDiverged(state, peer));
            }
        }
        nodes.sort(Comparator.comparing(DivergedNode::getNodeName));
        return new LostHistory(nodes, Optional.empty());
    }

    /** Returns a loss that also includes these managers, at these positions. */
    public LostHistory with(List<DivergedNode> managers) {
        List<DivergedNode> all = new ArrayList<>(nodes);
        for (DivergedNode manager : managers) {
            all.removeIf(node -> History.isManager(node) && node.getRaftPeerId().equals(manager.getRaftPeerId()));
            all.add(manager);
        }
        all.sort(Comparator.comparing(DivergedNode::getNodeName));
        return new LostHistory(all, prevailingManager);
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

    /** Returns the diverged manager that has the most of the lost history. */
    public Optional<DivergedNode> newestManager() {
        return managers().stream().max(BY_POSITION);
    }
}
