package dev.mure.manager.planning.scheduler;

import dev.mure.manager.planning.AgentCompatibility;
import dev.mure.manager.planning.PlacementFailure;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.CountedResource;
import dev.mure.manager.state.store.ResourceDemand;
import dev.mure.manager.state.store.HostPort;
import dev.mure.manager.state.store.NodeLoad;
import dev.mure.manager.state.store.SharedSlot;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.DiscreteResource;
import dev.mure.v1.GenericResource;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tracks one node's free capacity while tasks are placed one after another. If the tasks of a slot run sequentially on
 * the node, the slot counts only with its peak demand.
 */
public final class NodeCapacity {

    private final ClusterState state;
    private final Node node;
    private final NodeLoad load;
    /** The address allocators by network id, created lazily. */
    private final Map<String, TaskAddressAllocator> addresses = new HashMap<>();
    private final Map<HostPort, Integer> uncountedHolders = new HashMap<>();
    private final Set<HostPort> justTaken = new HashSet<>();
    /** Corrections to the free amounts that the node's load implies; negative where tasks were just placed. */
    private final Map<CountedResource, Long> uncounted = new HashMap<>();
    private final Set<String> namesJustTaken = new HashSet<>();
    private long nanoCpus;
    private long memoryBytes;

    private NodeCapacity(ClusterState state, Node node) {
        this.state = state;
        this.node = node;
        this.load = state.loadOn(node.getId());
        nanoCpus = node.getDescription().getNanoCpus() - load.nanoCpus();
        memoryBytes = node.getDescription().getMemoryBytes() - load.memoryBytes();
    }

    public static NodeCapacity of(ClusterState state, Node node) {
        return of(state, node, slot -> SlotOverlap.sideBySide(state, slot.serviceId(), slot.slot()));
    }

    static NodeCapacity of(ClusterState state, Node node, Predicate<SharedSlot> sideBySide) {
        NodeCapacity room = new NodeCapacity(state, node);
        for (SharedSlot slot : room.load.sharedSlots()) {
            if (!sideBySide.test(slot)) {
                room.countOnce(slot);
            }
        }
        return room;
    }

    private void countOnce(SharedSlot slot) {
        List<Task> here = state.tasksOfSlot(slot.serviceId(), slot.slot())
                .stream()
                .filter(task -> TaskStates.occupies(task) && task.getNodeId().equals(node.getId()))
                .toList();
        here.forEach(task -> leaveOut(state.demandOf(task)));
        ResourceDemand atOnce = SlotOverlap.atOnce(state, here);
        nanoCpus -= atOnce.nanoCpus();
        memoryBytes -= atOnce.memoryBytes();
        atOnce.ports().forEach(port -> uncountedHolders.merge(port, -1, Integer::sum));
        count(atOnce, -1);
    }

    public Node node() {
        return node;
    }

    /**
     * Returns the first reason why this node cannot accept the task.
     *
     * @param takenOver the resources that the task inherits from tasks of its slot that terminate before it starts
     */
    public Optional<PlacementFailure> obstacle(TaskRequirements needs, ResourceDemand takenOver) {
        if (!takesTasks()) {
            return Optional.of(PlacementFailure.NOT_AVAILABLE);
        }
        if (!hasResources(needs, takenOver)) {
            return Optional.of(PlacementFailure.RESOURCES);
        }
        Optional<PlacementFailure> lasting = lastingObstacle(needs);
        if (lasting.isPresent()) {
            return lasting;
        }
        if (!hasPorts(needs, takenOver)) {
            return Optional.of(PlacementFailure.HOST_PORT);
        }
        if (!hasAll(needs.demand(), takenOver, true)) {
            return Optional.of(PlacementFailure.MAX_REPLICAS);
        }
        return hasAddresses(needs) ? Optional.empty() : Optional.of(PlacementFailure.ADDRESS);
    }

    /**
     * True if the node could accept such tasks if it were empty. Covers the checks of {@link #findFailure} that placing
     * tasks does not affect.
     */
    public boolean suits(TaskRequirements needs) {
        return takesTasks() && lastingObstacle(needs).isEmpty();
    }

