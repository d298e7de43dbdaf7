package dev.mure.manager.planning.stop;

import dev.mure.manager.planning.service.Shares;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.task.SlotId;
import dev.mure.manager.planning.traffic.TaskStop;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.spec.SpecTemplates;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The slots of a service as members of a cluster, which have an identity and leave from the top. A slot's own data
 * makes it a member. A slot in a host name or a variable may be a mere label, so it counts only with max-unavailable.
 */
public record Members(ClusterState state, Service service) {

    /** True if the service's slots are members. */
    public boolean exist() {
        ContainerSpec container =
                state.currentRevision(service).orElseGet(Revision::getDefaultInstance).getTask().getContainer();
        Stream<String> values = service.hasMaxUnavailable()
                ? SpecTemplates.values(container)
                : container.getMountsList().stream().flatMap(SpecTemplates::values);
        return service.hasReplicated() && !service.hasJob() && values.anyMatch(ExpandedSpec::usesSlot);
    }

    /** True if only max-unavailable members leave at a time. Scaling to 0 leaves no quorum to protect. */
    public boolean leaveInTurn() {
        return service.hasMaxUnavailable() && service.getReplicated().getReplicas() > 0 && exist();
    }

    /** Returns how many members may leave at a time, if they {@linkplain #leaveInTurn leave in turn}. */
    public int maxLeaving() {
        return Math.max(1, Shares.of(service.getMaxUnavailable(), service.getReplicated().getReplicas()));
    }

    /** Returns the removed slots that still run; none unless members leave in turn. */
    public List<Slot> leaving() {
        return leaveInTurn()
                ? state.slotIndex(service.getId()).unsteady().stream()
                        .map(number -> Slot.of(state, new SlotId(service.getId(), number)))
                        .filter(slot -> !slot.exists() && isUp(slot)).toList()
                : List.of();
    }

    /** Returns the stop of a leaving member that may last the longest. */
    public Optional<TaskStop> lastStop() {
        return leaving().stream().flatMap(slot -> slot.tasks().stream())
                .flatMap(task -> TaskStop.of(state, task).stream())
                .max(Comparator.comparingLong(TaskStop::killAtMillis));
    }

    /** True if no further member may leave now, after the given number that the state does not show yet. */
    boolean areOutOfTurns(int alsoLeaving) {
        return leaveInTurn() && leaving().size() + alsoLeaving >= maxLeaving();
    }

    /** True if the member still runs, even if it has been asked to stop. */
    boolean isUp(Slot slot) {
        return slot.tasks().stream()
                .anyMatch(task -> TaskStates.isAvailable(task) && !EffectiveTaskState.isLost(state, task));
    }
}
