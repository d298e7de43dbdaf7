package dev.mure.manager.api.metrics;

import dev.mure.manager.replication.leader.BatchLog;
import dev.mure.manager.replication.leader.TermDecisions;
import dev.mure.manager.replication.raft.CommitOutcome;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Histogram;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * Metrics of the log entries that this manager proposes as leader and of their outcomes, across all terms of the
 * process.
 */
public final class ProposalMetrics {

    private static final double NANOS = 1e9;

    private final LongSupplier nanoTime;
    private final Histogram seconds;
    private final Counter outcomes;
    private final LongAdder transactions = new LongAdder();
    private final LongAdder underWay = new LongAdder();

    /**
     * Registers the metrics.
     *
     * @param nanoTime monotonic time in nanoseconds
     */
    public ProposalMetrics(Metrics metrics, TermDecisions leadership, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        metrics.gauge("mure_decisions_waiting", "Requests that wait for the leader's thread here.",
                leadership::waiting);
        metrics.gauge("mure_proposals_in_flight", "Log entries that this leader proposed and whose outcome is open.",
                underWay::sum);
        outcomes = metrics.counter("mure_proposals_total",
                "Log entries that this manager proposed while it led, by outcome.", "outcome");
        metrics.counter("mure_proposed_transactions_total", "Transactions in the log entries that were proposed.",
                transactions::sum);
        seconds = metrics.latency("mure_proposal_seconds",
                "Time from proposing a log entry until it was committed and applied here.");
    }

    /** Wraps a term's log so that its proposals are measured. */
    public BatchLog measured(BatchLog log) {
        return batch -> {
            long begun = nanoTime.getAsLong();
            underWay.increment();
            transactions.add(batch.getTransactionsCount());
            return log.submit(batch).whenComplete((outcome, failure) -> {
                underWay.decrement();
                if (outcome instanceof CommitOutcome.Applied) {
                    seconds.observe((nanoTime.getAsLong() - begun) / NANOS);
                }
                outcomes.labelValues(failure == null ? word(outcome) : "unknown").inc();
            });
        };
    }

    private static String word(CommitOutcome outcome) {
        return switch (outcome) {
            case CommitOutcome.Applied _ -> "applied";
            case CommitOutcome.Refused _ -> "refused";
            case CommitOutcome.Unknown _ -> "unknown";
        };
    }
}
