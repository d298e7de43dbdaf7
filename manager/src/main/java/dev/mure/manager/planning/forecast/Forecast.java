package dev.mure.manager.planning.forecast;

import dev.mure.manager.planning.RolloutStates;
import dev.mure.manager.planning.rollout.RolloutControl;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.ShutdownDelay;
import dev.mure.v1.Mutation;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.UpdateConfig;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/**
 * The predicted course of a service update, assuming that nothing fails.
 *
 * @param waves the slots that would be replaced, in start order; the slots of one wave are in progress concurrently
 * @param peakExtraTasks the maximum number of concurrently running tasks beyond the number of slots
 * @param durationMillis the time until the rollout completes, excluding pauses between stages; empty if the rollout
 *     does not complete or the simulation was cut short
 * @param blockers the reasons why slots cannot be replaced, one line each
 * @param slotsOmitted the number of slots that would be replaced after the listed waves, if the simulation was cut
 *     short
 * @param slotsAfterPause the number of slots not yet started when the rollout pauses after the requested steps; the
 *     duration then ends at that pause
 * @param shutdownDelayMillis the time for which old tasks would keep serving; 0 if none would. The duration lasts until
 *     they have stopped
 */
public record Forecast(List<Wave> waves, int peakExtraTasks, OptionalLong durationMillis, List<String> blockers,
        int slotsLeftOut, int slotsStaying, long shutdownDelayMillis) {

    /**
     * Limits the simulation. A service that needs more steps is so large that the rest of the forecast would go unread.
     */
    private static final int MAX_STEPS = 100_000;

    public Forecast {
        waves = List.copyOf(waves);
        blockers = List.copyOf(blockers);
    }

    /**
     * Slots that are in progress concurrently.
     *
     * @param pause the pause that follows this wave
     */
    public record Wave(List<Move> moves, Pause pause) {
        public Wave {
            moves = List.copyOf(moves);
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
     */
    public record Move(int slot, String fromNodeId, String toNodeId, UpdateConfig.Order order) {}

    /**
     * Runs the planners in virtual time until the service is idle. Pauses between stages are resumed automatically.
     *
     * @param state the initial state
     * @param update the mutations to apply first
     * @param mayContinue checked at each step; the simulation is cut short when it returns false
     */
    public static Forecast of(ClusterState state, String serviceId, List<Mutation> update, long nowMillis,
            BooleanSupplier mayGoOn) {
        VirtualCluster cluster = new VirtualCluster(state, nowMillis);
        cluster.begin(serviceId, update);
        return cluster.state()
                .service(serviceId)
                .map(wanted -> follow(state, wanted, cluster, mayGoOn))
                .orElseGet(() -> new Forecast(List.of(), 0, OptionalLong.empty(), List.of(), 0, 0, 0));
    }

    private static Forecast follow(ClusterState before, Service wanted, VirtualCluster cluster,
            BooleanSupplier mayGoOn) {
        long beganMillis = cluster.nowMillis();
        MoveLog log = new MoveLog(before, wanted);
        log.note(cluster.state());
        boolean followed = true;
        for (int steps = 0; followed && goOn(cluster, wanted); steps++) {
            log.note(cluster.state());
            followed = steps < MAX_STEPS && mayGoOn.getAsBoolean();
        }
        Optional<Rollout> end =
                followed && leadsTo(wanted, cluster.state())
                        ? cluster.state().rollout(wanted.getId())
                        : Optional.empty();
        boolean stepped = end.filter(rollout -> pauseOf(rollout) == Pause.STEP).isPresent();
        boolean completed = stepped || end.filter(Forecast::completed).isPresent();
        return new Forecast(
                log.waves(cluster.state()),
                log.peakExtraTasks(),
                completed ? OptionalLong.of(cluster.nowMillis() - beganMillis) : OptionalLong.empty(),
                log.blockers(cluster.state()),
                followed ? 0 : log.notBegun(),
                stepped ? log.notBegun() : 0,
                cluster.delayed(wanted.getId()) ? ShutdownDelay.millis(wanted) : 0);
    }

    /** Advances the simulation by one step. Returns false if the service is idle or is being rolled back. */
    private static boolean goOn(VirtualCluster cluster, Service wanted) {
        String serviceId = wanted.getId();
        if (!leadsTo(wanted, cluster.state())) {
            return false;
        }
        Optional<Rollout> rollout = cluster.state().rollout(serviceId);
        if (rollout.filter(Forecast::pausedBetweenStages).isPresent()) {
            return resume(cluster, serviceId);
        }
        boolean goesOn = rollout
                .filter(found -> RolloutStates.underWay(found) || found.getCanaryUntilClockMillis() > 0)
                .isPresent();
        return (goesOn || cluster.busyWith(serviceId)) && cluster.step();
    }

    /** True if the service still has the desired revision, so no failure has triggered a rollback. */
    private static boolean leadsTo(Service wanted, ClusterState state) {
        return state.service(wanted.getId())
                .filter(service -> service.getRevision() == wanted.getRevision())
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

    private static boolean pausedBetweenStages(Rollout rollout) {
        return RolloutStates.paused(rollout) && rollout.getCanaryUntilClockMillis() == 0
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

    private static boolean completed(Rollout rollout) {
        return !RolloutStates.underWay(rollout) && !RolloutStates.paused(rollout);
    }
}
