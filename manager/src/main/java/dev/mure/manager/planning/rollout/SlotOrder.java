package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.state.spec.PersistentData;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateConfig.Order;
import java.util.Optional;

/** Chooses a slot's update order: stop-first, or start-first with the new task running alongside the old one. */
final class SlotOrder {

    private final ClusterState state;
    private final Service service;
    private final Order configured;

    SlotOrder(ClusterState state, Service service, Order configured) {
        this.state = state;
        this.service = service;
        this.configured = configured;
    }

    /**
     * Records the order for a slot that gets a lane. AUTO chooses start-first if there is capacity for both tasks and
     * they would share no data.
     */
    void decide(SlotTransition transition, SlotProgress.Builder slot) {
        slot.clearOrderReason();
        switch (configured) {
            case START_FIRST -> slot.setOrder(Order.START_FIRST);
            case STOP_FIRST, ORDER_UNSPECIFIED, UNRECOGNIZED -> slot.setOrder(Order.STOP_FIRST);
            case AUTO -> {
                Optional<String> reason = stopFirstReason(transition);
                slot.setOrder(reason.isEmpty() ? Order.START_FIRST : Order.STOP_FIRST);
                reason.ifPresent(slot::setOrderReason);
            }
        }
    }

    /** Returns the reason why a new task that was to start first is unschedulable, if the order allows stop-first. */
    Optional<String> fallbackReason(Task successor) {
        return configured != Order.START_FIRST && successor.getNodeId().isEmpty()
                ? Optional.of(successor.getStatus().getError()).filter(error -> !error.isEmpty())
                : Optional.empty();
    }

    private Optional<String> stopFirstReason(SlotTransition transition) {
        Optional<Revision> revision = state.currentRevision(service);
        if (revision.filter(next -> PersistentData.isUsedBy(next.getTask())).isPresent()) {
            boolean hasVolume = LocalVolumes.hasNamedVolume(revision.get().getTask());
            return Optional.of("two tasks would write to its " + (hasVolume ? "volume" : "directory"));
        }
        return revision.isEmpty() || transition.serving().isEmpty()
                ? Optional.empty()
                : ClusterCapacity.startFirstBlocker(state, service, revision.get(), transition.serving().getFirst());
    }
}
