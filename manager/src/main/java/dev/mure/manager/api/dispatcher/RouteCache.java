package dev.mure.manager.api.dispatcher;

import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;
import dev.mure.manager.planning.traffic.CompatiblePorts;
import dev.mure.manager.planning.traffic.DeferredStops;
import dev.mure.manager.planning.traffic.RouteSnapshot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.Routes;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Caches the routes derived from this manager's state. All sessions send the same routes, so they are derived once, and
 * the messages are encoded once for all sessions at the same version. One thread applies changes; any thread may read.
 */
final class RouteCache {

    /**
     * A version of the routes.
     *
     * @param index the state index at which this version was created
     */
    record Version(long index, RouteSnapshot routes) {

        /** The version of a session that has not sent any routes yet. */
        static final Version NONE = new Version(-1, RouteSnapshot.NONE);
    }

    /**
     * The messages that bring a session up to a version.
     *
     * @param index the state index in the messages
     * @param messages only for sending: their fields cannot be read, and their text would show private keys
     */
    record Update(Version version, long index, List<ManagerMessage> messages) {}

    private record UpdateKey(long versionIndex, int level) {}

    /**
     * @param index the latest state index, at which the version is still current
     */
    private record Current(Version version, long index, Map<UpdateKey, Update> updates) {}

    private volatile Current current = new Current(Version.NONE, 0, new ConcurrentHashMap<>());

    private volatile boolean hasChallenges;
    private final LongAdder sentBytes = new LongAdder();

    /** True if the routes have a challenge, for which the leader may await acknowledgements. */
    boolean hasChallenges() {
        return hasChallenges;
    }

    /** Returns the routes after the last applied change. */
    RouteSnapshot snapshot() {
        return current.version.routes;
    }

    /** Applies a state change. Returns true if it creates a new version. */
    boolean apply(ClusterState state, StateDelta delta) {
        Version previous = current.version;
        RouteSnapshot routes = previous.routes.after(state, delta);
        // A deferred stop waits for acknowledgements, even if no session has ever sent the route to its task.
        boolean ackAwaited = delta.restored() || delta.tasks().stream().flatMap(id -> state.task(id).stream())
                .anyMatch(task -> DeferredStops.isDeferred(state, task)
                        && task.getLeaving().getVersion() > previous.index);
        boolean isNew = state.index() != previous.index && (ackAwaited || !routes.equals(previous.routes));
        if (isNew) {
            hasChallenges = routes.hasChallenges();
        }
        current = new Current(isNew ? new Version(state.index(), routes) : previous, state.index(),
                new ConcurrentHashMap<>());
        return isNew;
    }

    /**
     * Returns the update that a session has to send, if any.
     *
     * @param minIndex the minimum state index: a session must not send its agent older routes than an earlier session
     *     did
     */
    Optional<Update> updateSince(Version sent, long minIndex, NodeDescription agent) {
        Current snapshot = current;
        if (snapshot.version.index == sent.index || snapshot.index < minIndex) {
            return Optional.empty();
        }
        Update update = snapshot.updates.computeIfAbsent(new UpdateKey(sent.index, agent.getFeatureLevel()), _ -> {
            RouteSnapshot routes = snapshot.version.routes;
            List<Routes> messages = sent.equals(Version.NONE)
                    ? routes.fullSync(snapshot.index)
                    : routes.diffFrom(sent.routes, snapshot.index);
            // The filter depends only on the agent's level.
            return new Update(snapshot.version, snapshot.index,
                    messages.stream().map(part -> encode(CompatiblePorts.filter(part, agent))).toList());
        });
        if (!sent.equals(Version.NONE)) {
            update.messages.forEach(message -> sentBytes.add(message.getSerializedSize()));
        }
        return Optional.of(update);
    }

    /** Returns the size of the changes that sessions have taken since the last call, without their initial routes. */
    long takeSentBytes() {
        return sentBytes.sumThenReset();
    }

    /** An unknown field has the same wire format as the real one, but each session only has to copy its bytes. */
    private static ManagerMessage encode(Routes routes) {
        Field field = Field.newBuilder().addLengthDelimited(routes.toByteString()).build();
        UnknownFieldSet fields =
                UnknownFieldSet.newBuilder().addField(ManagerMessage.ROUTES_FIELD_NUMBER, field).build();
        return ManagerMessage.newBuilder().setUnknownFields(fields).build();
    }
}
