package dev.mure.manager.replication.raft.random;

import com.google.common.collect.Comparators;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Checks that one member keeps the promises in its votes and acknowledgements, also across restarts. A broken promise
 * loses a write only if further faults follow, so it shows a defect far earlier than a client could. Thread-safe.
 */
final class Promises {

    /** @param logTerm the value of {@link #logTerm} at the time of the vote */
    private record Vote(long term, TermIndex candidateLastEntry, long logTerm) {}

    private final String member;
    private final Violations violations;
    private final Map<Long, String> candidateByTerm = new HashMap<>();
    private final NavigableMap<Long, Vote> voteByTerm = new TreeMap<>();
    /** The last acknowledged entry, by the leader's term. */
    private final NavigableMap<Long, TermIndex> acknowledged = new TreeMap<>();
    private final Set<TermIndex> synced = new HashSet<>();
    /**
     * The highest term whose leader has sent the member entries or a snapshot. That leader may have replaced entries
     * that were acknowledged in earlier terms.
     */
    private long logTerm;
    /** The highest term in which the member has voted or acknowledged. */
    private long promisedTerm;

    Promises(String member, Violations violations) {
        this.member = member;
        this.violations = violations;
    }

    synchronized void onLogReceived(long leaderTerm) {
        logTerm = Math.max(logTerm, leaderTerm);
    }

    synchronized void onSynced(TermIndex entry) {
        synced.add(entry);
    }

    synchronized void onCandidacy(long term) {
        recordVote(term, member);
    }

    synchronized void onVote(long term, String candidate, TermIndex candidateLastEntry) {
        recordVote(term, candidate);
        Vote vote = new Vote(term, candidateLastEntry, logTerm);
        voteByTerm.putIfAbsent(term, vote);
        for (Map.Entry<Long, TermIndex> earlier : acknowledged.headMap(term).entrySet()) {
            checkVote(vote, earlier.getKey(), earlier.getValue());
        }
    }

    synchronized void onAcknowledged(long leaderTerm, TermIndex entry) {
        if (!synced.contains(entry)) {
            violations.report(Rule.SYNC_BEFORE_ACKNOWLEDGEMENT,
                    member + " acknowledged " + entry + " in term " + leaderTerm + " before its disk had synced it");
        }
        promisedTerm = Math.max(promisedTerm, leaderTerm);
        acknowledged.merge(leaderTerm, entry, Comparators::max);
        // An acknowledgement waits for the disk, so a later vote can overtake it.
        for (Vote later : voteByTerm.tailMap(leaderTerm, false).values()) {
            checkVote(later, leaderTerm, entry);
        }
    }

    /** Called before a restarted member receives any message. */
    synchronized void onRestarted(long term, TermIndex lastEntry) {
        if (term < promisedTerm) {
            violations.report(Rule.RESTART_KEEPS_PROMISES,
                    member + " restarted in term " + term + ", but had replied in term " + promisedTerm);
        }
        TermIndex entry = acknowledged.get(logTerm);
        if (entry != null && lastEntry.compareTo(entry) < 0) {
            violations.report(Rule.RESTART_KEEPS_PROMISES,
                    member + " restarted with a log that ends at " + lastEntry + ", but had acknowledged " + entry);
        }
    }

    private void recordVote(long term, String candidate) {
        promisedTerm = Math.max(promisedTerm, term);
        String other = candidateByTerm.putIfAbsent(term, candidate);
        if (other != null && !other.equals(candidate)) {
            violations.report(Rule.ONE_VOTE_PER_TERM,
                    member + " voted for " + other + " and for " + candidate + " in term " + term);
        }
    }

    private void checkVote(Vote vote, long leaderTerm, TermIndex entry) {
        boolean mayHaveBeenReplaced = vote.logTerm() > leaderTerm;
        if (!mayHaveBeenReplaced && vote.candidateLastEntry().compareTo(entry) < 0) {
            violations.report(Rule.VOTE_RESPECTS_ACKNOWLEDGEMENTS,
                    member + " acknowledged " + entry + " in term " + leaderTerm + ", and voted in term " + vote.term()
                            + " for a log that ends at " + vote.candidateLastEntry());
        }
    }
}
