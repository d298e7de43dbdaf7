package dev.mure.manager.replication.leader;

import com.google.common.collect.Maps;
import com.google.protobuf.Timestamp;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.node.ExponentialBackoff;
import dev.mure.v1.ContainedFailure;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the planners, the stacks or the objects that the leader of one term skips because they failed, and when to
 * retry each. Updated by one thread; any thread may list them.
 */
public final class ContainedFailures {

    private static final Logger log = LoggerFactory.getLogger(ContainedFailures.class);

    private static final ExponentialBackoff RETRY_DELAY =
            new ExponentialBackoff(Duration.ofSeconds(1), Duration.ofMinutes(1));

    private record Skipped(ContainedFailure failure, int retries, long retryMillis) {}

    private final ContainedFailure.Kind kind;
    private final String noun;
    private final Map<String, Skipped> byName = new ConcurrentSkipListMap<>();

    public ContainedFailures(ContainedFailure.Kind kind) {
        this.kind = kind;
        this.noun = kind.name().toLowerCase(Locale.ROOT);
    }

    /**
     * Records a failure, and schedules the retry. Only the log gets the exception, whose message may quote anything.
     *
     * @param effect the consequence for users
     */
    public void record(String name, String effect, @Nullable Throwable cause, ClusterState state, long nowMillis) {
        Skipped previous = byName.get(name);
        int retries = previous == null ? 0 : previous.retries + 1;
        Timestamp since = previous == null ? StateTime.wallTime(state, nowMillis) : previous.failure.getSince();
        ContainedFailure failure =
                ContainedFailure.newBuilder().setKind(kind).setName(name).setEffect(effect).setSince(since).build();
        Duration delay = RETRY_DELAY.delay(retries);
        byName.put(name, new Skipped(failure, retries, nowMillis + delay.toMillis()));
        log.error("Skipping failed {} {}; will retry in {} s: {}", noun, name, delay.toSeconds(), effect, cause);
    }

    /** Forgets a failure, if there is one. */
    public void clear(String name) {
        if (byName.remove(name) != null) {
            log.info("No longer skipping {} {}", noun, name);
        }
    }

    /** True if the name has no failure, or its retry is due. */
    public boolean mayRun(String name, long nowMillis) {
        Skipped skipped = byName.get(name);
        return skipped == null || skipped.retryMillis <= nowMillis;
    }

    /** Returns the time until the next retry; {@link Long#MAX_VALUE} if there is no failure. */
    public long millisUntilRetry(long nowMillis) {
        long millis = Long.MAX_VALUE;
        for (Skipped skipped : byName.values()) {
            millis = Math.clamp(skipped.retryMillis - nowMillis, 0, millis);
        }
        return millis;
    }

    /** Returns the state time of each next retry. */
    Map<String, Long> retryTimes() {
        return Maps.transformValues(byName, Skipped::retryMillis);
    }

    public List<String> names() {
        return List.copyOf(byName.keySet());
    }

    public List<ContainedFailure> list() {
        return byName.values().stream().map(Skipped::failure).toList();
    }
}
