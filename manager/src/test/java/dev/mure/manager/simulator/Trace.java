package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.Rollout;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.Collection;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Optional line-by-line log of a simulation, and the concise form in which it and failures show objects. */
public final class Trace {

    private final boolean enabled;
    private final Timeline timeline;

    public Trace(boolean enabled, Timeline timeline) {
        this.enabled = enabled;
        this.timeline = timeline;
    }

    public void log(Supplier<String> line) {
        if (enabled) {
            System.out.printf("%9d %s%n", timeline.now(), line.get());
        }
    }

    /** Formats a subject of a failed check. */
    static String describe(@Nullable Object subject) {
        return switch (subject) {
            case Task task -> task(task);
            case Rollout rollout -> rollout(rollout);
            case Collection<?> all -> all.stream().map(Trace::describe).toList().toString();
            case null, default -> String.valueOf(subject).replaceAll("\\s+", " ");
        };
    }

    public static String state(TaskState state) {
        return state.name().replace("TASK_STATE_", "");
    }

    public static String task(Task task) {
        return task.getServiceId() + "." + task.getSlot() + " " + task.getId() + " r" + task.getRevision() + " on "
                + task.getNodeId() + " " + state(task.getDesired().getState()) + "/"
                + state(task.getStatus().getState());
    }

    public static String mutation(ClusterState after, Mutation mutation) {
        return switch (mutation.getKindCase()) {
            case CREATE_TASK -> "create " + task(mutation.getCreateTask());
            case SET_DESIRED_STATE -> "desire " + state(mutation.getSetDesiredState().getState())
                    + (mutation.getSetDesiredState().getStartAfterStopOf().isEmpty()
                            ? ""
                            : " after " + mutation.getSetDesiredState().getStartAfterStopOf())
                    + " of " + after.task(mutation.getSetDesiredState().getTaskId()).map(Trace::task).orElse("?");
            case OBSERVE_TASK ->
                    "observe " + after.task(mutation.getObserveTask().getTaskId()).map(Trace::task).orElse("?");
            case PUT_ROLLOUT -> "rollout " + rollout(mutation.getPutRollout());
            case PUT_SERVICE ->
                    "service " + mutation.getPutService().getId() + " r" + mutation.getPutService().getRevision()
                            + " x" + mutation.getPutService().getReplicated().getReplicas()
                            + (mutation.getPutService().getRemoved() ? " removed" : "")
                            + (mutation.getPutService().hasMaxUnavailable()
                                    ? " budget " + describe(mutation.getPutService().getMaxUnavailable())
                                    : "")
                            + " "
                            + mutation.getPutService().getUpdate().toString().replaceAll("\\s+", " ");
            case PUT_REVISION -> "revision " + mutation.getPutRevision().getNumber() + " "
                    + mutation.getPutRevision().getTask().toString().replaceAll("\\s+", " ");
            default -> mutation.toString().replaceAll("\\s+", " ");
        };
    }

    private static String rollout(Rollout rollout) {
        return "%s r%d->r%d %s \"%s\" total %d watch %d [%s]".formatted(rollout.getServiceId(),
                rollout.getFromRevision(),
                rollout.getToRevision(), rollout.getState().name().replace("ROLLOUT_STATE_", ""), rollout.getMessage(),
                rollout.getSlotsTotal(), rollout.getWatchUntilClockMillis(),
                rollout.getSlotsList().stream().map(Trace::progress).collect(Collectors.joining(", ")));
    }

    private static String progress(SlotProgress slot) {
        return slot.getSlot() + ": started " + slot.getStartedClockMillis()
                + (slot.getSettledClockMillis() == 0 ? "" : " settled " + slot.getSettledClockMillis())
                + (slot.getFailedTaskId().isEmpty() ? "" : " failed " + slot.getFailedTaskId())
                + (slot.getRetryClockMillis() == 0 ? "" : " retry " + slot.getRetryClockMillis());
    }
}
