package dev.mure.manager.replication.raft;

import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.metrics.impl.DefaultTimekeeperImpl;
import org.apache.ratis.server.metrics.LeaderElectionMetrics;
import org.apache.ratis.server.metrics.RaftLogMetricsBase;
import org.apache.ratis.server.metrics.SegmentedRaftLogMetrics;
import org.apache.ratis.thirdparty.com.codahale.metrics.Snapshot;
import org.apache.ratis.thirdparty.com.codahale.metrics.Timer;

/** What Ratis counts and times of one member, since the process began. Each call looks anew. Thread-safe. */
public final class RaftStats {

    private static final double NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * How long something took.
     *
     * @param count how often it was done
     * @param median seconds; as the following, of the last minutes
     * @param p99 seconds; 99 of 100 were quicker
     * @param longest seconds
     */
    public record Durations(long count, double median, double p99, double longest) {

        static final Durations NONE = new Durations(0, 0, 0, 0);

        private static Durations of(Timer timer) {
            Snapshot lately = timer.getSnapshot();
            return new Durations(timer.getCount(), lately.getMedian() / NANOS, lately.get99thPercentile() / NANOS,
                    lately.getMax() / NANOS);
        }
    }

    private final String member;

    /** The figures of the member whom Ratis calls so. */
    RaftStats(String member) {
        this.member = member;
    }

    /** Elections in which the member stood, won or not. */
    public long elections() {
        return count(LeaderElectionMetrics.RATIS_LEADER_ELECTION_METRICS,
                LeaderElectionMetrics.LEADER_ELECTION_COUNT_METRIC);
    }

    /** Elections in which the member stood and too few answered in time. */
    public long electionTimeouts() {
        return count(LeaderElectionMetrics.RATIS_LEADER_ELECTION_METRICS,
                LeaderElectionMetrics.LEADER_ELECTION_TIMEOUT_COUNT_METRIC);
    }

    /** The forcing of the log to disk. */
    public Durations logSync() {
        return durations(SegmentedRaftLogMetrics.RAFT_LOG_SYNC_TIME);
    }

    /** The appending of an entry to the log, until it is on disk. */
    public Durations logAppend() {
        return durations(SegmentedRaftLogMetrics.RAFT_LOG_APPEND_ENTRY_LATENCY);
    }

    private long count(String component, String name) {
        return registry(component).map(registry -> registry.counter(name).getCount()).orElse(0L);
    }

    private Durations durations(String name) {
        return registry(RaftLogMetricsBase.RATIS_LOG_WORKER_METRICS)
                .map(registry -> registry.timer(name))
                .map(DefaultTimekeeperImpl.class::cast)
                .map(timekeeper -> Durations.of(timekeeper.getTimer()))
                .orElse(Durations.NONE);
    }

    private Optional<RatisMetricRegistry> registry(String component) {
        MetricRegistries all = MetricRegistries.global();
        return all.getMetricRegistryInfos()
                .stream()
                .filter(info -> info.getPrefix().equals(member) && info.getMetricsComponentName().equals(component))
                .findAny()
                .flatMap(all::get);
    }
}
