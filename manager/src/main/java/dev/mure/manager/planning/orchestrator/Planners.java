package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.SkippablePlanner;
import dev.mure.manager.planning.images.ImagePlanner;
import dev.mure.manager.planning.images.ImagePruningPlanner;
import dev.mure.manager.planning.network.MeshPlanner;
import dev.mure.manager.planning.network.NetworkRemovalPlanner;
import dev.mure.manager.planning.network.VirtualIpPlanner;
import dev.mure.manager.planning.quota.QuotaPlanner;
import dev.mure.manager.planning.rollout.PolicyPlanner;
import dev.mure.manager.planning.rollout.RevisionPlanner;
import dev.mure.manager.planning.rollout.RolloutPlanner;
import dev.mure.manager.planning.schedule.SchedulePlanner;
import dev.mure.manager.planning.scheduler.Scheduler;
import dev.mure.manager.planning.storage.backups.BackupPlanner;
import dev.mure.manager.planning.storage.location.BindPlanner;
import dev.mure.manager.planning.storage.location.MountClassPlanner;
import dev.mure.manager.planning.storage.location.UnstartedWriterPlanner;
import dev.mure.manager.planning.storage.location.VolumePlanner;
import dev.mure.manager.planning.storage.moves.MovePlanner;
import dev.mure.manager.planning.traffic.DomainHandoverPlanner;
import dev.mure.manager.state.store.IdSource;
import java.util.List;

/** Lists the planners that a leader runs, in execution order. */
public final class Planners {

    /**
     * A batch of thousands would block the leader's thread for a second and cause garbage collection pauses as long as
     * an election takes.
     */
    private static final int DEFAULT_BATCH_SIZE = 500;

    private Planners() {}

    /**
     * Returns all planners.
     *
     * <p>The order affects correctness in five places. Revisions must have equal policies before any planner compares
     * them. The rollout, volume and bind planners must see terminated tasks before
     * the restart policy handles them, so that a failure is counted exactly once, while the failed task is still
     * desired. A task that is prepared away from its data must be replaced before any planner can start it, also after a
     * cancelled move. A job's timer must see the job's next tasks, or it would start over between two of them. A failure
     * must be recorded before its task is pruned, and before the next scheduled run hides a timeout. The rest of the order
     * saves passes: tasks are first removed, then created, started, scheduled and finally pruned.
     *
     * @param ids the source of ids for new tasks
     */
    public static List<Planner> inOrder(IdSource ids) {
        return inOrder(ids, DEFAULT_BATCH_SIZE);
    }

    /**
     * Returns the planners for a forecast. It runs until no timer is left, so it must not follow schedules or wait for
     * pruning. Its jobs never complete, so they must not time out, and neither must its moves.
     */
    public static List<Planner> forForecast(IdSource ids) {
        return inOrder(ids).stream()
                .map(planner -> planner instanceof SkippablePlanner skippable ? skippable.delegate() : planner)
                .filter(planner -> !(planner instanceof SchedulePlanner || planner instanceof ImagePruningPlanner
                        || planner instanceof JobTimeoutPlanner || planner instanceof FailurePlanner
                        || planner instanceof BackupPlanner || planner instanceof MovePlanner))
                .toList();
    }

    /**
     * Returns all planners with a custom batch size.
     *
     * @param batchSize the maximum number of slots per service that one plan adds or removes, and of tasks that it
     *     schedules; the next plan follows immediately
     */
    public static List<Planner> inOrder(IdSource ids, int batchSize) {
        return List.of(
                new PolicyPlanner(),
                // Must see the tasks that share data before any of them is replaced. The others read its classes.
                new MountClassPlanner(),
                new LivenessPlanner(),
                // Must see a lost task before it is asked to stop.
                new UnstartedWriterPlanner(),
                new VolumePlanner(),
                new BindPlanner(),
                new MovePlanner(ids, Scheduler::findRejection),
                new MisplacedTaskPlanner(ids),
                skippable(new MeshPlanner(), "new nodes do not join overlay networks"),
                new OneOffPlanner(),
                new RemovalPlanner(batchSize),
                new ReplicatedPlanner(ids, batchSize),
                new GlobalPlanner(ids, batchSize),
                new JobPlanner(ids, batchSize),
                skippable(new JobTimeoutPlanner(), "jobs do not time out"),
                new RolloutPlanner(ids),
                new RevisionPlanner(),
                skippable(new DomainHandoverPlanner(), "domains are not handed over between services"),
                new RestartPlanner(ids),
                new EvictionPlanner(ids),
                new StartPlanner(),
                skippable(new VirtualIpPlanner(), "services get no new virtual IPs"),
                new Scheduler(batchSize),
                skippable(new FailurePlanner(), "failed tasks are not recorded"),
                skippable(new SchedulePlanner(), "scheduled jobs do not run"),
                skippable(new BackupPlanner(ids), "volumes are not backed up"),
                skippable(new ReaperPlanner(), "terminated tasks and removed services are not deleted"),
                skippable(new NetworkRemovalPlanner(), "removed networks are not deleted"),
                skippable(new FilePlanner(), "old versions of secrets and configs are not deleted"),
                skippable(new ImagePlanner(), "lost copies of pushed images are not replaced"),
                skippable(new ImagePruningPlanner(), "unused images are not pruned"),
                skippable(new QuotaPlanner(), "the state gets no default quota"));
    }

    /** The section "When a planner fails" of docs/developers/rollouts.md says why each is safe to skip. */
    private static Planner skippable(Planner planner, String effect) {
        return new SkippablePlanner(planner.name(), effect, planner);
    }
}
