package dev.mure.cli.progress;

import dev.mure.cli.testing.ManagerWatch;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.UpdateGoal;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A {@link Convergence} that gets its messages from a {@link ManagerWatch}. */
final class WatchedConvergence {
    private final Convergence convergence;
    private final ManagerWatch watch;

    WatchedConvergence(String name, UpdateGoal goal) {
        convergence = new Convergence(name, goal);
        watch = new ManagerWatch(goal);
    }

    void observe(ServiceProgress state, long nowNanos) {
        convergence.observe(watch.onChange(state, nowNanos), nowNanos);
    }

    ConvergenceResult evaluate(long nowNanos) {
        return at(nowNanos).evaluate();
    }

    @Nullable ProgressSnapshot snapshot(long nowNanos) {
        return at(nowNanos).snapshot(nowNanos);
    }

    Optional<String> degradedWarning(long nowNanos) {
        return at(nowNanos).degradedWarning();
    }

    List<String> warnings() {
        return convergence.warnings();
    }

    Optional<String> lostTime() {
        return convergence.lostTime();
    }

    private Convergence at(long nowNanos) {
        watch.onTimePassed(nowNanos).ifPresent(message -> convergence.observe(message, nowNanos));
        return convergence;
    }
}
