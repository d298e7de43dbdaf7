package dev.mure.manager.planning.explain.services;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.judging.Verdicts;
import dev.mure.manager.planning.rollout.RolloutControl;
import dev.mure.manager.planning.rollout.StageScaling;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import java.util.Optional;

/** Describes why a rollout is paused and how to continue it. */
public final class PauseText {

    private final ClusterState state;
    private final long nowMillis;

    public PauseText(ClusterState state, long nowMillis) {
        this.state = state;
        this.nowMillis = nowMillis;
    }

    /**
     * Returns the reason and the advice in one line, such as
     * {@code paused: web.1 failed on node n1: task: non-zero exit (1): …}.
     */
    public String describe(Rollout rollout) {
        if (rollout.getCanaryUntilClockMillis() > nowMillis) {
            return describeCanary(rollout);
        }
        if (StageScaling.hasLostStage(state, rollout)) {
            return (rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_CANARY ? "canary" : "stage")
                    + ": no task runs the new revision: add replicas to continue, or promote to finish";
        }
        return switch (rollout.getPauseCause()) {
            case PAUSE_CAUSE_FAILURE, PAUSE_CAUSE_NO_PROGRESS -> describeFailedPause(rollout) + ": " + advice(rollout);
            case PAUSE_CAUSE_REQUEST -> "paused by request: resume to continue";
            case PAUSE_CAUSE_CANARY -> describeShare(rollout)
                    .map(share -> share + ": resume to continue to the next stage, or promote to finish")
                    .orElse(RolloutStates.remainingShares(rollout).isEmpty()
                            ? "canary: the first slots are done: promote or resume to continue"
                            : "stage: the service was scaled to 0: scale it up to continue, or promote to finish");
            case PAUSE_CAUSE_STAGE ->
                    "stage: " + healthySlots(rollout)
                            + " slots are done: resume to continue to the next stage, or promote to finish";
            case PAUSE_CAUSE_STEP -> "step: the requested slots are done: step again or resume to continue";
            case PAUSE_CAUSE_HOOK_FAILED ->
                    "paused because " + rollout.getFailedHook() + ": check the service, then resume";
            case PAUSE_CAUSE_NO_PRIMARY ->
                    "paused until primary-cmd succeeds in a task: correct the command, or resume without a primary";
            case PAUSE_CAUSE_NODE_LOST ->
                    rollout.getMessage().replaceFirst("^update ", "") + ": resume unless the release is to blame";
            case PAUSE_CAUSE_UNSPECIFIED, UNRECOGNIZED -> "paused: " + rollout.getMessage();
        };
    }

    /** Returns only the reason of a pause after a failure or without progress. */
    String describeFailedPause(Rollout rollout) {
        if (rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_FAILURE) {
            return "paused: " + describeFailure(rollout);
        }
        return "paused: no slot became healthy within the progress deadline of "
                + GoDuration.formatMillis(Durations.toMillis(rollout.getPolicy().getProgressDeadline()))
                + lastFailure(rollout);
    }

    /** Describes the share stage that the rollout has reached, if any. */
    public static Optional<String> describeShare(Rollout rollout) {
        return RolloutStates.remainingShares(rollout).stream().findFirst()
                .filter(_ -> rollout.getShareSinceClockMillis() > 0)
                .map(percent -> "stage: revision " + rollout.getToRevision() + " gets " + percent
                        + " % of the requests");
    }

    private static String advice(Rollout rollout) {
        if (RolloutControl.isPausedByVerdict(rollout)) {
            return "roll back, resume to judge it again, or promote to overrule the verdict";
        }
        if (RolloutStates.isRollback(rollout)) {
            return "update or resume";
        }
        return FailureClassifier.isOutOfMemory(rollout.getFailure())
                ? "give it more memory, resume or roll back"
                : "update to a fixed image, resume or roll back";
    }

    private static long healthySlots(Rollout rollout) {
        return rollout.getSlotsList().stream().filter(SlotProgress::getGood).count();
    }

    private String lastFailure(Rollout rollout) {
        return rollout.hasFailure() ? " (last: " + describeFailure(rollout) + ")" : "";
    }

    private String describeFailure(Rollout rollout) {
        if (!rollout.hasFailure()) {
            return rollout.getMessage();
        }
        RolloutFailure failure = rollout.getFailure();
        if (Verdicts.isVerdict(failure)) {
            return failure.getError();
        }
        String name = state.service(rollout.getServiceId()).map(Service::getName).orElse("slot");
        String node = failure.getNodeName().isEmpty() ? "" : " on node " + failure.getNodeName();
        String error = failure.getError().isEmpty() ? "" : ": " + failure.getError();
        return name + "." + failure.getSlot() + " failed" + node + error;
    }

    /** Describes the time left until the canary is promoted automatically. */
    private String describeCanary(Rollout rollout) {
        return "canary: promoted in " + GoDuration.formatRemaining(rollout.getCanaryUntilClockMillis() - nowMillis)
                + " if all its tasks stay healthy";
    }
}
