package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.planning.NewTask;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.Slot;
import dev.mure.manager.planning.SlotId;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.storage.RemovalFence;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Maintains as many slots as the service has replicas. Scaling up fills the lowest free slot numbers with the current
 * revision; scaling down removes slots so that the rest stay spread across nodes. This planner only counts slots; the
 * rollout and restart planners decide which task runs in them.
 */
final class ReplicatedPlanner implements Planner {

    private final IdSource ids;
    private final int mostAtOnce;

    ReplicatedPlanner(IdSource ids, int mostAtOnce) {
        this.ids = ids;
        this.mostAtOnce = mostAtOnce;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Draft plan = new Plan.Draft();
        for (Service service : changed.servicesIn(state)) {
            if (!service.getRemoved() && service.hasReplicated() && !service.hasJob()) {
                reconcile(state, service, plan);
            }
        }
        return plan.build();
    }

    private void reconcile(ClusterState state, Service service, Plan.Draft plan) {
        List<Slot> slots = Slot.existingOf(state, service.getId());
        int replicas = service.getReplicated().getReplicas();
        int next = Math.clamp(replicas, slots.size() - mostAtOnce, slots.size() + mostAtOnce);
        if (slots.size() < next) {
            scaleUp(state, service, slots, next, plan);
        } else if (slots.size() > next) {
            new ScaleDown(state).surplus(slots, next).forEach(plan::remove);
        }
        if (next != replicas) {
            plan.goOn(TimerKey.service(service.getId()));
        }
    }

    private void scaleUp(ClusterState state, Service service, List<Slot> slots, int replicas, Plan.Draft plan) {
        Set<Integer> taken = slots.stream().map(Slot::number).collect(Collectors.toSet());
        int missing = replicas - slots.size();
        boolean fenced = new RemovalFence(state).mayBlock(service);
        for (int number = 1; missing > 0; number++) {
            if (!taken.contains(number)) {
                plan.create(firstTask(state, service, new SlotId(service.getId(), number), fenced));
                missing--;
            }
        }
    }

    /**
     * A reused slot number may still have a task that is stopping or was lost with its node. The new task is then held
     * back until that task has terminated.
     */
    private Task firstTask(ClusterState state, Service service, SlotId id, boolean fenced) {
        Optional<Task> leaving = Slot.of(state, id)
                .tasks()
                .stream()
                .filter(TaskStates::occupies)
                .reduce((older, newer) -> newer);
        return leaving.isPresent()
                ? NewTask.heldBack(ids, id, service.getRevision(), leaving).build()
                : NewTask.first(ids, id, service, fenced).build();
    }
}
