package dev.mure.manager.replication.raft.random;

import dev.mure.manager.replication.raft.feed.StateFeed;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Checks Raft's end-to-end guarantees: election safety, leader completeness and state machine safety. Thread-safe. */
final class StateInvariants {

    private record Digest(long stateIndex, int content) {}

    private final Violations violations;
    private final Runnable onElection;
    private final Map<Long, String> leaderByTerm = new HashMap<>();
    private final Map<Long, Digest> digestByLogIndex = new HashMap<>();
    private final Map<Long, Digest> digestByStateIndex = new HashMap<>();
    /** By term, the state index with which its leader started. All states agree, so an index identifies a write. */
    private final NavigableMap<Long, Long> firstIndexByTerm = new TreeMap<>();
    /** By term, the highest state index that was confirmed to a client. */
    private final NavigableMap<Long, Long> confirmedIndexByTerm = new TreeMap<>();

    StateInvariants(Violations violations, Runnable onElection) {
        this.violations = violations;
        this.onElection = onElection;
    }

    synchronized int elections() {
        return leaderByTerm.size();
    }

    synchronized void onLeader(long term, String member) {
        String other = leaderByTerm.putIfAbsent(term, member);
        if (other == null) {
            onElection.run();
        } else if (!other.equals(member)) {
            violations.report(Rule.ONE_LEADER_PER_TERM, other + " and " + member + " both lead term " + term);
        }
    }

    /** Called before the leader's first write. */
    synchronized void onLeaderReady(long term, String member, long stateIndex) {
        onLeader(term, member);
        firstIndexByTerm.put(term, stateIndex);
        for (Map.Entry<Long, Long> earlier : confirmedIndexByTerm.headMap(term).entrySet()) {
            checkCompleteness(earlier.getValue(), term, stateIndex);
        }
    }

    synchronized void onConfirmed(long term, long stateIndex) {
        confirmedIndexByTerm.merge(term, stateIndex, Math::max);
        // A deposed leader can confirm a write after its successor has started.
        for (Map.Entry<Long, Long> later : firstIndexByTerm.tailMap(term, false).entrySet()) {
            checkCompleteness(stateIndex, later.getKey(), later.getValue());
        }
    }

    synchronized void onApplied(String member, StateFeed.Applied applied) {
        Digest digest = new Digest(applied.state().index(), applied.state().records().toList().hashCode());
        Digest atLogIndex = digestByLogIndex.computeIfAbsent(applied.logIndex(), _ -> digest);
        Digest atStateIndex = digestByStateIndex.computeIfAbsent(digest.stateIndex(), _ -> digest);
        if (!digest.equals(atLogIndex) || !digest.equals(atStateIndex)) {
            violations.report(Rule.SAME_STATE, member + " has " + digest + " at log index " + applied.logIndex()
                    + ", but others had " + atLogIndex + " and " + atStateIndex);
        }
    }

    private void checkCompleteness(long confirmedIndex, long laterTerm, long firstIndex) {
        if (firstIndex < confirmedIndex) {
            violations.report(Rule.NO_LOST_WRITE, "the leader of term " + laterTerm + " started at state index "
                    + firstIndex + ", but " + confirmedIndex + " was confirmed in an earlier term");
        }
    }
}
