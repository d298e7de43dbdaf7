package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.storage.LocalVolumes;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig.Order;
import java.util.Optional;

/** Whether a slot's old task is stopped before the new one starts, or the new one starts beside it. */
final class SlotOrder {

    private final ClusterState state;
    private final Service service;
    private final Order wanted;

    SlotOrder(ClusterState state, Service service, Order wanted) {
        this.state = state;
        this.service = service;
        this.wanted = wanted;
    }

    /** Notes the order for a slot that takes a lane. With AUTO it is start-first where there is room for both tasks and no data to share. */
    void decide(SlotTransition move, SlotProgress.Builder slot) {
        slot.clearOrderReason();
        switch (wanted) {
            case START_FIRST -> slot.setOrder(Order.START_FIRST);
            case STOP_FIRST, ORDER_UNSPECIFIED, UNRECOGNIZED -> slot.setOrder(Order.STOP_FIRST);
            case AUTO -> {
                Optional<String> missing = missingBeside(move);
                slot.setOrder(missing.isEmpty() ? Order.START_FIRST : Order.STOP_FIRST);
                missing.ifPresent(slot::setOrderReason);
            }
        }
    }

    /** Whether a new task that was to run beside the old one found no place, and AUTO allows the other order. */
    boolean mustStopFirst(Task successor) {
        return wanted == Order.AUTO && successor.getNodeId().isEmpty() && !successor.getStatus().getError().isEmpty();
    }

    private Optional<String> missingBeside(SlotTransition move) {
        Optional<Revision> revision = state.currentRevision(service);
        if (revision.filter(next -> LocalVolumes.hasLastingData(next.getTask())).isPresent()) {
            boolean volume = LocalVolumes.hasNamed(revision.get().getTask());
            return Optional.of("two tasks would write to its " + (volume ? "volume" : "directory"));
        }
        return revision.isEmpty() || move.serving().isEmpty()
                ? Optional.empty()
                : ClusterCapacity.missingBeside(state, service, revision.get(), move.serving().getFirst());
    }
}
