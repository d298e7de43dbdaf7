package dev.mure.manager.planning.explain.services;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.explain.releases.OutdatedFiles;
import dev.mure.manager.planning.explain.releases.RepairAdvice;
import dev.mure.manager.planning.images.Releases;
import dev.mure.manager.planning.judging.TrafficWatches;
import dev.mure.manager.planning.judging.Verdicts;
import dev.mure.manager.planning.rollout.RolloutControl;
import dev.mure.manager.planning.rollout.StageScaling;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.stack.Deployments;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.ReleaseText;
import dev.mure.v1.Action;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.Optional;

/** Finds and describes the rollouts that are paused, were rolled back, or were judged bad after they completed. */
record RolloutCauses(ClusterState state, long nowMillis) {

    Optional<Cause> of(Service service, Rollout rollout) {
        RolloutFailure failure = rollout.getFailure();
        return classify(service, rollout).map(cause -> cause
                .addDetails(() -> failure.getNodeName().isEmpty() || isFailedPause(cause.problem())
                        ? List.of()
                        : List.of("failed on " + failure.getNodeName()))
                .setSince(RolloutStates.pausedAt(rollout)
                        .or(() -> Optional.of(rollout).filter(Rollout::hasCompletedAt).map(Rollout::getCompletedAt)))
                // A note must not hide a crash loop of the restored revision.
                .setCovered(
                        slotCause -> (cause.urgency() != Urgency.URGENCY_NOTE || RolloutStates.isInProgress(rollout))
                                && slotCause.isRetriedFailure() && slotCause.error().equals(failure.getError())));
    }

    private Optional<Cause> classify(Service service, Rollout rollout) {
        boolean rolledBack = rollout.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED
                || rollout.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED;
        if (rolledBack && rollout.hasFailure() && !rollout.getAcknowledged()) {
            return Optional.of(rolledBack(service, rollout));
        }
        if (TrafficWatches.hasLateVerdict(service, rollout)) {
            return Optional.of(new Cause(ProblemKind.UPDATE_JUDGED_BAD, Urgency.URGENCY_BROKEN,
                    "the update completed, but " + rollout.getVerdict().getSummary(),
                    () -> adviseOnLateVerdict(service)));
        }
        return RolloutStates.isPaused(rollout) ? Optional.of(paused(service, rollout)) : Optional.empty();
    }

    private Cause rolledBack(Service service, Rollout rollout) {
        RolloutFailure failure = rollout.getFailure();
        String summary = "rolled back to revision " + rollout.getToRevision() + ": "
                + (Verdicts.isVerdict(failure) ? "" : "revision " + rollout.getFromRevision() + " failed: ")
                + failure.getError();
        Urgency urgency = RolloutStates.isInProgress(rollout) || SlotCauses.areAllServing(state, service)
                ? Urgency.URGENCY_NOTE
                : Urgency.URGENCY_WAITS;
        return new Cause(ProblemKind.ROLLED_BACK, urgency, summary,
                () -> OutdatedFiles.adviceAfterRollback(state, service)
                        .or(() -> DeploymentCauses.adviceAfterRollback(state, service))
                        .orElseGet(() -> new FailureAdvice(state).adviseAfterRollback(service, rollout)))
                .setLastOutput(failure.getLastOutputList());
    }

    private Cause paused(Service service, Rollout rollout) {
        ProblemKind problem = classifyPause(rollout.getPauseCause());
        PauseText text = new PauseText(state, nowMillis);
        if (isFailedPause(problem)) {
            // Only a verdict offers choices that the advice does not name.
            String summary = RolloutControl.isPausedByVerdict(rollout)
                    ? text.describe(rollout)
                    : text.describeFailedPause(rollout);
            return new Cause(problem, Urgency.URGENCY_BROKEN, summary,
                    () -> new FailureAdvice(state).adviseOnFailedUpdate(service, rollout))
                    .setLastOutput(rollout.getFailure().getLastOutputList());
        }
        return new Cause(problem, Urgency.URGENCY_WAITS, text.describe(rollout),
                () -> adviseOnPause(problem, service, rollout));
    }

    /** The summary of such a pause names the failure and its node. */
    private static boolean isFailedPause(ProblemKind problem) {
        return problem == ProblemKind.UPDATE_FAILED || problem == ProblemKind.UPDATE_STUCK;
    }

    private static ProblemKind classifyPause(PauseCause cause) {
        return switch (cause) {
            case PAUSE_CAUSE_FAILURE -> ProblemKind.UPDATE_FAILED;
            case PAUSE_CAUSE_NO_PROGRESS -> ProblemKind.UPDATE_STUCK;
            case PAUSE_CAUSE_CANARY -> ProblemKind.CANARY_WAITS;
            case PAUSE_CAUSE_STAGE -> ProblemKind.STAGE_WAITS;
            case PAUSE_CAUSE_HOOK_FAILED, PAUSE_CAUSE_NO_PRIMARY, PAUSE_CAUSE_NODE_LOST -> ProblemKind.UPDATE_HELD;
            case PAUSE_CAUSE_REQUEST, PAUSE_CAUSE_STEP, PAUSE_CAUSE_UNSPECIFIED, UNRECOGNIZED ->
                    ProblemKind.UPDATE_PAUSED;
        };
    }

    private Advice adviseOnPause(ProblemKind problem, Service service, Rollout rollout) {
        String name = service.getName();
        String abort = "; 'mure rollout abort " + name + "' rolls back";
        if (StageScaling.hasLostStage(state, rollout)) {
            return service.hasReplicated()
                    ? new Advice("scale the service up" + abort,
                            "mure service scale " + name + "=" + rollout.getSlotsTotal())
                    : new Advice("promote to update the remaining tasks" + abort, "mure rollout promote " + name);
        }
        if (problem != ProblemKind.CANARY_WAITS) {
            String check = switch (rollout.getPauseCause()) {
                case PAUSE_CAUSE_HOOK_FAILED -> "read the hook's output in 'mure service logs " + name + "', then ";
                case PAUSE_CAUSE_NO_PRIMARY ->
                        "correct --primary-cmd, or wait for an election; to update without a primary, ";
                case PAUSE_CAUSE_NODE_LOST -> "find out why the node went down, then ";
                default -> "";
            };
            return new Advice(check + "resume" + abort, "mure rollout resume " + name)
                    .withAction(Action.Kind.RESUME, service);
        }
        if (service.hasReplicated() && service.getReplicated().getReplicas() == 0) {
            return new Advice("scale the service up" + abort,
                    "mure service scale " + name + "=1");
        }
        return new Advice("check the new tasks, then promote " + describeRelease(service) + abort,
                "mure rollout promote " + name).withAction(Action.Kind.PROMOTE, service);
    }

    /** Returns, for example, {@code revision 4 (app:4)}. */
    private String describeRelease(Service service) {
        Revision revision = state.currentRevision(service).orElseThrow();
        return "revision " + revision.getNumber() + " ("
                + ReleaseText.withImage(revision.getTask().getContainer().getImage(), Releases.of(state, revision))
                + ")";
    }

    private Advice adviseOnLateVerdict(Service service) {
        String promote = "mure rollout promote " + service.getName();
        String otherwise = "; if the revision is not to blame, '" + promote + "'";
        RepairAdvice repair = new RepairAdvice(state, service);
        return Deployments.stackThatDeployed(state, service)
                .flatMap(stack -> repair.rollBackDeployment(stack, otherwise))
                .or(() -> repair.advise(otherwise))
                .orElseGet(() -> Advice.updateImage("update to a fixed image" + otherwise, service));
    }
}
