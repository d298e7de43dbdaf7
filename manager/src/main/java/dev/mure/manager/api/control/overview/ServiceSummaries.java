package dev.mure.manager.api.control.overview;

import com.google.protobuf.util.Durations;
import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.progress.RolloutViews;
import dev.mure.manager.planning.explain.progress.TaskCells;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.rollout.RolloutControl;
import dev.mure.manager.planning.rollout.Stage;
import dev.mure.manager.planning.schedule.ScheduledRuns;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.traffic.ServiceRoutes;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.ScheduleText;
import dev.mure.v1.Action;
import dev.mure.v1.Cell;
import dev.mure.v1.Explanation;
import dev.mure.v1.Group;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutSummary;
import dev.mure.v1.RolloutView;
import dev.mure.v1.Route;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSummary;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;

/** Builds the summaries of services at one moment. */
public final class ServiceSummaries {

    private static final int MAX_WAITS = 3;

    private final ClusterState state;
    private final long nowMillis;
    private final Explanations explanations;
    private final TaskCells cells;

    /**
     * Creates a builder for one state.
     *
     * @param nowMillis the state clock
     * @param explanations the explanations for the same state and time
     */
    public ServiceSummaries(ClusterState state, long nowMillis, Explanations explanations) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.explanations = explanations;
        this.cells = new TaskCells(state, nowMillis);
    }

    public ServiceSummary of(Service service) {
        return of(service, (_, _) -> {});
    }

    /**
     * @param onNode called with the node id and cell of each task that is shown on a node
     */
    ServiceSummary of(Service service, BiConsumer<String, Cell> onNode) {
        TaskSpec spec = state.currentRevision(service).map(Revision::getTask).orElseGet(TaskSpec::getDefaultInstance);
        ServiceSummary.Builder summary = ServiceSummary.newBuilder()
                .setId(service.getId())
                .setName(service.getName())
                .setStack(StackLabel.stackOf(service.getLabelsList()).orElse(""))
                .setImage(spec.getContainer().getImage())
                .setPushedImage(spec.getContainer().getPushedImage())
                .setRevision(service.getRevision())
                .setGlobal(service.hasGlobal())
                .setJob(service.hasJob())
                .setRemoved(service.getRemoved())
                .addAllPorts(service.getEndpoint().getPortsList())
                .addAllHostPorts(spec.getPortsList());
        countTasks(service, summary, onNode);
        if (ScheduledRuns.isIdle(service) && !service.getRemoved()) {
            summary.setNextRun(new ScheduleText(service.getSchedule()).nextRun(service.getScheduleStatus()));
        }
        List<Explanation> serviceExplanations = explanations.of(service);
        if (!serviceExplanations.isEmpty()) {
            summary.setExplanation(serviceExplanations.getFirst().toBuilder().clearNextTry().clearOthers())
                    .setMoreExplanations(serviceExplanations.size() - 1);
        }
        Optional<Rollout> activeRollout = state.rollout(service.getId())
                .filter(RolloutStates::isUnfinished);
        if (!service.getRemoved()) {
            activeRollout.ifPresent(rollout -> summary.setRollout(rolloutSummary(service, rollout)));
            summary.addAllOffered(availableActions(service, activeRollout, summary.getDesired()));
        }
        boolean inProgress = activeRollout.isPresent() || summary.getCells().getStarting() > 0
        // Waiting is normal for a job, whose runs queue behind each other.
                || (summary.getCells().getWaiting() > 0 && !service.hasJob());
        return summary
                .setGroup(group(summary.getExplanation(), inProgress ? Group.GROUP_ROLLING_OUT : Group.GROUP_RUNS))
                .build();
    }

    /**
     * @param fallback the group to use if the explanation needs no attention
     */
    static Group group(Explanation mostUrgent, Group fallback) {
        return switch (mostUrgent.getUrgency()) {
            case URGENCY_BROKEN -> Group.GROUP_BROKEN;
            case URGENCY_WAITS -> Group.GROUP_WAITS;
            case URGENCY_NOTE, URGENCY_UNSPECIFIED, UNRECOGNIZED -> fallback;
        };
    }

    private void countTasks(Service service, ServiceSummary.Builder summary, BiConsumer<String, Cell> onNode) {
        List<Cell> slotCells = new ArrayList<>();
        int runningTasks = 0;
        int runningSlots = 0;
        for (Slot slot : Slot.allOf(state, service.getId())) {
            String representativeId = slot.representative().map(Task::getId).orElse("");
            int runningBefore = runningTasks;
            for (Task task : slot.tasks()) {
                boolean isRunning = EffectiveTaskState.isRunning(state, task);
                boolean representative = task.getId().equals(representativeId);
                runningTasks += EffectiveTaskState.isAvailable(state, task) ? 1 : 0;
                if (isRunning || representative) {
                    Cell cell = cells.ofRepresentative(task);
                    if (!TaskStates.isTerminal(task)) {
                        onNode.accept(task.getNodeId(), cell);
                    }
                    if (representative) {
                        slotCells.add(cell);
                    }
                }
            }
            runningSlots += runningTasks > runningBefore && !representativeId.isEmpty() ? 1 : 0;
        }
        int desired = service.getRemoved()
                ? 0
                : service.hasGlobal() ? slotCells.size() : service.getReplicated().getReplicas();
        if (!ScheduledRuns.isIdle(service)) {
            slotCells.addAll(Collections.nCopies(Math.max(0, desired - slotCells.size()), Cell.CELL_WAITING));
        }
        int running = Math.min(desired, runningSlots);
        summary.setDesired(desired).setRunning(running).setExtra(runningTasks - running)
                .setCells(CellCounter.of(slotCells));
    }

    private RolloutSummary rolloutSummary(Service service, Rollout rollout) {
        RolloutViews views = new RolloutViews(state, nowMillis);
        RolloutView view = views.of(service, rollout);
        RolloutSummary.Builder summary = RolloutSummary.newBuilder()
                .setState(rollout.getState())
                .setPauseCause(rollout.getPauseCause())
                .setFromRevision(rollout.getFromRevision())
                .setSlots(view.getSlots())
                .setDone(view.getDone())
                .addAllWaits(view.getWaitsList().stream().limit(MAX_WAITS).toList());
        if (!RolloutStates.remainingShares(rollout).isEmpty()) {
            summary.setDone(view.getDone() + views.slotsWithBothRevisions(service, rollout));
            ServiceRoutes.of(state, service.getId()).filter(Route::hasShare)
                    .ifPresent(route -> summary.setSharePercent(
                            Math.max(1, (int) Math.round(100 * route.getShare().getFraction()))));
        }
        if (view.hasEstimate()) {
            summary.setEstimate(Durations.fromSeconds(Math.ceilDiv(Durations.toMillis(view.getEstimate()), 1_000)));
        }
        return summary.build();
    }

    private List<Action.Kind> availableActions(Service service, Optional<Rollout> activeRollout, int slots) {
        List<Action.Kind> actions = new ArrayList<>();
        activeRollout.ifPresent(rollout -> {
            actions.addAll(RolloutStates.isPaused(rollout)
                    ? List.of(Action.Kind.RESUME, Action.Kind.STEP)
                    : List.of(Action.Kind.PAUSE));
            if (Stage.upcoming(rollout, rollout.getPolicy(), slots).stream().anyMatch(stage -> stage.holdsUp(slots))
                    || RolloutStates.isPausedAtStage(rollout) || RolloutControl.isPausedByVerdict(rollout)) {
                actions.add(Action.Kind.PROMOTE);
            }
        });
        if (!service.hasJob() && activeRollout.filter(RolloutStates::isRollback).isEmpty()
                && new RollbackTargets(state, service).manualTarget().isPresent()) {
            activeRollout.ifPresent(_ -> actions.add(Action.Kind.ABORT));
            actions.add(Action.Kind.ROLL_BACK);
        }
        return actions;
    }
}
