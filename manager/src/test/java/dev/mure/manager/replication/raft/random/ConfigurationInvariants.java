package dev.mure.manager.replication.raft.random;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Checks that no member falls back to an old configuration. Learns the configurations from the leaders' messages, not
 * from the bookkeeping that it checks. Every term begins with a configuration entry, so each election tests the rule,
 * even if the voters stay the same. Thread-safe.
 */
final class ConfigurationInvariants {

    private final Violations violations;
    /** The configuration entries that leaders have sent, and that are not known to be committed. */
    private final NavigableMap<TermIndex, VoterSet> uncommitted = new TreeMap<>();
    private final NavigableMap<Long, VoterSet> committedByIndex = new TreeMap<>();
    /** The highest index at which a leader has sent each membership, also with a snapshot. */
    private final Map<VoterSet, Long> lastIndexByMembership = new HashMap<>();

    ConfigurationInvariants(Violations violations) {
        this.violations = violations;
    }

    synchronized void onEntry(LogEntryProto entry) {
        if (entry.hasConfigurationEntry()) {
            uncommitted.put(TermIndex.valueOf(entry), VoterSet.of(entry));
            onSnapshotEntry(entry);
        }
    }

    /** Called with the configuration in a snapshot chunk, whose position need not be that of an entry in the log. */
    synchronized void onSnapshotEntry(LogEntryProto entry) {
        if (entry.hasConfigurationEntry()) {
            lastIndexByMembership.merge(VoterSet.of(entry), entry.getIndex(), Math::max);
        }
    }

    /** Called when the entries of that term are committed up to the index. */
    synchronized void onCommitted(long term, long index) {
        if (index < 0) {
            return;
        }
        Map<TermIndex, VoterSet> committed =
                uncommitted.subMap(TermIndex.valueOf(term, 0), true, TermIndex.valueOf(term, index), true);
        committed.forEach((position, membership) -> committedByIndex.put(position.getIndex(), membership));
        committed.clear();
    }

    /** True if the latest committed configuration lacks the member, or is the joint one that removes it. */
    synchronized boolean isExcluded(String member) {
        return !committedByIndex.isEmpty() && !committedByIndex.lastEntry().getValue().current().contains(member);
    }

    void check(Member member) {
        if (findProblem(member).isPresent()) {
            // Ratis replaces a configuration in two steps, under the monitor.
            member.withMonitor(() -> findProblem(member)
                    .ifPresent(problem -> violations.report(Rule.CONFIGURATION_IS_CURRENT, problem)));
        }
    }

    /** A snapshot may purge any applied entry, so the member's files must have the last configuration among them. */
    void checkStored(Member member) {
        // In this order, because both advance.
        long appliedIndex = member.appliedIndex();
        long storedIndex = member.storedMembershipIndex();
        long dueIndex = lastCommittedUpTo(appliedIndex);
        // The files of a member that has been restarted meanwhile are no longer its own.
        if (storedIndex < dueIndex && member.internals().division().getInfo().isAlive()) {
            violations.report(Rule.CONFIGURATION_IS_STORED, member.id() + " has applied the configuration of index "
                    + dueIndex + ", but has stored only that of index " + storedIndex);
        }
    }

    private synchronized long lastCommittedUpTo(long index) {
        return Objects.requireNonNullElse(committedByIndex.floorKey(index), -1L);
    }

    private Optional<String> findProblem(Member member) {
        // In this order, because both advance.
        long appliedIndex = member.appliedIndex();
        RaftConfiguration configuration = member.configuration();
        return findProblem(appliedIndex, configuration.getLogEntryIndex(), VoterSet.of(configuration))
                .map(problem -> member.id() + " " + problem);
    }

    private synchronized Optional<String> findProblem(long appliedIndex, long index, VoterSet membership) {
        Map.Entry<Long, VoterSet> due = committedByIndex.floorEntry(appliedIndex);
        if (due == null || index > appliedIndex) {
            return Optional.empty();
        }
        if (index >= due.getKey() && lastIndexByMembership.getOrDefault(membership, -1L) >= due.getKey()) {
            return Optional.empty();
        }
        return Optional.of("has applied index " + appliedIndex + ", but uses " + membership + " of index " + index
                + " instead of " + due.getValue() + " of index " + due.getKey());
    }
}
