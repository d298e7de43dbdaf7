package dev.mure.cli.command.rollout;

import dev.mure.cli.command.policy.PolicyText;
import dev.mure.cli.format.FailureReport;
import dev.mure.cli.format.HumanDuration;
import dev.mure.cli.format.Table;
import dev.mure.cli.format.VerdictText;
import dev.mure.client.outcome.CurrentRollout;
import dev.mure.docker.DockerText;
import dev.mure.docker.text.ShareText;
import dev.mure.features.ProtoTime;
import dev.mure.node.template.GoDuration;
import dev.mure.spec.ReleaseText;
import dev.mure.v1.FailureKind;
import dev.mure.v1.RevisionView;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.RolloutView;
import dev.mure.v1.RolloutWait;
import dev.mure.v1.Share;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskView;
import dev.mure.v1.UpdateConfig;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Formats a rollout as human-readable text. */
final class PrettyRollout {
    private static final int HEADING_WIDTH = 14;

    private final RolloutView view;
    private final Rollout rollout;
    private final long clockMillis;
    private final List<RevisionView> revisions;
    private final List<TaskView> tasks;
    private final StringBuilder text = new StringBuilder();

    /**
     * Creates the formatter.
     *
     * @param clockMillis the state clock of the response that contained the rollout
     * @param revisions the service's revisions, for their images
     * @param tasks the service's tasks, the newest of each slot first
     */
    PrettyRollout(RolloutView view, long clockMillis, List<RevisionView> revisions, List<TaskView> tasks) {
        this.view = view;
        this.rollout = view.getRollout();
        this.clockMillis = clockMillis;
        this.revisions = revisions;
        this.tasks = tasks;
    }

    String print(Instant now) {
        appendLine("Service", view.getServiceName());
        String cause = DockerText.of(rollout.getPauseCause());
        appendLine("State", DockerText.of(rollout.getState()) + (cause.isEmpty() ? "" : " (" + cause + ")"));
        appendLine("Message", rollout.getMessage());
        appendLine("Revision", rollout.getFromRevision() + " -> " + rollout.getToRevision());
        appendLine("Image", image(rollout.getFromRevision()) + " -> " + image(rollout.getToRevision()));
        appendLine("Started", HumanDuration.ago(DockerText.since(rollout.getStartedAt(), now)));
        if (rollout.hasCompletedAt()) {
            appendLine("Completed", HumanDuration.ago(DockerText.since(rollout.getCompletedAt(), now)));
        }
        appendLine("Progress",
                view.getDone() + " of " + view.getSlots() + " done, " + view.getInWork() + " in progress, "
                        + view.getFailed() + " failed");
        if (view.hasEstimate()) {
            appendLine("Estimate",
                    "about " + GoDuration.formatRemaining(ProtoTime.toDuration(view.getEstimate()).toMillis())
                            + " left");
        }
        String stages = formatStages();
        if (!stages.isEmpty()) {
            appendLine("Stages", stages);
        }
        if (rollout.hasVerdict()) {
            appendLine("Verdict", VerdictText.of(rollout.getVerdict()));
        }
        appendLine("Policy", PolicyText.oneLine(rollout.getPolicy()));
        appendSlotsInProgress();
        appendWaiting();
        if (FailureReport.isKnown(rollout.getFailure()) && !CurrentRollout.isVerdict(rollout.getFailure())) {
            appendFailure(rollout.getFailure());
        }
        return text.toString();
    }

    private void appendLine(String heading, String value) {
        text.append(heading).append(':').append(" ".repeat(HEADING_WIDTH - heading.length())).append(value)
                .append('\n');
    }

    private String image(long revision) {
        for (RevisionView candidate : revisions) {
            if (candidate.getRevision().getNumber() == revision) {
                return ReleaseText.withImage(
                        DockerText.withoutDigest(candidate.getRevision().getTask().getContainer().getImage()),
                        candidate.getRelease());
            }
        }
        return "(pruned)";
    }

    /** Formats the stages, for example {@code canary 1 (passed), 25% (next), 50%}. */
    private String formatStages() {
        UpdateConfig policy = rollout.getPolicy();
        List<Share> shares = new ArrayList<>();
        if (policy.hasCanary()) {
            shares.add(policy.getCanary());
        }
        shares.addAll(policy.getPauseAfterList());
        StringBuilder stages = new StringBuilder();
        boolean nextFound = false;
        for (int i = 0; i < shares.size(); i++) {
            boolean passed = rollout.getPromoted() || slotCount(shares.get(i)) <= rollout.getReleasedSlots();
            stages.append(stages.isEmpty() ? "" : ", ").append(i == 0 && policy.hasCanary() ? "canary " : "")
                    .append(ShareText.format(shares.get(i))).append(passed ? " (passed)" : nextFound ? "" : " (next)");
            nextFound |= !passed;
        }
        stages.append(formatShareStages());
        if (rollout.getShareSinceClockMillis() > 0 && rollout.getCanaryUntilClockMillis() > 0
                && rollout.getCanaryUntilClockMillis() <= clockMillis) {
            stages.append(", continues with its verdict");
        } else if (rollout.getCanaryUntilClockMillis() > 0) {
            stages.append(", continues automatically in ").append(timeUntil(rollout.getCanaryUntilClockMillis()));
        }
        if (rollout.getStepUntilSlots() > 0) {
            stages.append(stages.isEmpty() ? "" : ", ").append("pauses when ").append(rollout.getStepUntilSlots())
                    .append(" have started");
        }
        return stages.toString();
    }

