package dev.mure.manager.replication.raft.random;

import dev.mure.node.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Waits for a healed cluster, and tells a cluster that is stuck from one that is slow. Only a standstill of all terms
 * and indexes is a violation; on a busy host, elections may fail for any length of time.
 */
final class ProgressWatch {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);
    /** Longer than the longest wait in a member, which is the 24 seconds for the reply to a snapshot. */
    private static final Duration STANDSTILL_LIMIT = Duration.ofSeconds(30);
    private static final Duration GIVE_UP_AFTER = Duration.ofMinutes(2);

    private final Cluster cluster;
    private final Violations violations;
    private final RoundTrace trace;

    ProgressWatch(Cluster cluster, Violations violations, RoundTrace trace) {
        this.cluster = cluster;
        this.violations = violations;
        this.trace = trace;
    }

    /** Returns true once the condition holds; false after a violation, or if the wait has been inconclusive. */
    boolean await(String goal, BooleanSupplier condition) throws InterruptedException {
        Deadline deadline = Deadline.after(GIVE_UP_AFTER);
        List<String> lastPositions = List.of();
        Duration standstill = Duration.ZERO;
        while (!violations.haveEndedRound()) {
            if (condition.getAsBoolean()) {
                return true;
            }
            List<String> positions = cluster.running().stream().map(Member::position).toList();
            if (!positions.equals(lastPositions)) {
                lastPositions = positions;
                standstill = Duration.ZERO;
            }
            if (standstill.compareTo(STANDSTILL_LIMIT) >= 0) {
                violations.report(Rule.PROGRESS, "nothing moves while waiting for " + goal + ": " + positions);
                trace.addThreadDump();
            } else if (deadline.isExpired()) {
                trace.add("GAVE UP waiting for " + goal + ": " + positions);
                trace.addThreadDump();
                return false;
            }
            standstill = standstill.plus(sleep());
        }
        return false;
    }

    /** Returns the time that counts as a standstill: none if this thread was kept waiting, as the members then were. */
    private static Duration sleep() throws InterruptedException {
        Deadline onTime = Deadline.after(POLL_INTERVAL.multipliedBy(2));
        Thread.sleep(POLL_INTERVAL);
        return onTime.isExpired() ? Duration.ZERO : POLL_INTERVAL;
    }
}
