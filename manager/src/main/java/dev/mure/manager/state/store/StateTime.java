package dev.mure.manager.state.store;

import com.google.protobuf.Duration;
import com.google.protobuf.Timestamp;
import com.google.protobuf.util.Durations;
import com.google.protobuf.util.Timestamps;

/** Time conversions for the state clock. */
public final class StateTime {

    private StateTime() {}

    public static long millis(Duration duration) {
        return Durations.toMillis(duration);
    }

    /** Converts a state time to wall time by extrapolating from the last transaction. */
    public static Timestamp wallTime(ClusterState state, long clockMillis) {
        return Timestamps.add(state.wallTime(), Durations.fromMillis(clockMillis - state.clockMillis()));
    }

    /** The inverse of {@link #wallTime}, for an event of which only the wall time is recorded. */
    public static long clockMillis(ClusterState state, Timestamp wallTime) {
        return state.clockMillis() + Timestamps.toMillis(wallTime) - Timestamps.toMillis(state.wallTime());
    }
}
