package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.stop.StopWaits;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.planning.traffic.TaskStop;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgressOrBuilder;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Optional;

/**
 * Derives the phase of a slot in a rollout, and the state times at which its waits end. The planner and the views both
 * read them here. Times in the future assume that the new task keeps running.
 */
public final class SlotTimeline {

    /** The end of a wait that depends on an event. */
    public static final long UNKNOWN = Long.MAX_VALUE;

    /** The rules that the slots of one rollout share, at one state time. */
    public static final class Rules {

        private final ClusterState state;
        private final Rollout rollout;
        private final FirstBatch firstBatch;
        private final Probation probation;
        private final StopWaits stopWaits;
        private final boolean frozen;
        private final long delayMillis;
        private final long nowMillis;

        public Rules(ClusterState state, Service service, Rollout rollout, long nowMillis) {
            this.state = state;
            this.rollout = rollout;
            this.firstBatch = new FirstBatch(rollout);
            this.probation = new Probation(state, service, rollout);
            this.stopWaits = new StopWaits(state);
            this.frozen = HealthFreeze.isInEffect(state, service, rollout);
            this.delayMillis = StateTime.millis(rollout.getPolicy().getDelay());
            this.nowMillis = nowMillis;
        }

        /** @param progress only its number if the rollout has recorded nothing for the slot */
        public SlotTimeline timelineOf(SlotProgressOrBuilder progress, Optional<Task> newTask) {
            return new SlotTimeline(this, progress, newTask);
        }

        /** Returns the min-healthy time that estimates assume for tasks that do not run yet. */
        public long expectedMinHealthyMillis() {
            return MinHealthy.expectedMillis(state, rollout);
        }

        public long monitorMillis() {
            return MinHealthy.monitorMillis(rollout.getPolicy());
        }

        /** Returns the time until which slots on probation keep all others queued; 0 if none does. */
        public long lanesClosedUntil() {
            return probation.closesLanesUntil();
        }

        /** True while a new task that fails its health check freezes the whole update. */
        public boolean isFrozen() {
            return frozen;
        }

        Probation probation() {
            return probation;
        }
    }

    private final Rules rules;
    private final SlotProgressOrBuilder progress;
    private final Optional<Task> newTask;
    private final Optional<Task> running;

    private SlotTimeline(Rules rules, SlotProgressOrBuilder progress, Optional<Task> newTask) {
        this.rules = rules;
        this.progress = progress;
        this.newTask = newTask;
        this.running = newTask.filter(TaskStates::isRunning);
    }

    /** Returns the phase. Of several concurrent waits, it names the one that ends last. */
    public SlotPhase phase() {
        if (progress.getStartedClockMillis() == 0) {
            return SlotPhase.QUEUED;
        }
        if (progress.getSettledClockMillis() > 0) {
            return settledPhase();
        }
        if (running.isPresent()) {
            return runningPhase();
        }
        if (newTask.isEmpty() || EffectiveTaskState.isUnassigned(newTask.get())) {
            return SlotPhase.SCHEDULING;
        }
        TaskState observed = newTask.get().getStatus().getState();
        if (TaskStates.isBefore(observed, TaskState.TASK_STATE_READY)) {
            return SlotPhase.PREPARING;
        }
        if (observed != TaskState.TASK_STATE_READY) {
            return SlotPhase.STARTING;
        }
        return awaitedStop().isPresent() ? SlotPhase.STOPPING : SlotPhase.PREPARED;
    }

    /**
     * Returns the stop that keeps the slot from advancing. A slot that is not in progress counts only while it is out of
     * service, as in a drain, because it then uses the rollout's disruption budget.
     */
    public Optional<TaskStop> awaitedStop() {
        Slot slot = Slot.of(rules.state, new SlotId(rules.rollout.getServiceId(), progress.getSlot()));
        boolean inProgress = progress.getStartedClockMillis() > 0 && progress.getSettledClockMillis() == 0;
        return inProgress || slot.desiredTasks().stream().noneMatch(TaskStates::isRunning)
                ? rules.stopWaits.of(slot, rules.nowMillis)
                : Optional.empty();
    }

    /** True if the new task fails its health check after an early pass, which may also begin after the slot settled. */
    public boolean failsCheck() {
        return running.isPresent() && HealthFreeze.isFailing(rules.rollout, progress, running.get());
    }

