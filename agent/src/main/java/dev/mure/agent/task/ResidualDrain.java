package dev.mure.agent.task;

import dev.mure.features.ProtoTime;
import dev.mure.v1.Assignment;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * Keeps the drain period of a task whose service has lost its last domain, as in a handover to another service. The
 * period then counts from the loss, because the task's requests began before it. Only one thread may update it at a
 * time.
 */
final class ResidualDrain {

    private volatile OptionalLong endNanos = OptionalLong.empty();

    void update(Assignment previous, Assignment latest, long nowNanos) {
        if (latest.getDomainPortsCount() > 0) {
            endNanos = OptionalLong.empty();
        } else if (previous.getDomainPortsCount() > 0) {
            endNanos = OptionalLong.of(nowNanos + ProtoTime.toNanos(previous.getDrainPeriod()));
        }
    }

    /** May be called from any thread. */
    Duration remaining(long nowNanos) {
        return Duration.ofNanos(Math.max(0, endNanos.orElse(nowNanos) - nowNanos));
    }
}
