package dev.mure.agent.traffic.ports;

import dev.mure.v1.RouteTarget;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Selects the task for the next connection. Pure. */
final class TargetSelector {

    private TargetSelector() {}

    /**
     * Selects round-robin. A task that recently refused a connection is used only as a last resort.
     *
     * @param counter incremented for each connection
     * @param eligible tests whether the connection may be routed to a target
     */
    static Optional<RouteTarget> select(List<RouteTarget> targets, int counter, Predicate<RouteTarget> eligible,
            Predicate<RouteTarget> failedRecently) {
        Optional<RouteTarget> lastResort = Optional.empty();
        for (int i = 0; i < targets.size(); i++) {
            RouteTarget target = targets.get(Math.floorMod(counter + i, targets.size()));
            if (eligible.test(target)) {
                if (!failedRecently.test(target)) {
                    return Optional.of(target);
                }
                lastResort = lastResort.or(() -> Optional.of(target));
            }
        }
        return lastResort;
    }
}
