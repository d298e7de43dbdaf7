package dev.mure.manager.planning.judging;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.RequestsCounted;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Schedules a leader's two judges: the {@link RolloutJudge} compares revisions that serve side by side, and the
 * {@link BaselineJudge} compares a revision with its predecessor's past. Not thread-safe.
 */
public final class Judges {

    private final RolloutJudge sideBySide = new RolloutJudge();
    private final BaselineJudge baseline = new BaselineJudge();
    private final long intervalMillis;
    private long nextIntervalMillis;

    public Judges() {
        this(BaselineRule.INTERVAL_MILLIS);
    }

    /**
     * Creates judges that score shorter intervals than their limits assume, for simulations.
     *
     * @param intervalMillis the time between two scores of revisions that serve side by side
     */
    public Judges(long intervalMillis) {
        this.intervalMillis = intervalMillis;
    }

    /** Returns the ids of the services whose requests the judges need. */
    public static List<String> serviceIds(ClusterState state) {
        return Stream
                .concat(RolloutJudge.watchedRollouts(state).stream(), BaselineJudge.watchedRollouts(state).stream())
                .flatMap(rollout -> Stream.concat(Stream.of(rollout.getServiceId()),
                        Fronts.ids(state, rollout).stream()))
                .distinct().toList();
    }

    /** True if a judge needs the nodes' counts now. */
    public boolean isDue(ClusterState state, long nowMillis) {
        return nowMillis >= nextIntervalMillis || baseline.isDue(state, nowMillis);
    }

    /**
     * Passes the counts to the judges, and returns their rulings in the order in which to commit them.
     *
     * @param responses the counts of all {@link #serviceIds}, by the id of each node that responded
     */
    public List<Ruling> observe(ClusterState state, Map<String, RequestsCounted> responses, long nowMillis) {
        List<Ruling> rulings = new ArrayList<>();
        if (nowMillis >= nextIntervalMillis) {
            nextIntervalMillis = nowMillis + intervalMillis;
            rulings.addAll(sideBySide.observe(state, responses, nowMillis));
        }
        rulings.addAll(baseline.observe(state, responses, nowMillis));
        return rulings;
    }
}
