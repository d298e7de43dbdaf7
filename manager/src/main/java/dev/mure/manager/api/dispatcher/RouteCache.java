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
 * The routes as this manager's state has them. All sessions send the same, so routes are derived once, and messages are built once for all
 * that have sent the same before. One thread tells it of changes; any may read.
 */
final class RouteCache {

    private static final int TARGET_CHANGES_LEVEL =
            NewFields.in(Route.newBuilder().setTargetChanges(TargetChanges.getDefaultInstance()).build()).level();

    /** @param index of the state with which it began */
    record Edition(long index, RouteSnapshot routes) {

        /** What a session has sent at first. */
        static final Edition NONE = new Edition(-1, RouteSnapshot.NONE);
    }

    /** What a session has to send to get to an edition. */
    record News(Edition edition, List<Routes> messages) {}

    private record Readers(long editionIndex, int level) {}

    /** @param index of the newest state, for which the edition still holds */
    private record Current(Edition edition, long index, Map<Readers, News> built) {}

    private volatile Current current = new Current(Edition.NONE, 0, new ConcurrentHashMap<>());

    /** Takes up a change; says whether there is a new edition. */
    boolean changed(ClusterState state, StateDelta delta) {
        Edition before = current.edition;
        RouteSnapshot routes = before.routes.after(state, delta);
        // Who stops a task waits for an answer, even where no session has ever sent the route to it.
        boolean awaited = delta.restored() || delta.tasks().stream().flatMap(id -> state.task(id).stream())
                .anyMatch(task -> HeldStops.isHeld(state, task) && task.getLeaving().getVersion() > before.index);
        boolean isNew = state.index() != before.index && (awaited || !routes.equals(before.routes));
        current = new Current(isNew ? new Edition(state.index(), routes) : before, state.index(),
                new ConcurrentHashMap<>());
        return isNew;
    }

    /**
     * What is new for a session.
     *
     * @param leastIndex of the state: a session must not tell its agent less than one before it did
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
