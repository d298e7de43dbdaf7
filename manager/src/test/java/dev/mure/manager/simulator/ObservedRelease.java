package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Revision;
import dev.mure.v1.RunTimer;
import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.Service;
import dev.mure.v1.Task;

/** Tells the oracles which tasks run the release, or belong to the job's run, that the user has asked for. */
record ObservedRelease(ClusterState state, Service service) {
    /** A change of the placement alone keeps the tasks whose nodes meet it. */
    boolean isUpToDate(Task task) {
        if (isInCurrentRun(task)) {
            return true;
        }
        Revision wanted = state.currentRevision(service).orElse(null);
        Revision own = state.revision(service.getId(), task.getRevision()).orElse(null);
        if (service.hasScheduleStatus() || wanted == null || own == null) {
            return false;
        }
        return areIdentical(own, wanted) || (areIdentical(withoutNodeSelection(own), withoutNodeSelection(wanted))
                && state.node(task.getNodeId())
                        .filter(node -> CapacityInvariant.meetsConstraints(wanted.getTask(), node)).isPresent());
    }

    /** True if the settings are equal, and the tag was not pushed again in between. */
    static boolean areIdentical(Revision first, Revision second) {
        boolean pushedAgain = (first.getNumber() > second.getNumber() ? first : second).getTagMoved()
                && !first.getImageDigest().equals(second.getImageDigest());
        return !pushedAgain && first.getTask().equals(second.getTask());
    }

    private static Revision withoutNodeSelection(Revision revision) {
        Revision.Builder changed = revision.toBuilder();
        changed.getTaskBuilder().getPlacementBuilder().clearConstraints().clearPlatforms().clearVolumesElsewhere();
        return changed.build();
    }

    boolean isInCurrentRun(Task task) {
        return run(state, service.getId(), task.getRevision()) == run(state, service.getId(), service.getRevision())
                && (!service.hasScheduleStatus()
                        || task.getScheduledRun() == lastRun(service.getScheduleStatus()).getNumber());
    }

    /** Returns the first revision of the run to which a job's revision belongs. */
    static long run(ClusterState state, String serviceId, long revision) {
        long continued = state.revision(serviceId, revision).orElse(Revision.getDefaultInstance()).getContinuesRun();
        return continued > 0 ? continued : revision;
    }

    boolean hasTimedOut() {
        RunTimer timer = service.getRunTimer();
        return !timer.getError().isEmpty() && timer.getRun() == run(state, service.getId(), service.getRevision())
                && timer.getScheduledRun() == lastRun(service.getScheduleStatus()).getNumber();
    }

    /** True for a scheduled job between two runs. */
    boolean isIdle() {
        return service.hasScheduleStatus() && !isRunning(service.getScheduleStatus());
    }

    /** True if a scheduled job's earlier run may still be running on a node that is down. */
    boolean awaitsEarlierRun() {
        return service.hasScheduleStatus() && state.tasksOfService(service.getId()).stream()
                .anyMatch(task -> !isInCurrentRun(task) && ObservedTasks.isLost(state, task)
                        && state.node(task.getNodeId()).isPresent());
    }

    static boolean isRunning(ScheduleStatus status) {
        return status.getRunsCount() > 0 && lastRun(status).getState() == ScheduledRun.State.RUNNING;
    }

    private static ScheduledRun lastRun(ScheduleStatus status) {
        return status.getRunsCount() > 0 ? status.getRunsList().getLast() : ScheduledRun.getDefaultInstance();
    }
}
