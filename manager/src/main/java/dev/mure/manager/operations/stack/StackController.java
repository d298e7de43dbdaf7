package dev.mure.manager.operations.stack;

import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.StackStates;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.FeatureLevelGate;
import dev.mure.manager.replication.leader.LeaderTask;
import dev.mure.manager.replication.leader.ManagerLevel;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leader-only loop that advances stack deployments. It changes services through the same decisions as client requests,
 * including their validation, which planners have no access to.
 */
public final class StackController extends LeaderTask {

    private static final Logger log = LoggerFactory.getLogger(StackController.class);

    /** Includes the time to find out that a manager does not answer the query for its feature level. */
    private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(15);

    private final Decisions decisions;
    private final Supplier<ClusterState> state;
    private final LongSupplier stateClock;
    private final IdSource ids;
    private final IdleWait idleWait;

    /**
     * Creates the controller; {@link #start} starts it.
     *
     * @param managerLevels queried when a step is the first to use a feature, for example a domain given as a label
     * @param state supplies the locally applied state
     * @param stateClock supplies the state clock in milliseconds
     * @param ids generates the ids of new services
     * @param period the poll interval
     */
    public StackController(long term, Decisions decisions, ManagerLevel.Query managerLevels,
            Supplier<ClusterState> state, LongSupplier stateClock,
            IdSource ids, Duration period, IdleWait idleWait) {
        super("stacks-" + term, period);
        this.decisions = new FeatureLevelGate(decisions, managerLevels);
        this.state = state;
        this.stateClock = stateClock;
        this.ids = ids;
        this.idleWait = idleWait;
    }

    @Override
    protected void poll() throws InterruptedException {
        ClusterState snapshot = state.get();
        boolean busy = false;
        for (NamedObject stack : snapshot.objects(KindCase.STACK)) {
            busy |= stack.getStack().getRemoved() || StackStates.isInProgress(stack.getStack().getRollout());
            // Decide locally first: most polls find nothing to do, and should not occupy the leader thread.
            if (new ReconcileStack(stack.getId(), ids).decide(snapshot, stateClock.getAsLong()).response()) {
                commitReconcile(stack);
            }
        }
        if (!busy) {
            idleWait.awaitNewerThan(snapshot);
        }
    }

    private void commitReconcile(NamedObject stack) throws InterruptedException {
        try {
            boolean _ = decisions.commit(new ReconcileStack(stack.getId(), ids), COMMIT_TIMEOUT);
        } catch (RejectedException | NotLeadingException | OutcomeUnknownException e) {
            log.debug("Failed to advance stack {}; will retry: {}", stack.getName(), e.getMessage());
        }
    }
}
