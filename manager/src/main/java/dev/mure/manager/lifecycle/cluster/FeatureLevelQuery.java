package dev.mure.manager.lifecycle.cluster;

import dev.mure.manager.replication.leader.ManagerLevel;
import dev.mure.manager.replication.raft.feed.StateFeed;
import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.v1.Node;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Queries all other voting managers concurrently for their feature level. Earlier responses are not reused, because a
 * manager may have been downgraded.
 */
public record FeatureLevelQuery(String self, Supplier<Set<Voter>> voters, StateFeed feed, GrpcTermProbe peers)
        implements
            ManagerLevel.Query {

    /** A manager that is down is detected immediately; one that has just started on a busy host needs seconds. */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(8);
    private static final Executor THREAD_PER_TASK = task -> Thread.ofVirtual().name("feature-level-query").start(task);

    @Override
    public List<ManagerLevel> queryAll() {
        List<CompletableFuture<ManagerLevel>> responses = new ArrayList<>();
        for (Voter voter : voters.get()) {
            if (!voter.peerId().equals(self)) {
                responses.add(CompletableFuture.supplyAsync(() -> queryVoter(voter), THREAD_PER_TASK));
            }
        }
        return responses.stream()
                .map(CompletableFuture::join)
                .sorted(Comparator.comparing(ManagerLevel::manager))
                .toList();
    }

    private ManagerLevel queryVoter(Voter voter) {
        try {
            return ManagerLevel.of(name(voter), peers.query(voter.peerId(), RESPONSE_TIMEOUT).getFeatureLevel());
        } catch (IOException e) {
            return ManagerLevel.unreachable(name(voter));
        }
    }

    private String name(Voter voter) {
        return feed.current()
                .nodes()
                .stream()
                .filter(node -> node.getManager().getRaftPeerId().equals(voter.peerId()))
                .findAny()
                .map(Node::getName)
                .orElse(voter.address());
    }
}
