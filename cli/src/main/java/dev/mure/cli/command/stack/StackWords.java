package dev.mure.cli.command.stack;

import dev.mure.v1.StackServiceView;
import dev.mure.v1.StackView;

/** What becomes of a stack, in words. */
final class StackWords {
    private StackWords() {}

    /** Empty while there is nothing to tell. */
    static String state(StackView stack) {
        return switch (stack.getState()) {
            case ROLLOUT_STATE_UPDATING -> "updating";
            case ROLLOUT_STATE_PAUSED -> "paused";
            case ROLLOUT_STATE_ROLLBACK_STARTED -> "going back: " + stack.getMessage();
            case ROLLOUT_STATE_ROLLBACK_PAUSED -> "stopped on the way back: " + stack.getMessage();
            case ROLLOUT_STATE_ROLLBACK_COMPLETED -> "taken back: " + stack.getMessage();
            case ROLLOUT_STATE_COMPLETED, ROLLOUT_STATE_UNSPECIFIED, UNRECOGNIZED -> "";
        };
    }

    /** A line for a service while the stack is under way. */
    static String of(StackServiceView service) {
        String running = service.getRunningTasks() + "/" + service.getDesiredTasks();
        String more = service.getMessage().isEmpty() ? "" : "  " + service.getMessage().replace('\n', ' ');
        return switch (service.getProgress()) {
            case WAITING -> service.getMessage();
            case DONE, UNRECOGNIZED -> running;
            case UNDER_WAY, FAILED -> running + more;
        };
    }
}
