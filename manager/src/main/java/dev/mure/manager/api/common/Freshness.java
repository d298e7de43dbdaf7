package dev.mure.manager.api.common;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.Timestamp;
import dev.mure.manager.planning.StateTime;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Staleness;
import java.time.Instant;
import java.util.Optional;

/**
 * How fresh an answer is, in the words of the API.
 *
 * @param stale it is this manager's own state, which may be old
 * @param staleness how old it may be; empty for one that is not stale
 */
public record Freshness(boolean stale, Staleness staleness) {

    public static final Freshness LINEARIZABLE = new Freshness(false, Staleness.getDefaultInstance());

    /** Of an answer from this manager's own state. */
    public static Freshness stale(Optional<Instant> leaderlessSince) {
        Staleness.Builder staleness = Staleness.newBuilder();
        leaderlessSince.ifPresent(since -> staleness.setNoLeaderSince(
                Timestamp.newBuilder().setSeconds(since.getEpochSecond()).setNanos(since.getNano())));
        return new Freshness(true, staleness.build());
    }

    /**
     * Of a message of a stream, which follows the leader's state as long as there is one.
     *
     * @param quorumLost names who does not answer, if no leader is possible
     */
    public static Freshness ofStream(Optional<Instant> leaderlessSince, Optional<String> quorumLost) {
        return leaderlessSince.isEmpty() && quorumLost.isEmpty()
                ? LINEARIZABLE
                : new Freshness(true, stale(leaderlessSince).staleness.toBuilder()
                        .setReason(quorumLost.orElse("no manager leads"))
                        .build());
    }

    /**
     * Says in an answer of which state and moment it is, and how old that may be.
     *
     * @param nowMillis the state clock
     */
    public <R extends Message> R on(R answer, ClusterState state, long nowMillis) {
        Message.Builder stamped = answer.toBuilder();
        set(stamped, "index", state.index());
        set(stamped, "clock_millis", nowMillis);
        set(stamped, "now", StateTime.wallTime(state, nowMillis));
        set(stamped, "stale", stale);
        set(stamped, "staleness", staleness);
        @SuppressWarnings("unchecked") // A builder builds what it was made of.
        R whole = (R) stamped.build();
        return whole;
    }

    private static void set(Message.Builder answer, String name, Object value) {
        FieldDescriptor field = answer.getDescriptorForType().findFieldByName(name);
        if (field != null) {
            answer.setField(field, value);
        }
    }
}