    /** Formats the share stages, for example {@code share of requests 10% (passed), 50% (current)}. */
    private String formatShareStages() {
        List<String> stages = new ArrayList<>();
        for (Share share : rollout.getPolicy().getSharesList()) {
            stages.add(ShareText.format(share) + shareStatus(stages.size()));
        }
        return stages.isEmpty() ? "" : "share of requests " + String.join(", ", stages);
    }

    private String shareStatus(int index) {
        if (index < rollout.getPassedShares()) {
            return " (passed)";
        }
        if (rollout.getPromoted() || rollout.hasCompletedAt()) {
            return " (skipped)";
        }
        if (index > rollout.getPassedShares()) {
            return "";
        }
        return rollout.getShareSinceClockMillis() > 0 ? " (current)" : " (next)";
    }

    /** Converts a share to a number of this service's slots, rounded up. */
    private long slotCount(Share share) {
        return share.getKindCase() == Share.KindCase.PERCENT
                ? ((long) view.getSlots() * share.getPercent() + 99) / 100
                : share.getCount();
    }

    private void appendSlotsInProgress() {
        Table table = new Table();
        boolean any = false;
        for (SlotProgress slot : rollout.getSlotsList()) {
            if (slot.getStartedClockMillis() > 0 && slot.getSettledClockMillis() == 0) {
                table.row("  " + view.getServiceName() + "." + slot.getSlot(), describeTask(slot.getSlot()),
                        describeSlot(slot));
                any = true;
            }
        }
        if (any) {
            text.append("\nSlots in progress:\n").append(table.print());
        }
    }

    /** Describes the newest task of a slot, for example {@code starting on h2}. */
    private String describeTask(int slot) {
        for (TaskView candidate : tasks) {
            Task task = candidate.getTask();
            if (task.getSlot() == slot) {
                return DockerText.of(task.getStatus().getState())
                        + (candidate.getNodeName().isEmpty() ? "" : " on " + candidate.getNodeName());
            }
        }
        return "no task";
    }

    private String describeSlot(SlotProgress slot) {
        StringBuilder details = new StringBuilder(DockerText.of(slot.getOrder()));
        if (!slot.getOrderReason().isEmpty()) {
            details.append(" (").append(slot.getOrderReason()).append(')');
        }
        if (slot.getInfrastructureFailures() > 0) {
            details.append(", ").append(slot.getInfrastructureFailures()).append(" infrastructure failures");
        }
        if (slot.getRetryClockMillis() > 0) {
            details.append(", retry in ").append(timeUntil(slot.getRetryClockMillis()));
        }
        if (slot.getDeadlineClockMillis() > 0 && !waitsForOldTask(slot)) {
            details.append(", deadline in ").append(timeUntil(slot.getDeadlineClockMillis()));
        }
        return details.toString();
    }

    /** Such a slot's deadline keeps moving. */
    private boolean waitsForOldTask(SlotProgress slot) {
        return view.getWaitsList().stream().anyMatch(wait -> wait.getSlot() == slot.getSlot()
                && wait.getGate() == RolloutWait.Gate.OLD_TASK && wait.getUntilClockMillis() > 0);
    }

    private void appendWaiting() {
        if (view.getWaitingForCount() == 0) {
            return;
        }
        text.append("\nWaiting:\n");
        for (String reason : view.getWaitingForList()) {
            text.append("  ").append(reason.replace('\n', ' ')).append('\n');
        }
    }

    private void appendFailure(RolloutFailure failure) {
        text.append("\nFailure:\n");
        for (String line : FailureReport.of(view.getServiceName(), failure)) {
            text.append("  ").append(line).append('\n');
        }
        text.append("  task ").append(failure.getTaskId());
        if (failure.getExitCode() != 0) {
            text.append(", exit code ").append(failure.getExitCode());
        }
        if (failure.getKind() != FailureKind.FAILURE_KIND_NONE) {
            text.append(", kind ").append(DockerText.of(failure.getKind()));
        }
        text.append('\n');
    }

    private String timeUntil(long untilClockMillis) {
        return GoDuration.formatRemaining(untilClockMillis - clockMillis);
    }
}
