package dev.mure.manager.lifecycle.cluster;

import dev.mure.manager.api.forwarding.Quorum;
import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.manager.state.history.History;
import dev.mure.manager.state.history.ManagerHistories;
import dev.mure.v1.ManagerHistory;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Counts a diverged manager as unreachable: it responds, but neither votes nor stores entries. */
public final class HistoryAwareQuorum implements Quorum {

    private final Quorum reachability;
    private final Supplier<ManagerHistories> histories;
    private final Supplier<Set<Voter>> voters;
    /** By node id: when this manager first counted it as diverged. */
    private final Map<String, Instant> divergedSince = new ConcurrentHashMap<>();

    public HistoryAwareQuorum(Quorum reachability, Supplier<ManagerHistories> histories, Supplier<Set<Voter>> voters) {
        this.reachability = reachability;
        this.histories = histories;
        this.voters = voters;
    }

    @Override
    public Optional<String> lossReason() {
        if (reachability.leaderlessSince().isEmpty()) {
            return Optional.empty();
        }
        ManagerHistories managers = histories.get();
        if (managers.prevailing().isPresent()) {
            return Optional.of("this manager has changes that the cluster has lost, and takes no part in it: use"
                    + " another manager, and see 'mure explain'");
        }
        Set<String> diverged =
                managers.conflicting().stream().map(ManagerHistory::getRaftPeerId).collect(Collectors.toSet());
        Optional<String> unreachable = reachability.lossReason();
        if (unreachable.isPresent() || diverged.isEmpty() || hasQuorumWithout(diverged)) {
            return unreachable;
        }
        return Optional.of("too few managers are online, because some have changes that this one lacks: see"
                + " 'mure explain'");
    }

    @Override
    public Optional<Instant> leaderlessSince() {
        return reachability.leaderlessSince();
    }

    @Override
    public Optional<Instant> unreachableSince(String nodeId) {
        if (isDiverged(nodeId)) {
            return Optional.of(divergedSince.computeIfAbsent(nodeId, _ -> Instant.now()));
        }
        divergedSince.remove(nodeId);
        return reachability.unreachableSince(nodeId);
    }

    @Override
    public boolean isStalled(String nodeId) {
        return reachability.isStalled(nodeId) && !isDiverged(nodeId);
    }

    @Override
    public ManagerHistories histories() {
        return histories.get();
    }

    @Override
    public boolean isPossibleWithDiverged() {
        return hasQuorumWithout(Set.of());
    }

    private boolean isDiverged(String nodeId) {
        ManagerHistories managers = histories.get();
        // A node that was demoted and promoted again has a new Raft id, and none of its former state.
        return managers.prevailing().isEmpty() && managers.conflicting().stream()
                .map(ManagerHistory::getRaftPeerId)
                .filter(peerId -> History.nodeIdOf(peerId).equals(nodeId))
                .anyMatch(peerId -> voters.get().stream().anyMatch(voter -> voter.peerId().equals(peerId)));
    }

    private boolean hasQuorumWithout(Set<String> peerIds) {
        Set<Voter> all = voters.get();
        long usable = all.stream()
                .map(Voter::peerId)
                .filter(peer -> !peerIds.contains(peer))
                .filter(peer -> reachability.unreachableSince(History.nodeIdOf(peer)).isEmpty())
                .count();
        return usable >= QuorumLoss.quorumSize(all.size());
    }
}