    /** Returns the reason why the node would reject such tasks even if it were active and empty. */
    public Optional<PlacementFailure> lastingObstacle(TaskRequirements needs) {
        if (!needs.constraints().metBy(node)) {
            return Optional.of(PlacementFailure.CONSTRAINTS);
        }
        if (!needs.platforms().metBy(node)) {
            return Optional.of(PlacementFailure.PLATFORM);
        }
        return AgentCompatibility.obstacle(node.getDescription(), needs.newFields())
                .or(() -> needs.reached() && node.getDescription().getTrafficAddress().isEmpty()
                        ? Optional.of(PlacementFailure.OLDER_AGENT)
                        : Optional.empty())
                .or(() -> hindrances(needs).map(RequiredNetwork.Hindrance::obstacle).findFirst());
    }

    private Stream<RequiredNetwork.Hindrance> hindrances(TaskRequirements needs) {
        return needs.networks().stream().flatMap(network -> network.on(node).stream());
    }

    /** Describes the problems that the task's networks have on this node. */
    public List<String> networkTroubles(TaskRequirements needs) {
        List<String> lasting = hindrances(needs).map(RequiredNetwork.Hindrance::words).distinct().toList();
        return lasting.isEmpty()
                ? needs.networks()
                        .stream()
                        .filter(network -> !addressesIn(network).anyFree(false))
                        .map(network -> "network " + network.name() + " has no address left")
                        .toList()
                : lasting;
    }

    /** True if the task fits. Covers the checks of {@link #findFailure} that {@link #isSuitable} omits. */
    public boolean hasRoom(TaskRequirements needs, ResourceDemand takenOver) {
        return hasResources(needs, takenOver) && hasPorts(needs, takenOver) && hasAll(needs.demand(), takenOver, true)
                && hasAddresses(needs);
    }

    private boolean hasAddresses(TaskRequirements needs) {
        for (RequiredNetwork network : needs.networks()) {
            if (!addressesIn(network).anyFree(needs.homeNodeId().equals(node.getId()))) {
                return false;
            }
        }
        return true;
    }

    private TaskAddressAllocator addressesIn(RequiredNetwork network) {
        return addresses.computeIfAbsent(network.id(), _ -> new TaskAddressAllocator(state, node, network));
    }

    /** Returns the resources of which the node has too little for the task; see {@link #findFailure}. */
    public List<ResourceShortage> shortages(TaskRequirements needs, ResourceDemand takenOver) {
        List<ResourceShortage> shortages = new ArrayList<>();
        if (!suffices(nanoCpus, needs.demand().nanoCpus() - takenOver.nanoCpus())) {
            shortages.add(new ResourceShortage(ResourceShortage.Resource.CPUS, needs.demand().nanoCpus(), nanoCpus));
        }
        if (!suffices(memoryBytes, needs.demand().memoryBytes() - takenOver.memoryBytes())) {
            shortages.add(new ResourceShortage(ResourceShortage.Resource.MEMORY, needs.demand().memoryBytes(), memoryBytes));
        }
        needs.demand().counted().forEach((what, wanted) -> {
            if (!what.isPlace() && !suffices(left(what), wanted - takenOver.counted().getOrDefault(what, 0L))) {
                shortages.add(new ResourceShortage(ResourceShortage.Resource.GENERIC, what.name(), wanted, left(what)));
            }
        });
        return shortages;
    }

    private long left(CountedResource what) {
        long all = what.isPlace() ? what.perNode() : declared(what.name()).mapToLong(NodeCapacity::amount).sum();
        return all - load.counted(what) + uncounted.getOrDefault(what, 0L);
    }

    private Stream<GenericResource> declared(String kind) {
        return node.getDescription().getGenericResourcesList().stream()
                .filter(resource -> resource.getDiscreteResourceSpec().getKind().equals(kind)
                        || resource.getNamedResourceSpec().getKind().equals(kind));
    }

    private static long amount(GenericResource resource) {
        return resource.hasNamedResourceSpec() ? 1 : resource.getDiscreteResourceSpec().getValue();
    }

    private boolean hasAll(ResourceDemand demand, ResourceDemand takenOver, boolean places) {
        for (Map.Entry<CountedResource, Long> wanted : demand.counted().entrySet()) {
            CountedResource what = wanted.getKey();
            if (what.isPlace() == places
                    && !suffices(left(what), wanted.getValue() - takenOver.counted().getOrDefault(what, 0L))) {
                return false;
            }
        }
        return true;
    }

    private void count(ResourceDemand demand, int times) {
        demand.counted().forEach((what, count) -> uncounted.merge(what, times * count, Long::sum));
    }

