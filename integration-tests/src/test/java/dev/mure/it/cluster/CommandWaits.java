package dev.mure.it.cluster;

import dev.mure.lab.LocalCluster;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** Waits for what commands say. */
public final class CommandWaits {

    private static final Duration PAUSE = Duration.ofSeconds(1);

    private CommandWaits() {}

    /** Each is a process that takes time from those whose work it waits for, so there is a pause in between. */
    public static ConditionFactory awaiting(String what) {
        return Awaitility.await(what).atMost(LocalCluster.SETTLE_LIMIT).pollDelay(Duration.ZERO).pollInterval(PAUSE);
    }
}
