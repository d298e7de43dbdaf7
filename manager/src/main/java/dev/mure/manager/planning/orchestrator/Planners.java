package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.network.MeshPlanner;
import dev.mure.manager.planning.network.NetworkRemovalPlanner;
import dev.mure.manager.planning.network.VirtualIpPlanner;
import dev.mure.manager.planning.rollout.RevisionPlanner;
import dev.mure.manager.planning.rollout.RolloutPlanner;
import dev.mure.manager.planning.scheduler.Scheduler;
import dev.mure.manager.planning.storage.VolumePlanner;
import java.util.List;

/** The planners that a leader runs, in their order. */
public final class Planners {

    /**
     * Thousands would keep the leader's thread from everything else for a second, and make collections of garbage that last as long as an
     * election takes.
     */
    private static final int MOST_AT_ONCE = 500;

    private Planners() {}

    /**
     * All planners.
     *
     * <p>The order matters in one place: rollouts and volumes look at tasks that ended before the restart policy deals with them, so a
     * failure is counted while the failed task is still wanted, and exactly once. The rest of the order saves passes: first what takes
     * tasks away, then what makes them, then what lets them start, gives them nodes, and forgets the old ones.
     *
     * @param ids for the tasks that they make
     */
    public static List<Planner> inOrder(IdSource ids) {
        return inOrder(ids, MOST_AT_ONCE);
    }

    /**
     * The same with steps of another size.
     *
     * @param mostAtOnce so many slots of a service come or go in one plan, and so many tasks get nodes; the next one goes on at once
     */
    public static List<Planner> inOrder(IdSource ids, int mostAtOnce) {
        return List.of(
                new LivenessPlanner(),
                new VolumePlanner(),
                new MeshPlanner(),
                new RemovalPlanner(mostAtOnce),
                new ReplicatedPlanner(ids, mostAtOnce),
                new GlobalPlanner(ids, mostAtOnce),
                new JobPlanner(ids, mostAtOnce),
                new RolloutPlanner(ids),
                new RevisionPlanner(),
                new RestartPlanner(ids),
                new EvictionPlanner(ids),
                new StartPlanner(),
                new VirtualIpPlanner(),
                new Scheduler(mostAtOnce),
                new ReaperPlanner(),
                new NetworkRemovalPlanner(),
                new FilePlanner());
    }
}
