package dev.mure.it.cluster;

import dev.mure.lab.ClusterHarness;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** Awaitility settings for conditions that run a command. */
public final class CommandWaits {

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    private CommandWaits() {}

    /** Polls only once a second, because each poll starts a process that takes CPU time from the work being awaited. */
    public static ConditionFactory awaiting(String description) {
        return Awaitility.await(description).atMost(ClusterHarness.CONVERGENCE_TIMEOUT).pollDelay(Duration.ZERO)
                .pollInterval(POLL_INTERVAL);
    }
}
