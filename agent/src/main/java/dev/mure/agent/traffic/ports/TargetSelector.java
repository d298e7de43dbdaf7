package dev.mure.agent.traffic.ports;

import dev.mure.v1.RouteTarget;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Which task gets the next connection. Pure. */
final class TargetSelector {

    private TargetSelector() {}

    /**
     * They take turns. One that did not take a connection lately comes after all others.
     *
     * @param turn
     *            one more with each connection
     * @param possible
     *            whether the connection may go there
     */
    static Optional<RouteTarget> next(List<RouteTarget> targets, int turn, Predicate<RouteTarget> possible,
            Predicate<RouteTarget> failedLately) {
        Optional<RouteTarget> lastResort = Optional.empty();
        for (int i = 0; i < targets.size(); i++) {
            RouteTarget target = targets.get(Math.floorMod(turn + i, targets.size()));
            if (possible.test(target)) {
                if (!failedLately.test(target)) {
                    return Optional.of(target);
                }
                lastResort = lastResort.or(() -> Optional.of(target));
            }
        }
        return lastResort;
    }
}
