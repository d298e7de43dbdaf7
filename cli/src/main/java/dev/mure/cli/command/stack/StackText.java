package dev.mure.cli.command.stack;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.plan.StackChangeText;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.progress.Wait;
import dev.mure.docker.DockerText;
import dev.mure.v1.DeployedRelease;
import dev.mure.v1.StackChange;
import dev.mure.v1.StackServiceView;
import dev.mure.v1.StackView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Formats the state and the changes of a stack. */
final class StackText {
    private StackText() {}

    /** Returns the stack's rollout state; empty if there is nothing to report. */
    static String state(StackView stack) {
        String reason = ": " + stack.getMessage().replace('\n', ' ');
        return switch (stack.getState()) {
            case ROLLOUT_STATE_UPDATING -> "updating";
            case ROLLOUT_STATE_PAUSED -> "paused" + reason;
            case ROLLOUT_STATE_ROLLBACK_STARTED -> "rolling back" + reason;
            case ROLLOUT_STATE_ROLLBACK_PAUSED -> "could not be rolled back completely" + reason;
            case ROLLOUT_STATE_ROLLBACK_COMPLETED -> "rolled back" + reason;
            case ROLLOUT_STATE_COMPLETED, ROLLOUT_STATE_UNSPECIFIED, UNRECOGNIZED -> "";
        };
    }

    /** Returns the progress line of a service during a deployment or rollback, without its name. */
    static Wait progress(StackServiceView service, boolean withWait) {
        Optional<Wait> wait = Optional.of(waitOf(service)).filter(found -> withWait && !found.line().isEmpty());
        Wait status = switch (service.getProgress()) {
            case WAITING -> wait.orElse(Wait.of("next")).prefixed(service.getGoes() ? "to be removed, " : "");
            case UNDER_WAY -> service.getGoes() ? Wait.of("being removed") : wait.orElse(Wait.of("in progress"));
            case FAILED -> Wait.of("failed");
            case DONE, UNRECOGNIZED -> Wait.of("done");
        };
        int slots = service.getDesiredTasks();
        if (slots == 0) {
            return status;
        }
        // Old tasks that are still running are no progress.
        return status.prefixed(service.hasUpdatedSlots()
                ? Math.min(service.getUpdatedSlots(), slots) + " of " + slots + " updated  "
                : Math.min(service.getGoodTasks(), slots) + "/" + slots + "  ");
    }

    static Wait waitOf(StackServiceView service) {
        return service.hasWait() ? Wait.of(service.getWait(), service.getMessage()) : Wait.of(service.getMessage());
    }

    /** Returns, for example, {@code shop_web runs app:3 at https://shop.test}. */
    static String deployed(StackServiceView service) {
        DeployedRelease release = service.getDeployed();
        return service.getName() + (release.getJob() || service.getDesiredTasks() == 0 ? " uses " : " runs ")
                + DockerText.withoutDigest(release.getImage())
                + (release.getUrlsCount() == 0 ? "" : " at " + String.join(", ", release.getUrlsList()));
    }

    /** Reports an empty stack with Docker's message. As in Docker, this is not a failure. */
    static ExitCode reportEmpty(String stack, Invocation invocation) {
        invocation.err().append("Nothing found in stack: ").append(stack).append('\n');
        return ExitCode.OK;
    }

    /** Describes a change in progress, with Docker's wording. */
    static String describeAction(StackChange change) {
        return switch (change.getEffect()) {
            case CREATED -> "Creating ";
            case CHANGED -> "Updating ";
            case REMOVED -> "Removing ";
            case LEFT, UNCHANGED, UNRECOGNIZED -> "Keeping ";
        } + change.getKind() + " " + change.getName();
    }

    /**
     * Returns the remark that follows the name of a service that the active part of the compose files does not define.
     */
    static String remark(StackChange change, String orphanRemark) {
        if (!change.getReason().isEmpty()) {
            return " (" + change.getReason() + ")";
        }
        return change.getEffect() == StackChange.Effect.LEFT ? orphanRemark : "";
    }

    /** Describes a planned change, followed by the differences that cause it. */
    static List<String> describePlan(StackChange change) {
        String effect = switch (change.getEffect()) {
            case CREATED -> "new";
            case CHANGED -> "changed";
            case REMOVED -> "gone";
            case LEFT -> change.getReason().isEmpty() ? "gone" : "kept";
            case UNCHANGED, UNRECOGNIZED -> "unchanged";
        };
        List<String> lines = new ArrayList<>();
        lines.add("%-9s  %-7s  %s%s".formatted(effect, change.getKind(), change.getName(),
                remark(change, " (stays without --prune)")));
        StackChangeText.details(change).forEach(line -> lines.add("             " + line));
        return lines;
    }
}
