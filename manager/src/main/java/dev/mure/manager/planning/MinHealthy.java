package dev.mure.manager.planning;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Revision;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig;

/** How long a new task has to run until it is good, and may cost an old one its place. */
public final class MinHealthy {

    private static final long DEFAULT_MONITOR_MILLIS = 5_000;

    private MinHealthy() {}

    /**
     * What the policy says. Where it says nothing and no health check tells either, a task that runs beside an old one is watched for
     * the monitor time first: one that ends in its first moments must not cost the one that works.
     */
    public static long millis(ClusterState state, UpdateConfig policy, Task task) {
        long told = StateTime.millis(policy.getMinHealthy());
        return told == 0 && !isChecked(state, task) && runsBesideAnother(state, task) ? monitorMillis(policy) : told;
    }

    /** The most that {@link #millis} may be for a task of the policy: what deadlines have to allow for. */
    public static long mostMillis(UpdateConfig policy) {
        long told = StateTime.millis(policy.getMinHealthy());
        return told > 0 ? told : switch (policy.getOrder()) {
            case START_FIRST, AUTO -> monitorMillis(policy);
            case STOP_FIRST, ORDER_UNSPECIFIED, UNRECOGNIZED -> 0;
        };
    }

    public static long monitorMillis(UpdateConfig policy) {
        long millis = StateTime.millis(policy.getMonitor());
        return millis > 0 ? millis : DEFAULT_MONITOR_MILLIS;
    }

    private static boolean runsBesideAnother(ClusterState state, Task task) {
        return state.tasksOfSlot(task.getServiceId(), task.getSlot())
                .stream()
                .anyMatch(other -> !other.getId().equals(task.getId()) && EffectiveTaskState.serves(state, other)
                        && EffectiveTaskState.runs(state, other));
    }

    /** By a check of the service's own; whether the image has one is not known here. */
    private static boolean isChecked(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision())
                .map(Revision::getTask)
                .filter(spec -> spec.getContainer().getHealth().getTestCount() > 1)
                .isPresent();
    }
}
