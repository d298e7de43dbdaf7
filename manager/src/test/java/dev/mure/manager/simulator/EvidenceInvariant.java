package dev.mure.manager.simulator;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Checks that no judged update leaves a revision stable that fails every request, where the old one did not. */
final class EvidenceInvariant {

    /** The revisions that fail every request, by the id of the service that is updated to them. */
    private final Map<String, Long> failing = new TreeMap<>();

    void onApplied(ClusterState before, ClusterState after, boolean byUser) {
        if (byUser) {
            failing.keySet().removeIf(id -> endsWatch(before, after, id));
            return;
        }
        for (Service service : after.services()) {
            Optional<Rollout> started = after.rollout(service.getId()).filter(rollout -> before.rollout(service.getId())
                    .filter(previous -> previous.getToRevision() == rollout.getToRevision()).isEmpty());
            if (started.isPresent() && ObservedRollouts.isUnfinishedUpdate(started.get())
                    && isJudged(service, started.get())
                    && after.currentRevision(service).filter(Revision::getStable).isEmpty()
                    && SimulatedShares.errorRate(service.getId(), service.getRevision()) == 1
                    && oldTasksWork(after, started.get())) {
                failing.put(service.getId(), service.getRevision());
            }
        }
    }

    private static boolean isJudged(Service service, Rollout rollout) {
        return !service.getRemoved() && service.getEndpoint().getDomainsCount() > 0
                && rollout.getToRevision() == service.getRevision() && !rollout.getPolicy().getNoJudge();
    }

    /** True if a user has updated again, rolled back, promoted, overruled the verdict, or turned judging off. */
    private static boolean endsWatch(ClusterState before, ClusterState after, String serviceId) {
        Service service = after.service(serviceId).orElse(Service.getDefaultInstance());
        Rollout previous = before.rollout(serviceId).orElse(Rollout.getDefaultInstance());
        Rollout rollout = after.rollout(serviceId).orElse(Rollout.getDefaultInstance());
        boolean changesSettings = before.service(serviceId)
                .filter(old -> !old.getUpdate().equals(service.getUpdate())
                        || !old.getEndpoint().equals(service.getEndpoint()))
                .isPresent();
        return !isJudged(service, rollout) || (previous.hasCompletedAt() && changesSettings)
                || rollout.getToRevision() != previous.getToRevision()
                || rollout.getPromoted()
                || (ObservedRollouts.isJudgedBad(previous) && !ObservedRollouts.isJudgedBad(rollout));
    }

    /** Old tasks that fail more than the revision which gives the baseline are taken for a shared outage. */
    private static boolean oldTasksWork(ClusterState state, Rollout update) {
        double baseline = SimulatedShares.errorRate(update.getServiceId(), update.getFromRevision());
        // A baseline without requests is 0.
        boolean isMeasured = baseline == 0 || state.tasksOfService(update.getServiceId()).stream()
                .anyMatch(task -> ObservedTasks.isAvailable(state, task));
        return baseline < 1 && isMeasured && state.tasksOfService(update.getServiceId()).stream()
                .filter(task -> task.getRevision() != update.getToRevision() && TaskStates.isLive(task))
                .allMatch(task -> SimulatedShares.errorRate(task.getServiceId(), task.getRevision()) <= baseline);
    }

    /** True while a failing revision may still get a late verdict, or the action for one. */
    boolean awaitsVerdict(ClusterState state) {
        return failing.keySet().stream().flatMap(id -> state.rollout(id).stream())
                .anyMatch(rollout -> rollout.hasWatch() && rollout.hasCompletedAt());
    }

    void check(ClusterState state) {
        failing.forEach((serviceId, number) -> {
            if (state.tasksOfService(serviceId).stream()
                    .anyMatch(task -> task.getRevision() == number && ObservedTasks.isServing(state, task))) {
                Revision revision = state.revision(serviceId, number).orElseThrow();
                // A node that catches up has failed, and the watch goes on when a user resumes.
                boolean waitsForUser = state.rollout(serviceId).filter(Rollout::hasWatch)
                        .filter(rollout -> rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_FAILURE).isPresent();
                Invariant.BAD_RELEASE_JUDGED.check(!revision.getStable() || revision.getRejected() || waitsForUser,
                        "a stable revision fails every request", serviceId, number,
                        state.rollout(serviceId).map(Rollout::getVerdict));
            }
        });
    }
}
