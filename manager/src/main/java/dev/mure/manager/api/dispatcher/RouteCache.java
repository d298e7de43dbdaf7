package dev.mure.manager.api.dispatcher;

import dev.mure.features.FeatureLevel;
import dev.mure.features.NewFields;
import dev.mure.manager.planning.network.NetworkLayouts;
import dev.mure.manager.planning.traffic.RouteSnapshot;
import dev.mure.manager.planning.traffic.HeldStops;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.Route;
import dev.mure.v1.Routes;
import dev.mure.v1.TargetChanges;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Caches the routes derived from this manager's state. All sessions send the same routes, so they are derived once, and
 * the messages are built once for all sessions at the same version. One thread applies changes; any thread may read.
 */
final class RouteCache {

    private static final int TARGET_CHANGES_LEVEL =
            NewFields.in(Route.newBuilder().setTargetChanges(TargetChanges.getDefaultInstance()).build()).level();

    /**
     * A version of the routes.
     *
     * @param index the state index at which this version was created
     */
    record Edition(long index, RouteSnapshot routes) {

        /** The version of a session that has not sent any routes yet. */
        static final Edition NONE = new Edition(-1, RouteSnapshot.NONE);
    }

    /** The messages that bring a session up to a version. */
    record News(Edition edition, List<Routes> messages) {}

    private record Readers(long editionIndex, int level) {}

    /**
     * @param index the latest state index, at which the version is still current
     */
    private record Current(Edition edition, long index, Map<Readers, News> built) {}

    private volatile Current current = new Current(Edition.NONE, 0, new ConcurrentHashMap<>());

    /** Applies a state change. Returns true if it creates a new version. */
    boolean changed(ClusterState state, StateDelta delta) {
        Edition before = current.edition;
        RouteSnapshot routes = before.routes.after(state, delta);
        // A held stop waits for acknowledgements, even if no session has ever sent the route to its task.
        boolean awaited = delta.restored() || delta.tasks().stream().flatMap(id -> state.task(id).stream())
                .anyMatch(task -> HeldStops.isHeld(state, task) && task.getLeaving().getVersion() > before.index);
        boolean isNew = state.index() != before.index && (awaited || !routes.equals(before.routes));
        current = new Current(isNew ? new Edition(state.index(), routes) : before, state.index(),
                new ConcurrentHashMap<>());
        return isNew;
    }

    /**
     * Returns the update that a session has to send, if any.
     *
     * @param minIndex the minimum state index: a session must not send its agent older routes than an earlier session
     *     did
     */
    Optional<News> since(Edition sent, long leastIndex, NodeDescription agent) {
        Current now = current;
        if (now.edition.index == sent.index || now.index < leastIndex) {
            return Optional.empty();
        }
        int level = FeatureLevel.of(agent.getFeatureLevel());
        return Optional.of(now.built.computeIfAbsent(new Readers(sent.index, level), _ -> new News(now.edition,
                sent.equals(Edition.NONE)
                        ? readable(now.edition, level).complete(now.index)
                        : readable(now.edition, level).since(readable(sent, level), now.index,
                                level >= TARGET_CHANGES_LEVEL))));
    }

    private static RouteSnapshot readable(Edition edition, int level) {
        return level >= NetworkLayouts.LEVEL ? edition.routes : edition.routes.withoutLayouts();
    }
}
