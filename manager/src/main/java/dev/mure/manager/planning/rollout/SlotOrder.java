package dev.mure.manager.planning.rollout;

import dev.mure.manager.planning.scheduler.ClusterCapacity;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.planning.storage.location.MountClasses;
import dev.mure.manager.state.spec.PersistentData;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mount;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig.Order;
import java.util.Optional;
import java.util.stream.Stream;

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
     * they would share no data. An exclusive mount rules start-first out.
     */
    void decide(SlotTransition transition, SlotProgress.Builder slot) {
        slot.clearOrderReason();
        switch (configured) {
            case STOP_FIRST, ORDER_UNSPECIFIED, UNRECOGNIZED -> slot.setOrder(Order.STOP_FIRST);
            case START_FIRST, AUTO -> {
                Optional<String> reason = exclusiveReason(state, service, transition)
                        .or(() -> configured == Order.AUTO ? stopFirstReason(transition) : Optional.empty());
                slot.setOrder(reason.isEmpty() ? Order.START_FIRST : Order.STOP_FIRST);
                reason.ifPresent(slot::setOrderReason);
            }
        }
    }

    /**
     * Names an exclusive mount of the slot's new or old task. Only one of their images may declare its volume. An unknown
     * image leaves the order open, because the start gate holds the new task back until it is prepared, and so known.
     */
    static Optional<String> exclusiveReason(ClusterState state, Service service, SlotTransition transition) {
        return Stream
                .concat(MountClasses.surelyExclusiveTargets(MountClasses.of(state, service)).stream(),
                        transition.serving().stream()
                                .flatMap(old -> MountClasses.exclusive(state, old).stream()).map(Mount::getTarget))
                .findFirst().map(target -> "only one task may write " + target);
    }

    /**
     * Returns the reason why a new task that was to start first cannot: a mount has become exclusive, or the task is
     * unschedulable and the order allows stop-first.
     */
    Optional<String> fallbackReason(SlotTransition transition) {
        Task successor = transition.successor().orElseThrow();
        Optional<String> exclusive = exclusiveReason(state, service, transition);
        if (exclusive.isPresent() && (successor.getDesired().getState() == TaskState.TASK_STATE_READY
                || successor.getNodeId().isEmpty())) {
            return exclusive;
        }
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
