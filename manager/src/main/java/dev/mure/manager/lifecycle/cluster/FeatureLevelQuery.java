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
            ManagerLevel.Survey {

    /** A manager that is down is detected immediately; one that has just started on a busy host needs seconds. */
    private static final Duration ANSWER_WITHIN = Duration.ofSeconds(8);
    private static final Executor EACH_ON_ITS_OWN = task -> Thread.ofVirtual().name("manager-survey").start(task);

    @Override
    public List<ManagerLevel> ask() {
        List<CompletableFuture<ManagerLevel>> answers = new ArrayList<>();
        for (Voter voter : voters.get()) {
            if (!voter.peerId().equals(self)) {
                answers.add(CompletableFuture.supplyAsync(() -> ask(voter), EACH_ON_ITS_OWN));
            }
        }
        return answers.stream()
                .map(CompletableFuture::join)
                .sorted(Comparator.comparing(ManagerLevel::manager))
                .toList();
    }

    private ManagerLevel ask(Voter voter) {
        try {
            return ManagerLevel.of(name(voter), peers.ask(voter.peerId(), ANSWER_WITHIN).getFeatureLevel());
        } catch (IOException e) {
            return ManagerLevel.silent(name(voter));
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