    private SlotPhase runningPhase() {
        if (failsCheck()) {
            return SlotPhase.FAILING_CHECK;
        }
        if (rules.frozen && MinHealthy.taskAlongside(rules.state, running.orElseThrow()).isPresent()) {
            return SlotPhase.FROZEN;
        }
        long takesOverAt = takesOverAt();
        if (takesOverAt <= rules.nowMillis) {
            return SlotPhase.HEALTHY;
        }
        if (takesOverAt == healthyAt()) {
            return SlotPhase.MIN_HEALTHY;
        }
        return probationKeepsOldTaskUntil() > 0 ? SlotPhase.PROBATION : SlotPhase.FIRST_BATCH;
    }

    private SlotPhase settledPhase() {
        if (laneFreeAt() <= rules.nowMillis) {
            return SlotPhase.SETTLED;
        }
        return laneFreeAt() > delayEndsAt() ? SlotPhase.PROVING : SlotPhase.DELAY;
    }

    /** Returns the time at which the phase ends at the latest, or {@link #UNKNOWN}. */
    public long phaseEndsAt() {
        return switch (phase()) {
            case STOPPING -> awaitedStop().orElseThrow().killAtMillis();
            case MIN_HEALTHY, FIRST_BATCH, PROBATION, HEALTHY -> takesOverAt();
            case DELAY, PROVING -> laneFreeAt();
            case QUEUED, SCHEDULING, PREPARING, PREPARED, STARTING, FAILING_CHECK, FROZEN, SETTLED -> UNKNOWN;
        };
    }

    /**
     * Returns the time at which the new task counts as healthy; {@link #UNKNOWN} until it runs. The update delay counts
     * from here, also if the task takes over later.
     */
    public long healthyAt() {
        if (running.isEmpty()) {
            return UNKNOWN;
        }
        return Math.max(progress.getStartedClockMillis(), running.get().getStatus().getRunningClockMillis())
                + MinHealthy.millis(rules.state, rules.rollout.getPolicy(), running.get());
    }

    /** Returns the time at which the slot settles, and no longer needs its old task; {@link #UNKNOWN} until it runs. */
    public long takesOverAt() {
        if (running.isEmpty()) {
            return UNKNOWN;
        }
        long keptUntil = Math.max(probationKeepsOldTaskUntil(),
                rules.firstBatch.keepsOldTaskUntil(rules.state, progress, running.get()));
        return Math.max(healthyAt(), keptUntil);
    }

    private long probationKeepsOldTaskUntil() {
        return running.map(rules.probation::keepsOldTaskUntil).orElse(0L);
    }

    /** Returns the time at which the new task ends the slot's probation; {@link #UNKNOWN} until it runs. */
    long probationEndsAt() {
        return running.map(rules.probation::endsAt).orElse(UNKNOWN);
    }

    /** Returns the slot's start deadline, extended by a probation, for which the policy does not allow. */
    long startDeadline() {
        return Math.max(progress.getDeadlineClockMillis(), probationKeepsOldTaskUntil());
    }

    /**
     * Returns the time at which a slot that is not in progress fails, if its running task then fails its check. A task
     * that a restart or a scale-up has created gets a whole start deadline too.
     */
    long checkDeadline(UpdatePolicy policy) {
        return Math.max(progress.getDeadlineClockMillis(),
                policy.startDeadline(running.orElseThrow().getStatus().getRunningClockMillis()));
    }

    /**
     * Returns the time from which a slot that does not run may take this slot's lane: 0 if it has none, and
     * {@link #UNKNOWN} until it has settled.
     */
    long delayEndsAt() {
        if (progress.getStartedClockMillis() == 0) {
            return 0;
        }
        return progress.getSettledClockMillis() == 0 ? UNKNOWN : progress.getSettledClockMillis() + rules.delayMillis;
    }

    /** Like {@link #delayEndsAt}, but for a running slot, which also waits for the first batch. */
    public long laneFreeAt() {
        return Math.max(delayEndsAt(), rules.firstBatch.closesLaneUntil(progress, newTask));
    }

    /**
     * Returns the time until which the slot's new task takes up a place in the first batch: 0 if it takes up none, and
     * {@link #UNKNOWN} until the slot has settled.
     */
    long inFirstBatchUntil() {
        boolean starting = rules.firstBatch.waitMillis(progress) > 0 && progress.getSettledClockMillis() == 0;
        return starting ? UNKNOWN : rules.firstBatch.closesLaneUntil(progress, newTask);
    }

    /** Estimates how long the first batch's wait lasts after the new task has become healthy; 0 if it does not. */
    public long expectedProvingMillis() {
        return Math.max(0, rules.firstBatch.waitMillis(progress) - rules.expectedMinHealthyMillis());
    }
}
