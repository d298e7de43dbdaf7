package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.planning.TimerKey;
import dev.mure.manager.planning.rollout.StageScaling;
import dev.mure.manager.planning.start.NewTask;
import dev.mure.manager.planning.start.StartGate;
import dev.mure.manager.planning.stop.Members;
import dev.mure.manager.planning.stop.Stop;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.Service;
import dev.mure.v1.StopCause;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Maintains as many slots as the service has replicas. Scaling up fills the lowest free slot numbers with the current
 * revision; {@link ScaleDown} chooses the slots to remove. This planner only counts slots; the
 * rollout and restart planners decide which task runs in them. {@link StageScaling} has the exceptions during an update.
 */
final class ReplicatedPlanner implements Planner {

    private final IdSource ids;
    private final int batchSize;

    ReplicatedPlanner(IdSource ids, int batchSize) {
        this.ids = ids;
        this.batchSize = batchSize;
    }

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        Plan.Builder plan = new Plan.Builder();
        for (Service service : changed.affectedServicesIn(state)) {
            if (!service.getRemoved() && service.hasReplicated() && !service.hasJob()
                    && (changed.services().contains(service.getId()) || new Members(state, service).leaveInTurn())
                    && Slot.count(state, service.getId()) != service.getReplicated().getReplicas()) {
                reconcile(state, service, nowMillis, plan);
            }
        }
        return plan.build();
    }

    private void reconcile(ClusterState state, Service service, long nowMillis, Plan.Builder plan) {
        List<Slot> slots = Slot.existingOf(state, service.getId());
        int replicas = service.getReplicated().getReplicas();
        boolean continues;
        if (slots.size() < replicas) {
            continues = replicas - slots.size() > batchSize;
            scaleUp(state, service, slots, Math.min(replicas, slots.size() + batchSize), plan);
        } else {
            continues = scaleDown(new ScaleDown(state, service).surplus(slots), new StopGate(state, service, nowMillis),
                    plan);
        }
        if (continues) {
            plan.continueNextRound(TimerKey.service(service.getId()));
        }
    }

    /**
     * Returns true if the batch was too small. No slot overtakes a member that waits for its turn: if the service is
     * scaled up meanwhile, its numbers must have no gap.
     */
    private boolean scaleDown(List<Slot> surplus, StopGate gate, Plan.Builder plan) {
        for (Slot slot : surplus.subList(0, Math.min(batchSize, surplus.size()))) {
            if (!gate.stop(Stop.ofSlot(StopCause.STOP_CAUSE_SCALE_DOWN, slot), plan)) {
                return false;
            }
        }
        return surplus.size() > batchSize;
    }

    private void scaleUp(ClusterState state, Service service, List<Slot> slots, int replicas, Plan.Builder plan) {
        Set<Integer> usedNumbers = slots.stream().map(Slot::number).collect(Collectors.toSet());
        int missing = replicas - slots.size();
        StartGate gate = new StartGate(state);
        long revision = StageScaling.revisionOfNewSlots(state, service);
        for (int number = 1; missing > 0; number++) {
            if (!usedNumbers.contains(number)) {
                SlotId id = new SlotId(service.getId(), number);
                plan.create(NewTask.firstInSlot(state, ids, id, service, gate).setRevision(revision).build());
                missing--;
            }
        }
    }
}
