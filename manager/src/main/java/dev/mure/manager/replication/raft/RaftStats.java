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

/**
 * Ratis' counters and timers for one member, since the process started. Every call reads the current values.
 * Thread-safe.
 */
public final class RaftStats {

    private static final double NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

    /**
     * A latency summary. All but the count cover the last few minutes and are in seconds.
     *
     * @param count the number of operations
     * @param median the 50th percentile
     * @param p99 the 99th percentile
     * @param max the maximum
     */
    public record Durations(long count, double median, double p99, double max) {

        static final Durations NONE = new Durations(0, 0, 0, 0);

        private static Durations of(Timer timer) {
            Snapshot recent = timer.getSnapshot();
            return new Durations(timer.getCount(), recent.getMedian() / NANOS_PER_SECOND,
                    recent.get99thPercentile() / NANOS_PER_SECOND,
                    recent.getMax() / NANOS_PER_SECOND);
        }
    }

    private final String memberId;

    /** Creates the stats of the member with the given Ratis member id. */
    RaftStats(String memberId) {
        this.memberId = memberId;
    }

    /** Returns the number of elections in which the member was a candidate, whether it won or not. */
    public long elections() {
        return count(LeaderElectionMetrics.RATIS_LEADER_ELECTION_METRICS,
                LeaderElectionMetrics.LEADER_ELECTION_COUNT_METRIC);
    }

    /** Returns the number of the member's elections in which too few voters responded in time. */
    public long electionTimeouts() {
        return count(LeaderElectionMetrics.RATIS_LEADER_ELECTION_METRICS,
                LeaderElectionMetrics.LEADER_ELECTION_TIMEOUT_COUNT_METRIC);
    }

    /** Returns the latency of syncing the log to disk. */
    public Durations logSync() {
        return durations(SegmentedRaftLogMetrics.RAFT_LOG_SYNC_TIME);
    }

    /** Returns the latency from appending an entry until it is on disk. */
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
        MetricRegistries registries = MetricRegistries.global();
        return registries.getMetricRegistryInfos()
                .stream()
                .filter(info -> info.getPrefix().equals(memberId) && info.getMetricsComponentName().equals(component))
                .findAny()
                .flatMap(registries::get);
    }
}
