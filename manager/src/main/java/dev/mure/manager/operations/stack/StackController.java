package dev.mure.manager.operations.stack;

import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.replication.leader.ContainedFailures;
import dev.mure.manager.replication.leader.FeatureLevelGate;
import dev.mure.manager.replication.leader.LeaderTask;
import dev.mure.manager.replication.leader.ManagerLevel;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.replication.leader.TermContext;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.StackStep;
import java.time.Duration;

/**
 * Leader-only loop that advances stack deployments. It changes services through the same decisions as client requests,
 * including their validation, which planners have no access to. A stack that fails because of a bug is retried with
 * backoff, and holds up no other.
 */
public final class StackController extends LeaderTask {

    /** Includes the time to find out that a manager does not answer the query for its feature level. */
    private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(15);
    /** A poll visits every task of the services that are being deployed, so large deployments are polled less often. */
    private static final int TASKS_PER_PAUSE_MILLI = 5;
    private static final long MAX_PAUSE_MILLIS = 1_000;

    private final IdSource ids;
    private final ContainedFailures failures;

    /**
     * Creates the controller; {@link #start} starts it.
     *
     * @param managerLevels queried when a step is the first to use a feature, for example a domain given as a label
     * @param ids generates the ids of new services
     */
    public StackController(TermContext term, ManagerLevel.Query managerLevels, IdSource ids,
            ContainedFailures failures, Duration period) {
        super("stacks", term.withDecisions(new FeatureLevelGate(term.decisions(), managerLevels)), period);
        this.ids = ids;
        this.failures = failures;
    }

    @Override
    protected void poll() throws InterruptedException {
        ClusterState snapshot = state();
        boolean busy = false;
        for (NamedObject stack : snapshot.objects(KindCase.STACK)) {
            busy |= stack.getStack().getRemoved() || StackStates.isInProgress(stack.getStack().getRollout());
            if (failures.mayRun(stack.getName(), nowMillis())) {
                reconcile(snapshot, stack);
            }
        }
        for (String name : failures.names()) {
            if (snapshot.objectNamed(KindCase.STACK, name).isEmpty()) {
                failures.clear(name);
            }
        }
        if (!busy && failures.names().isEmpty()) {
            awaitNewerThan(snapshot);
        } else {
            Thread.sleep(Math.min(MAX_PAUSE_MILLIS, tasksBeingDeployed(snapshot) / TASKS_PER_PAUSE_MILLI));
        }
    }

    private static int tasksBeingDeployed(ClusterState state) {
        int tasks = 0;
        for (NamedObject stack : state.objects(KindCase.STACK)) {
            for (StackStep step : stack.getStack().getRollout().getStepsList()) {
                if (step.getProgress() == StackStep.Progress.UNDER_WAY) {
                    tasks += state.serviceByName(step.getServiceName())
                            .map(service -> state.taskCountOfService(service.getId())).orElse(0);
                }
            }
        }
        return tasks;
    }

    private void reconcile(ClusterState snapshot, NamedObject stack) throws InterruptedException {
        ReconcileStack decision = new ReconcileStack(stack.getId(), ids);
        try {
            // Decide locally first: most polls find nothing to do, and should not occupy the leader thread.
            if (decision.decide(snapshot, nowMillis()).response()) {
                boolean _ = decisions().commit(decision, COMMIT_TIMEOUT);
            }
            failures.clear(stack.getName());
        } catch (RuntimeException | StackOverflowError e) {
            skip(stack, e);
        } catch (RejectedException e) {
            // The leader thread rejects a decision that throws or is too large. Waiting for a feature level is no failure.
            if (e.kind() != RejectedException.Kind.FAILED_PRECONDITION) {
                skip(stack, e);
            }
        } catch (NotLeadingException | OutcomeUnknownException e) {
            // Already counted, and no fault of the stack; the next poll retries.
        }
    }

    private void skip(NamedObject stack, Throwable cause) {
        failures.record(stack.getName(), "its deployment, rollback or removal does not advance", cause, state(),
                nowMillis());
    }
}
