package dev.mure.manager.planning.forecast;

import dev.mure.manager.planning.explain.model.SlotName;
import dev.mure.manager.planning.judging.Verdicts;
import dev.mure.manager.planning.rollout.RolloutControl;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.ShutdownDelay;
import dev.mure.v1.Mutation;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.StopCause;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * The predicted course of a service update, assuming that nothing fails.
 *
 * @param waves the slots that would be replaced, in start order; the slots of one wave are in progress concurrently
 * @param peakExtraTasks the maximum number of concurrently running tasks beyond the number of slots
 * @param durationMillis the time until the rollout completes, excluding pauses between stages; empty if the rollout
 *     does not complete or the simulation was cut short
 * @param blockers the reasons why slots cannot be replaced, one line each
 * @param passedSlots names the slots that would stay without a node, and block nothing; empty if there are none
 * @param slotsOmitted the number of slots that would be replaced after the listed waves, if the simulation was cut
 *     short
 * @param slotsAfterPause the number of slots not yet started if the forecast ends at a planned or requested pause;
 *     after steps, the duration ends at that pause
 * @param shutdownDelayMillis the time for which old tasks would keep serving; 0 if none would. The duration lasts until
 *     they have stopped
 */
public record Forecast(List<Wave> waves, int peakExtraTasks, OptionalLong durationMillis, List<String> blockers,
        String passedSlots,
        int slotsOmitted, int slotsAfterPause, long shutdownDelayMillis) {

    /**
     * Limits the simulation. A service that needs more steps is so large that the rest of the forecast would go unread.
     */
    private static final int MAX_STEPS = 100_000;

    public Forecast {
        waves = List.copyOf(waves);
        blockers = List.copyOf(blockers);
    }

    /** True if the rollout reaches its end. */
    public boolean completes() {
        return durationMillis.isPresent() && slotsAfterPause == 0;
    }

    /**
     * Slots that are in progress concurrently.
     *
     * @param pause the pause that follows this wave
     * @param shares the percentages of the share stages during that pause
     */
    public record Wave(List<Move> moves, Pause pause, List<Integer> shares) {
        public Wave {
            moves = List.copyOf(moves);
            shares = List.copyOf(shares);
        }
    }

    /** A planned pause of a rollout, which lasts until a user or a timer resumes the rollout. */
    public enum Pause {
        NONE, CANARY, STAGE, STEP
    }

    /**
     * The replacement of one slot.
     *
     * @param fromNodeId the node of the old task; empty if it has none
     * @param toNodeId the node of the new task; empty if it would be unschedulable
     * @param order STOP_FIRST or START_FIRST
     * @param primary true if the old task is a primary
     */
    public record Move(int slot, String fromNodeId, String toNodeId, UpdateConfig.Order order, boolean primary) {}

    /**
     * Runs the planners in virtual time until the service is idle. A pause between stages is resumed if it follows a
     * wave, which then shows it. A change in place, such as scaling, approves no stage, so it ends at the next pause.
     *
     * @param state the initial state
     * @param update the mutations to apply first
     * @param mayContinue checked at each step; the simulation is cut short when it returns false
     */
    public static Forecast of(ClusterState state, String serviceId, List<Mutation> update, long nowMillis,
            BooleanSupplier mayContinue) {
        boolean inPlace = update.stream().filter(Mutation::hasPutService).map(Mutation::getPutService)
                .reduce((_, last) -> last)
                .filter(changed -> hasDesiredRevision(changed, state)).isPresent();
        VirtualCluster cluster = new VirtualCluster(state, nowMillis);
        cluster.startForService(serviceId, update);
        return cluster.state()
                .service(serviceId)
                .map(desired -> simulate(state, desired, inPlace, cluster, mayContinue))
                .orElseGet(() -> new Forecast(List.of(), 0, OptionalLong.empty(), List.of(), "", 0, 0, 0));
    }

    private static Forecast simulate(ClusterState before, Service desired, boolean inPlace, VirtualCluster cluster,
            BooleanSupplier mayContinue) {
        long startMillis = cluster.nowMillis();
        MoveLog log = new MoveLog(before, desired);
        log.record(cluster.state());
        boolean withinBudget = true;
        for (int steps = 0; withinBudget && advance(cluster, desired, !inPlace && log.hasWaves()); steps++) {
            log.record(cluster.state());
            withinBudget = steps < MAX_STEPS && mayContinue.getAsBoolean();
        }
        Optional<Rollout> finalRollout =
                withinBudget && hasDesiredRevision(desired, cluster.state())
                        ? cluster.state().rollout(desired.getId())
                        : Optional.empty();
        boolean pausedAfterSteps = finalRollout.filter(rollout -> pauseOf(rollout) == Pause.STEP).isPresent();
        boolean completed = pausedAfterSteps || finalRollout.filter(Forecast::isCompleted).isPresent();
        boolean waitsForUser = finalRollout.filter(RolloutStates::isPaused)
                .filter(rollout -> !RolloutStates.isPausedByFailure(rollout)).isPresent();
        return new Forecast(
                log.waves(cluster.state()),
                log.peakExtraTasks(),
                completed ? OptionalLong.of(cluster.nowMillis() - startMillis) : OptionalLong.empty(),
                Stream.concat(log.blockers(cluster.state()).stream(),
                        blockersOfAllSlots(before, desired, cluster.state(),
                                withinBudget && log.hasWaves() && !completed && !waitsForUser).stream())
                        .toList(),
                log.passedSlots(cluster.state()),
                withinBudget ? 0 : log.notStarted(),
                waitsForUser ? log.notStarted() : 0,
                cluster.wasDelayed(desired.getId()) ? ShutdownDelay.millis(desired) : 0);
    }

    private static List<String> blockersOfAllSlots(ClusterState before, Service desired, ClusterState last,
            boolean fails) {
        List<String> blockers = new ArrayList<>();
        Rollout rollout = last.rollout(desired.getId()).orElseGet(Rollout::getDefaultInstance);
        // No simulated task runs a command that the update has only just set.
        boolean hadCommand =
                before.service(desired.getId()).filter(old -> TaskPolicies.hasPrimaryCommand(before, old)).isPresent();
        if (hadCommand && rollout.getNoPrimaryAccepted() && before.rollout(desired.getId())
                .filter(old -> old.getToRevision() == rollout.getToRevision())
                .filter(old -> old.getNoPrimaryAccepted() || old.getPauseCause() == PauseCause.PAUSE_CAUSE_NO_PRIMARY)
                .isEmpty()) {
            blockers.add("primary-cmd succeeds in no task, so the update would wait");
        }
        if (fails) {
            StopCause cause = RolloutStates.isRollback(rollout) && rollout.getToRevision() == desired.getRevision()
                    ? StopCause.STOP_CAUSE_ROLLBACK
                    : StopCause.STOP_CAUSE_UPDATE;
            new StopGate(before, desired, before.clockMillis()).budget(cause).emptySlotsThatUseItUp().stream()
                    .findFirst()
                    .ifPresent(slot -> blockers.add("max-unavailable allows no task to stop while "
                            + SlotName.of(before, slot.tasks().getLast()) + " has none: raise the limit"));
        }
        return blockers;
    }

    /** Advances the simulation by one step. Returns false if the service is idle or is being rolled back. */
    private static boolean advance(VirtualCluster cluster, Service desired, boolean passesPause) {
        String serviceId = desired.getId();
        if (!hasDesiredRevision(desired, cluster.state())) {
            return false;
        }
        Optional<Rollout> rollout = cluster.state().rollout(serviceId);
        if (rollout.filter(Forecast::isPausedBetweenStages).isPresent()) {
            return passesPause && resume(cluster, serviceId);
        }
        if (rollout.filter(current -> current.getPauseCause() == PauseCause.PAUSE_CAUSE_NO_PRIMARY).isPresent()) {
            return resume(cluster, serviceId);
        }
        if (rollout.filter(Forecast::lacksVerdict).isPresent()) {
            Rollout judged = rollout.get().toBuilder().setVerdict(Verdicts.assumed(rollout.get())).build();
            cluster.commit(List.of(Mutation.newBuilder().setPutRollout(judged).build()));
            return true;
        }
        boolean active = rollout
                .filter(current -> RolloutStates.isInProgress(current) || current.getCanaryUntilClockMillis() > 0)
                .isPresent();
        return (active || cluster.isBusyWith(serviceId) || finishesSwap(cluster.state(), serviceId)) && cluster.step();
    }

    /** True if a user has paused the rollout while a new task runs beside an old one, which a timer still stops. */
    private static boolean finishesSwap(ClusterState state, String serviceId) {
        return state.rollout(serviceId).filter(rollout -> rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_REQUEST)
                .isPresent()
                && Slot.existingOf(state, serviceId).stream().anyMatch(slot -> slot.desiredTasks().size() > 1);
    }

    /** True if a share stage may wait for a verdict, which no simulated request would bring about. */
    private static boolean lacksVerdict(Rollout rollout) {
        return rollout.getShareSinceClockMillis() > 0 && RolloutStates.isInProgress(rollout)
                && !Verdicts.coversCurrentStage(rollout);
    }

    /** True if the service still has the desired revision, so no failure has triggered a rollback. */
    private static boolean hasDesiredRevision(Service desired, ClusterState state) {
        return state.service(desired.getId())
                .filter(service -> service.getRevision() == desired.getRevision())
                .isPresent();
    }

    private static boolean resume(VirtualCluster cluster, String serviceId) {
        RolloutControl.Outcome outcome = cluster.state()
                .service(serviceId)
                .map(service -> RolloutControl.resume(cluster.state(), service, cluster.nowMillis()))
                .orElseGet(() -> new RolloutControl.Outcome.Changed(List.of()));
        if (outcome instanceof RolloutControl.Outcome.Changed(List<Mutation> mutations) && !mutations.isEmpty()) {
            cluster.commit(mutations);
            return true;
        }
        return false;
    }

    private static boolean isPausedBetweenStages(Rollout rollout) {
        return RolloutStates.isPaused(rollout) && rollout.getCanaryUntilClockMillis() == 0
                && (pauseOf(rollout) == Pause.CANARY || pauseOf(rollout) == Pause.STAGE);
    }

    static Pause pauseOf(Rollout rollout) {
        if (rollout.getCanaryUntilClockMillis() > 0 || rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_CANARY) {
            return Pause.CANARY;
        }
        return switch (rollout.getPauseCause()) {
            case PAUSE_CAUSE_STAGE -> Pause.STAGE;
            case PAUSE_CAUSE_STEP -> Pause.STEP;
            default -> Pause.NONE;
        };
    }

    private static boolean isCompleted(Rollout rollout) {
        return !RolloutStates.isUnfinished(rollout);
    }
}
