package dev.mure.manager.replication.raft.random;

import dev.mure.manager.replication.raft.CommitOutcome;
import dev.mure.manager.replication.raft.LeaderTerm;
import dev.mure.manager.replication.raft.TestCluster;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;

/** Writes to every member that believes it leads, including a deposed leader. One thread only. */
final class Workload {

    /** As in a manager. */
    private static final int MAX_IN_FLIGHT = 2;
    /** The keys and the padding make a snapshot a few chunks long. */
    private static final int KEYS = 8;
    private static final String PADDING = "x".repeat(150);

    private final Cluster cluster;
    private final Faults faults;
    private final StateInvariants invariants;
    private final Map<Long, Semaphore> permitsByTerm = new HashMap<>();
    private int sequence;

    Workload(Cluster cluster, Faults faults, StateInvariants invariants) {
        this.cluster = cluster;
        this.faults = faults;
        this.invariants = invariants;
    }

    void writeToLeaders() throws InterruptedException {
        for (Member member : cluster.running()) {
            Optional<LeaderTerm> term = member.raft().openTerm();
            if (term.isPresent()) {
                write(member, term.get());
            }
        }
    }

    private void write(Member leader, LeaderTerm term) throws InterruptedException {
        if (!permitsByTerm.containsKey(term.number())) {
            invariants.onLeaderReady(term.number(), leader.id(), leader.raft().feed().current().index());
            faults.publish(new Event.LeaderReady(leader.id(), term.number()));
        }
        Semaphore permits = permitsByTerm.computeIfAbsent(term.number(), _ -> new Semaphore(MAX_IN_FLIGHT));
        if (!permits.tryAcquire()) {
            return;
        }
        sequence++;
        var _ = term.submit(TestCluster.put(term, "key" + sequence % KEYS, sequence + PADDING)).thenAccept(outcome -> {
            permits.release();
            if (outcome instanceof CommitOutcome.Applied applied) {
                invariants.onConfirmed(term.number(), applied.stateIndex());
                faults.publish(new Event.WriteConfirmed(term.number(), applied.stateIndex()));
            }
        });
    }
}
