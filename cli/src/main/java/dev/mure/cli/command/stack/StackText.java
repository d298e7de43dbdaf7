package dev.mure.cli.command.stack;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.DockerText;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.StackChange;
import dev.mure.v1.StackServiceView;
import dev.mure.v1.StackView;
import java.util.ArrayList;
import java.util.List;

/** What becomes of a stack, in words. */
final class StackText {
    private StackText() {}

    /** Empty while there is nothing to tell. */
    static String state(StackView stack) {
        String why = ": " + stack.getMessage().replace('\n', ' ');
        return switch (stack.getState()) {
            case ROLLOUT_STATE_UPDATING -> "updating";
            case ROLLOUT_STATE_PAUSED -> "paused" + why;
            case ROLLOUT_STATE_ROLLBACK_STARTED -> "going back" + why;
            case ROLLOUT_STATE_ROLLBACK_PAUSED -> "could not go back whole" + why;
            case ROLLOUT_STATE_ROLLBACK_COMPLETED -> "taken back" + why;
            case ROLLOUT_STATE_COMPLETED, ROLLOUT_STATE_UNSPECIFIED, UNRECOGNIZED -> "";
        };
    }

    /** A line for a service while the stack is under way. */
    static String of(StackServiceView service) {
        String message = service.getMessage().replace('\n', ' ');
        String tasks =
                service.getDesiredTasks() == 0 ? "" : service.getGoodTasks() + "/" + service.getDesiredTasks() + "  ";
        return tasks + switch (service.getProgress()) {
            case WAITING -> (service.getGoes() ? "to be removed, " : "") + (message.isEmpty() ? "next" : message);
            case UNDER_WAY -> service.getGoes() ? "being removed" : message.isEmpty() ? "under way" : message;
            case FAILED -> "failed";
            case DONE, UNRECOGNIZED -> "done";
        };
    }

    /** Says so in Docker's words, and as there it is no failure to look. */
    static ExitCode nothingIn(String stack, Invocation invocation) {
        invocation.err().append("Nothing found in stack: ").append(stack).append('\n');
        return ExitCode.OK;
    }

    /** What is being done, as Docker says it. */
    static String doing(StackChange change) {
        return switch (change.getEffect()) {
            case CREATED -> "Creating ";
            case CHANGED -> "Updating ";
            case REMOVED -> "Removing ";
            case LEFT, UNCHANGED, UNRECOGNIZED -> "Keeping ";
        } + change.getKind() + " " + change.getName();
    }

    /** Follows the name of a service that the active part of the files does not name. */
    static String remark(StackChange change, String ifInNoFile) {
        if (!change.getReason().isEmpty()) {
            return " (" + change.getReason() + ")";
        }
        return change.getEffect() == StackChange.Effect.LEFT ? ifInNoFile : "";
    }

    /** What would be done, and below it why. */
    static List<String> planned(StackChange change) {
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
        change.getDifferencesList().forEach(difference -> lines.add("             " + difference));
        if (change.hasShutdownDelay()) {
            lines.add("             shutdown delay: old tasks keep serving for "
                    + GoDuration.print(DockerText.of(change.getShutdownDelay())) + " while another is ready");
        }
        return lines;
    }
}
