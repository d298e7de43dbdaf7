package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.CurrentSpec;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.RolloutStates;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.StateTime;
import dev.mure.manager.planning.EffectiveTaskState;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/**
 * Records facts about a service's current revision: the image digest that its tag resolved to when it was first
 * prepared, and whether the revision is stable.
 *
 * <p>A revision becomes stable when no rollout is in progress or paused, and all slots have run it concurrently for the
 * update's monitor time or have completed successfully with it. This includes a service's first revision, which no
 * rollout introduced. The time at which all slots first ran the revision is recorded too, without the stable flag, so
 * that a rollback can target a revision that ran if none is stable.
 */
public final class RevisionPlanner implements Planner {

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Draft plan = new Plan.Draft();
        Map<String, List<Slot>> slots =
                changed.slotsIn(state).stream().collect(Collectors.groupingBy(slot -> slot.id().serviceId()));
        for (Service service : changed.concernedServicesIn(state)) {
            Optional<Revision> current = state.currentRevision(service);
            if (service.getRemoved() || current.isEmpty()) {
                continue;
            }
            List<Slot> news = slots.getOrDefault(service.getId(), List.of());
            Revision.Builder next = current.get().toBuilder();
            if (current.get().getImageDigest().isEmpty()) {
                digest(news, current.get()).ifPresent(next::setImageDigest);
            }
            if (current.get().getImageDetails().getVolumesCount() == 0) {
                volumes(news, current.get()).ifPresent(paths -> next.getImageDetailsBuilder().addAllVolumes(paths));
            }
            if (!current.get().getStable() && atRest(state, service)) {
                noteIfStable(state, service, news, next, nowMillis, plan);
            }
            Revision noted = next.build();
            if (!noted.equals(current.get())) {
                plan.put(noted);
            }
        }
        return plan.build();
    }

    private static Optional<String> digest(List<Slot> slots, Revision revision) {
        return slots.stream()
                .flatMap(slot -> slot.tasks().stream())
                .filter(task -> task.getRevision() == revision.getNumber())
                .map(task -> task.getStatus().getContainer().getImageDigest())
                .filter(digest -> !digest.isEmpty())
                .findFirst();
    }

    /**
     * Returns the image's volumes as a task reported them, for an image that could not be inspected before its first
     * task.
     */
    private static Optional<List<String>> volumes(List<Slot> slots, Revision revision) {
        return slots.stream()
                .flatMap(slot -> slot.tasks().stream())
                .filter(task -> task.getRevision() == revision.getNumber())
                .<List<String>>map(task -> task.getStatus().getContainer().getImageVolumesList())
                .filter(paths -> !paths.isEmpty())
                .findFirst();
    }

    private static boolean atRest(ClusterState state, Service service) {
        Optional<Rollout> rollout = state.rollout(service.getId());
        return rollout.filter(known -> known.getToRevision() != service.getRevision()
                || RolloutStates.underWay(known) || RolloutStates.paused(known)).isEmpty();
    }

    private static void noteIfStable(ClusterState state, Service service, List<Slot> news, Revision.Builder revision,
            long nowMillis, Plan.Draft plan) {
        CurrentSpec current = new CurrentSpec(state, service);
        // Fast path: usually one of the changed slots is not running yet, and there may be thousands of others.
        if (lastStart(state, current, news.stream().filter(Slot::exists).toList()).isEmpty()) {
            return;
        }
        List<Slot> slots = Slot.existingOf(state, service.getId());
        long wanted = service.hasReplicated() ? service.getReplicated().getReplicas() : slots.size();
        OptionalLong lastStart = lastStart(state, current, slots);
        if (slots.isEmpty() || slots.size() != wanted || lastStart.isEmpty()) {
            return;
        }
        long stableAt =
                lastStart.getAsLong() + UpdatePolicy.of(service, service.getUpdate(), slots.size()).monitorMillis();
        if (nowMillis < stableAt) {
            plan.wake(TimerKey.service(service.getId()), stableAt);
            boolean anyStable = state.revisionsOf(service.getId()).stream().anyMatch(Revision::getStable);
            if (!anyStable && !revision.hasStableAt()) {
                revision.setStableAt(StateTime.wallTime(state, nowMillis));
            }
        } else {
            revision.setStable(true).setStableAt(StateTime.wallTime(state, nowMillis));
        }
    }

    /**
     * Returns the time at which the last slot started running the current spec; empty if a slot neither runs that spec
     * nor has completed it.
     */
    private static OptionalLong lastStart(ClusterState state, CurrentSpec current, List<Slot> slots) {
        long last = 0;
        for (Slot slot : slots) {
            Optional<Task> runs = slot.tasks()
                    .stream()
                    .filter(task -> EffectiveTaskState.holds(state, task) && TaskStates.running(task))
                    .filter(current::clean)
                    .findFirst()
                    .or(() -> accomplished(state, current, slot));
            if (runs.isEmpty()) {
                return OptionalLong.empty();
            }
            last = Math.max(last, runs.get().getStatus().getRunningClockMillis());
        }
        return OptionalLong.of(last);
    }

    private static Optional<Task> accomplished(ClusterState state, CurrentSpec current, Slot slot) {
        return slot.wanted().isEmpty()
                ? slot.last().filter(task -> EffectiveTaskState.accomplished(state, task) && current.clean(task))
                : Optional.empty();
    }
}
