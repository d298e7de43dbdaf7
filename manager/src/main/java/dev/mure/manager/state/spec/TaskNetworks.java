package dev.mure.manager.state.spec;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.SlotIndex;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.AddressRange;
import dev.mure.spec.BuiltInNetworks;
import dev.mure.v1.MachineRange;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Determines the networks that tasks are attached to by their spec. */
public final class TaskNetworks {

    private TaskNetworks() {}

    /** Returns the sorted ids of a spec's networks, excluding the engine's built-in networks, which have no id. */
    public static List<String> of(TaskSpec spec) {
        if (spec.getNetworksCount() == 0) {
            return List.of();
        }
        // A loop, because each step of a rollout calls this for every service.
        List<String> ids = new ArrayList<>(spec.getNetworksCount());
        for (NetworkAttachment attachment : spec.getNetworksList()) {
            if (!BuiltInNetworks.contains(attachment.getTarget())) {
                ids.add(attachment.getTarget());
            }
        }
        Collections.sort(ids);
        return Collections.unmodifiableList(ids);
    }

    /** Returns the networks of the revision that the task runs. */
    public static List<String> of(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision())
                .map(revision -> of(revision.getTask()))
                .orElse(List.of());
    }

    /** Returns a service's networks: those of its spec, and those of tasks that an update has not replaced yet. */
    public static SortedSet<String> of(ClusterState state, Service service) {
        SortedSet<String> networks = new TreeSet<>();
        // Fast path: most services have no networks.
        if (state.revisionsOf(service.getId()).stream()
                .allMatch(revision -> revision.getTask().getNetworksCount() == 0)) {
            return networks;
        }
        Stream<Long> current = service.getRemoved() ? Stream.empty() : Stream.of(service.getRevision());
        SlotIndex slots = state.slotIndex(service.getId());
        Stream<Long> unsteady = state.tasksOfSlots(service.getId(), slots.unsteady()).stream()
                .filter(task -> !TaskStates.isTerminal(task) || (TaskStates.isDesired(task) && !service.getRemoved()))
                .map(Task::getRevision);
        Stream.concat(current, Stream.concat(slots.steadyRevisions().stream(), unsteady))
                .distinct()
                .flatMap(number -> state.revision(service.getId(), number).stream())
                .map(Revision::getTask)
                .forEach(spec -> networks.addAll(of(spec)));
        return networks;
    }

    /** Returns the first network of a spec that was removed. No task of that spec can start any more. */
    public static Optional<String> firstMissing(ClusterState state, TaskSpec spec) {
        return of(spec).stream().filter(id -> find(state, id).filter(network -> !network.getSuperseded()).isEmpty())
                .findFirst();
    }

    /** Returns the names of the networks whose subnets overlap an address range of a host. */
    public static List<String> overlapping(ClusterState state, MachineRange hostRange) {
        Optional<AddressRange> range = AddressRange.parse(hostRange.getSubnet());
        return state.objects(NamedObject.KindCase.NETWORK)
                .stream()
                .filter(network -> AddressRange.parse(network.getNetwork().getSubnet())
                        .filter(subnet -> range.filter(subnet::overlaps).isPresent())
                        .isPresent())
                .map(NamedObject::getName)
                .sorted()
                .toList();
    }

    /** Returns the network with the given id. */
    public static Optional<NamedObject> find(ClusterState state, String id) {
        return state.object(id).filter(NamedObject::hasNetwork);
    }
}