    private boolean takesTasks() {
        return node.getState() == NodeState.NODE_STATE_READY && node.getMessage().isEmpty()
                && node.getAvailability() == Node.Availability.ACTIVE;
    }

    private boolean hasResources(TaskRequirements needs, ResourceDemand takenOver) {
        return suffices(nanoCpus, needs.demand().nanoCpus() - takenOver.nanoCpus())
                && suffices(memoryBytes, needs.demand().memoryBytes() - takenOver.memoryBytes())
                && hasAll(needs.demand(), takenOver, false);
    }

    private boolean hasPorts(TaskRequirements needs, ResourceDemand takenOver) {
        for (HostPort port : needs.demand().ports()) {
            if (isHeld(port, takenOver)) {
                return false;
            }
        }
        return true;
    }

    /** True if the demand fits, regardless of any other reason to reject the node. */
    boolean fits(ResourceDemand demand) {
        return suffices(nanoCpus, demand.nanoCpus()) && suffices(memoryBytes, demand.memoryBytes())
                && demand.ports().stream().noneMatch(port -> isHeld(port, ResourceDemand.NONE))
                && hasAll(demand, ResourceDemand.NONE, true) && hasAll(demand, ResourceDemand.NONE, false);
    }

    /** Reserves capacity for a task, and returns the addresses allocated to it. */
    public List<NetworkAddress> take(TaskRequirements needs, ResourceDemand takenOver) {
        nanoCpus -= Math.max(0, needs.demand().nanoCpus() - takenOver.nanoCpus());
        memoryBytes -= Math.max(0, needs.demand().memoryBytes() - takenOver.memoryBytes());
        justTaken.addAll(needs.demand().ports());
        needs.demand().counted().forEach((what, count) -> uncounted.merge(what,
                -Math.max(0, count - takenOver.counted().getOrDefault(what, 0L)), Long::sum));
        return needs.networks().stream().map(network -> addressesIn(network).next()).toList();
    }

    /** Excludes the demand of a task on this node from the node's load. */
    void leaveOut(ResourceDemand demand) {
        nanoCpus += demand.nanoCpus();
        memoryBytes += demand.memoryBytes();
        demand.ports().forEach(port -> uncountedHolders.merge(port, 1, Integer::sum));
        count(demand, 1);
    }

    /**
     * Assigns generic resources to a task that is placed on this node. For named resources, specific instances are
     * picked.
     */
    List<GenericResource> give(Task task, TaskRequirements needs) {
        List<GenericResource> given = new ArrayList<>();
        needs.demand().counted().forEach((what, count) -> {
            if (!what.isPlace()) {
                given.addAll(give(task, what.name(), count));
            }
        });
        return given;
    }

    private List<GenericResource> give(Task task, String kind, long count) {
        List<GenericResource> named = declared(kind).filter(GenericResource::hasNamedResourceSpec).toList();
        if (named.isEmpty()) {
            return List.of(GenericResource.newBuilder()
                    .setDiscreteResourceSpec(DiscreteResource.newBuilder().setKind(kind).setValue(count))
                    .build());
        }
        // Ignore tasks of the same slot: they terminate before this task starts, or it would not have fit.
        Set<GenericResource> held = state.tasksOnNode(node.getId())
                .stream()
                .filter(other -> TaskStates.occupies(other) && !isOfSlot(other, task))
                .flatMap(other -> other.getGenericResourcesList().stream())
                .collect(Collectors.toSet());
        List<GenericResource> free = named.stream()
                .filter(resource -> !held.contains(resource)
                        && !namesJustTaken.contains(kind + '=' + resource.getNamedResourceSpec().getValue()))
                .limit(count)
                .toList();
        free.forEach(resource -> namesJustTaken.add(kind + '=' + resource.getNamedResourceSpec().getValue()));
        return free;
    }

    private static boolean isOfSlot(Task some, Task another) {
        return some.getSlot() == another.getSlot() && some.getServiceId().equals(another.getServiceId());
    }

    /** A task that needs no more than it takes over fits even if the node's capacity has shrunk. */
    private static boolean suffices(long left, long more) {
        return more <= 0 || more <= left;
    }

    private boolean isHeld(HostPort port, ResourceDemand takenOver) {
        int own = takenOver.ports().contains(port) ? 1 : 0;
        return justTaken.contains(port)
                || load.holders(port) - uncountedHolders.getOrDefault(port, 0) - own > 0;
    }
}
