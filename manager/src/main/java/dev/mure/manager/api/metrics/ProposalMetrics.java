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

    private static final double NANOS_PER_SECOND = 1e9;

    private final LongSupplier nanoTime;
    private final Histogram latency;
    private final Counter outcomes;
    private final LongAdder transactions = new LongAdder();
    private final LongAdder inFlight = new LongAdder();

    /**
     * Registers the metrics.
     *
     * @param nanoTime monotonic time in nanoseconds
     */
    public ProposalMetrics(Metrics metrics, TermDecisions leadership, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        metrics.gauge("mure_decisions_waiting", "Requests queued for the leader loop on this manager.",
                leadership::queueSize);
        metrics.gauge("mure_proposals_in_flight", "Log entries proposed by this leader that have no outcome yet.",
                inFlight::sum);
        outcomes = metrics.counter("mure_proposals_total",
                "Log entries that this manager proposed as leader, by outcome.", "outcome");
        metrics.counter("mure_proposed_transactions_total", "Transactions in the log entries that were proposed.",
                transactions::sum);
        latency = metrics.latency("mure_proposal_seconds",
                "Time from proposing a log entry until it was committed and applied here.");
    }

    /** Wraps a term's log so that its proposals are measured. */
    public BatchLog instrument(BatchLog log) {
        return batch -> {
            long startNanos = nanoTime.getAsLong();
            inFlight.increment();
            transactions.add(batch.getTransactionsCount());
            return log.submit(batch).whenComplete((outcome, failure) -> {
                inFlight.decrement();
                if (outcome instanceof CommitOutcome.Applied) {
                    latency.observe((nanoTime.getAsLong() - startNanos) / NANOS_PER_SECOND);
                }
                outcomes.labelValues(failure == null ? outcomeLabel(outcome) : "unknown").inc();
            });
        };
    }

    private static String outcomeLabel(CommitOutcome outcome) {
        return switch (outcome) {
            case CommitOutcome.Applied _ -> "applied";
            case CommitOutcome.Dropped _ -> "refused";
            case CommitOutcome.Unknown _ -> "unknown";
        };
    }
}
