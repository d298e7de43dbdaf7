package dev.mure.manager.planning.scheduler;

import dev.mure.manager.planning.node.PlacementFailure;
import dev.mure.manager.planning.scheduler.PlacementRule.Scope;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.CountedResource;
import dev.mure.manager.state.store.HostPort;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.manager.state.store.NodeLoad;
import dev.mure.manager.state.store.ResourceDemand;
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
import java.util.LinkedHashMap;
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

    private record Hold(Task task, ResourceDemand amount) {}

    private static final PlacementRule[] ALL_RULES = PlacementRule.values();
    private static final PlacementRule[] PERMANENT_RULES = PlacementRule.in(Scope.PERMANENT);
    private static final PlacementRule[] EMPTY_NODE_RULES = PlacementRule.in(Scope.STATE, Scope.PERMANENT);
    private static final PlacementRule[] LOAD_RULES = PlacementRule.in(Scope.LOAD);

    private final ClusterState state;
    private final Node node;
    private final NodeLoad load;
    /** The address allocators by network id, created lazily. */
    private final Map<String, TaskAddressAllocator> addressAllocators = new HashMap<>();
    private final Map<HostPort, Integer> uncountedHolders = new HashMap<>();
    private final Set<HostPort> reservedPorts = new HashSet<>();
    /** Corrections to the free amounts that the node's load implies; negative where tasks were just placed. */
    private final Map<CountedResource, Long> countAdjustments = new HashMap<>();
    private final Set<String> reservedNames = new HashSet<>();
    /** The pending tasks that {@linkplain CapacityHolds hold} capacity, by id. The free amounts exclude it. */
    private final Map<String, Hold> holds = new LinkedHashMap<>();
    private final List<Task> withholding = new ArrayList<>();
    /** The sum of the resources that tasks await. The free amounts include it. */
    private ResourceDemand awaited = ResourceDemand.NONE;
    /** The part of it that slots which are new to the node cannot get. */
    private ResourceDemand withheld = ResourceDemand.NONE;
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
        return of(state, node, slot -> SlotOverlap.mayOverlap(state, slot.serviceId(), slot.slot()));
    }

    static NodeCapacity of(ClusterState state, Node node, Predicate<SharedSlot> overlaps) {
        NodeCapacity capacity = new NodeCapacity(state, node);
        for (SharedSlot slot : capacity.load.sharedSlots()) {
            if (!overlaps.test(slot)) {
                capacity.countPeakOnly(slot);
            }
        }
        return capacity;
    }

    /** Returns a copy for trying placements without addresses. */
    NodeCapacity copy() {
        NodeCapacity copy = new NodeCapacity(state, node);
        copy.nanoCpus = nanoCpus;
        copy.memoryBytes = memoryBytes;
        copy.uncountedHolders.putAll(uncountedHolders);
        copy.reservedPorts.addAll(reservedPorts);
        copy.countAdjustments.putAll(countAdjustments);
        copy.holds.putAll(holds);
        copy.withholding.addAll(withholding);
        copy.awaited = awaited;
        copy.withheld = withheld;
        return copy;
    }

    /** Returns the capacity that the node would have without some of its tasks. */
    NodeCapacity without(List<Task> tasks) {
        Set<SharedSlot> slots = tasks.stream().map(NodeCapacity::slotOf).collect(Collectors.toSet());
        NodeCapacity vacated = of(state, node,
                slot -> slots.contains(slot) || SlotOverlap.mayOverlap(state, slot.serviceId(), slot.slot()));
        tasks.forEach(task -> vacated.exclude(state.demandOf(task)));
        holds.values().forEach(hold -> vacated.include(hold.amount()));
        return vacated;
    }

    static SharedSlot slotOf(Task task) {
        return new SharedSlot(task.getServiceId(), task.getSlot());
    }

    /** Counts a pending task as if it were placed here. Returns false, and changes nothing, if it does not fit. */
    boolean tryHold(Task task, ResourceDemand takenOver) {
        ResourceDemand demand = state.demandOf(task);
        if (!fits(demand, takenOver)) {
            return false;
        }
        ResourceDemand amount = demand.max(takenOver).minus(takenOver);
        holds.put(task.getId(), new Hold(task, amount));
        include(amount);
        return true;
    }

    boolean holds(Task task) {
        return holds.containsKey(task.getId());
    }

    /**
     * Counts the reservations of a pending task that does not fit yet.
     *
     * @param withhold true to keep out the slots that are new to the node
     */
    void await(Task task, ResourceDemand takenOver, boolean withhold) {
        ResourceDemand amount = state.demandOf(task).max(takenOver).minus(takenOver);
        awaited = awaited.plus(amount);
        if (withhold) {
            withholding.add(task);
            withheld = withheld.plus(amount);
        }
    }

    boolean withholds() {
        return !withholding.isEmpty();
    }

    /** True if a task with this demand would use resources that another task awaits. */
    boolean isAwaited(ResourceDemand demand) {
        return !awaited.equals(ResourceDemand.NONE) && !hasResources(demand, ResourceDemand.NONE, awaited);
    }

    Optional<Task> findHolder(String homeNodeId) {
        return Stream.concat(holds.values().stream().map(Hold::task),
                withholding.stream().filter(_ -> !homeNodeId.equals(node.getId()))).findFirst();
    }

    ResourceDemand withheldFrom(TaskRequirements requirements) {
        return requirements.homeNodeId().equals(node.getId()) ? ResourceDemand.NONE : withheld;
    }

    private void countPeakOnly(SharedSlot slot) {
        List<Task> tasksOnNode = state.tasksOfSlot(slot.serviceId(), slot.slot())
                .stream()
                .filter(task -> TaskStates.occupiesNode(task) && task.getNodeId().equals(node.getId()))
                .toList();
        tasksOnNode.forEach(task -> exclude(state.demandOf(task)));
        include(SlotOverlap.peakDemand(state, tasksOnNode));
    }

    private void include(ResourceDemand demand) {
        nanoCpus -= demand.nanoCpus();
        memoryBytes -= demand.memoryBytes();
        demand.ports().forEach(port -> uncountedHolders.merge(port, -1, Integer::sum));
        adjustCounts(demand, -1);
    }

    /** Returns the reserved CPU, in billionths of a CPU. */
    public long reservedNanoCpus() {
        return node.getDescription().getNanoCpus() - nanoCpus;
    }

    public long reservedMemoryBytes() {
        return node.getDescription().getMemoryBytes() - memoryBytes;
    }

    public Node node() {
        return node;
    }

    /** Returns the number of the node's live tasks in the state, without those that were just placed. */
    int liveTasks() {
        return load.live();
    }

    /**
     * Returns the first reason why this node cannot accept the task.
     *
     * @param takenOver the resources that the task inherits from tasks of its slot that terminate before it starts
     */
    public Optional<PlacementFailure> findFailure(TaskRequirements requirements, ResourceDemand takenOver) {
        return check(ALL_RULES, requirements, takenOver);
    }

    /** True if the node could accept such tasks if it were empty. */
    public boolean isSuitable(TaskRequirements requirements) {
        return check(EMPTY_NODE_RULES, requirements, ResourceDemand.NONE).isEmpty();
    }

    /** True if the task fits on a node that is {@linkplain #isSuitable suitable}. */
    public boolean hasCapacity(TaskRequirements requirements, ResourceDemand takenOver) {
        return check(LOAD_RULES, requirements, takenOver).isEmpty();
    }

    /** Returns the reason why the node would reject such tasks even if it were active and empty. */
    public Optional<PlacementFailure> findPermanentFailure(TaskRequirements requirements) {
        return check(PERMANENT_RULES, requirements, ResourceDemand.NONE);
    }

    private Optional<PlacementFailure> check(PlacementRule[] rules, TaskRequirements task, ResourceDemand takenOver) {
        for (PlacementRule rule : rules) {
            Optional<PlacementFailure> failure = rule.check(this, task, takenOver);
            if (failure.isPresent()) {
                return failure;
            }
        }
        return Optional.empty();
    }

    Optional<PlacementFailure> findNetworkFailure(TaskRequirements requirements) {
        for (RequiredNetwork network : requirements.networks()) {
            Optional<RequiredNetwork.Problem> problem = network.check(node);
            if (problem.isPresent()) {
                return Optional.of(problem.get().failure());
            }
        }
        return Optional.empty();
    }

    /** Describes the problems that the task's networks have on this node. */
    public List<String> describeNetworkProblems(TaskRequirements requirements) {
        List<String> permanent = requirements.networks().stream().flatMap(network -> network.check(node).stream())
                .map(RequiredNetwork.Problem::description).distinct().toList();
        return permanent.isEmpty()
                ? requirements.networks()
                        .stream()
                        .filter(network -> !allocatorFor(network).hasFreeAddress(false))
                        .map(network -> "network " + network.name() + " has no address left")
                        .toList()
                : permanent;
    }

    boolean hasAddresses(List<RequiredNetwork> networks, String predecessorNodeId) {
        for (RequiredNetwork network : networks) {
            if (!allocatorFor(network).hasFreeAddress(predecessorNodeId.equals(node.getId()))) {
                return false;
            }
        }
        return true;
    }

    private TaskAddressAllocator allocatorFor(RequiredNetwork network) {
        return addressAllocators.computeIfAbsent(network.id(), _ -> new TaskAddressAllocator(state, node, network));
    }

    /** Returns the resources of which the node has too little for the task; see {@link #findFailure}. */
    public List<ResourceShortage> shortages(TaskRequirements requirements, ResourceDemand takenOver) {
        List<ResourceShortage> shortages = new ArrayList<>();
        ResourceDemand demand = requirements.demand();
        ResourceDemand withheld = withheldFrom(requirements);
        long freeCpus = nanoCpus - withheld.nanoCpus();
        if (!suffices(freeCpus, demand.nanoCpus() - takenOver.nanoCpus())) {
            shortages.add(new ResourceShortage(ResourceShortage.Resource.CPUS, demand.nanoCpus(), freeCpus));
        }
        long freeMemory = memoryBytes - withheld.memoryBytes();
        if (!suffices(freeMemory, demand.memoryBytes() - takenOver.memoryBytes())) {
            shortages.add(new ResourceShortage(ResourceShortage.Resource.MEMORY, demand.memoryBytes(), freeMemory));
        }
        demand.counted().forEach((resource, required) -> {
            long free = available(resource, withheld);
            if (!resource.isReplicaLimit()
                    && !suffices(free, required - takenOver.counted().getOrDefault(resource, 0L))) {
                shortages.add(new ResourceShortage(ResourceShortage.Resource.GENERIC, resource.name(), required, free));
            }
        });
        return shortages;
    }

    private long available(CountedResource resource, ResourceDemand withheld) {
        long total = resource.isReplicaLimit()
                ? resource.perNode()
                : declared(resource.name()).mapToLong(NodeCapacity::amount).sum();
        return total - load.counted(resource) + countAdjustments.getOrDefault(resource, 0L)
                - withheld.counted().getOrDefault(resource, 0L);
    }

    private Stream<GenericResource> declared(String kind) {
        return node.getDescription().getGenericResourcesList().stream()
                .filter(resource -> resource.getDiscreteResourceSpec().getKind().equals(kind)
                        || resource.getNamedResourceSpec().getKind().equals(kind));
    }

    private static long amount(GenericResource resource) {
        return resource.hasNamedResourceSpec() ? 1 : resource.getDiscreteResourceSpec().getValue();
    }

    private boolean hasCountedResources(ResourceDemand demand, ResourceDemand takenOver, ResourceDemand withheld,
            boolean replicaLimits) {
        for (Map.Entry<CountedResource, Long> required : demand.counted().entrySet()) {
            CountedResource resource = required.getKey();
            if (resource.isReplicaLimit() == replicaLimits
                    && !suffices(available(resource, withheld),
                            required.getValue() - takenOver.counted().getOrDefault(resource, 0L))) {
                return false;
            }
        }
        return true;
    }

    private void adjustCounts(ResourceDemand demand, int sign) {
        demand.counted().forEach((resource, count) -> countAdjustments.merge(resource, sign * count, Long::sum));
    }

    boolean acceptsTasks() {
        return node.getState() == NodeState.NODE_STATE_READY && node.getMessage().isEmpty()
                && NodeConditions.isActive(node);
    }

    boolean hasResources(ResourceDemand demand, ResourceDemand takenOver, ResourceDemand withheld) {
        return suffices(nanoCpus - withheld.nanoCpus(), demand.nanoCpus() - takenOver.nanoCpus())
                && suffices(memoryBytes - withheld.memoryBytes(), demand.memoryBytes() - takenOver.memoryBytes())
                && hasCountedResources(demand, takenOver, withheld, false);
    }

    /** Returns the reason, other than resources, why the node's tasks rule out the demand. */
    Optional<PlacementFailure> findConflict(ResourceDemand demand, ResourceDemand takenOver) {
        for (HostPort port : demand.ports()) {
            if (isHeld(port, takenOver)) {
                return Optional.of(PlacementFailure.HOST_PORT);
            }
        }
        return PlacementFailure.MAX_REPLICAS.unless(hasCountedResources(demand, takenOver, ResourceDemand.NONE, true));
    }

    /** True if the demand fits, regardless of any other reason to reject the node. */
    boolean fits(ResourceDemand demand, ResourceDemand takenOver) {
        return hasResources(demand, takenOver, ResourceDemand.NONE) && findConflict(demand, takenOver).isEmpty();
    }

    /** Reserves capacity for a task, and returns the addresses allocated to it. */
    public List<NetworkAddress> reserve(TaskRequirements requirements, ResourceDemand takenOver) {
        nanoCpus -= Math.max(0, requirements.demand().nanoCpus() - takenOver.nanoCpus());
        memoryBytes -= Math.max(0, requirements.demand().memoryBytes() - takenOver.memoryBytes());
        reservedPorts.addAll(requirements.demand().ports());
        requirements.demand().counted().forEach((resource, count) -> countAdjustments.merge(resource,
                -Math.max(0, count - takenOver.counted().getOrDefault(resource, 0L)), Long::sum));
        return requirements.networks().stream().map(network -> allocatorFor(network).allocate()).toList();
    }

    /** Excludes the demand of a task on this node from the node's load. */
    void exclude(ResourceDemand demand) {
        nanoCpus += demand.nanoCpus();
        memoryBytes += demand.memoryBytes();
        demand.ports().forEach(port -> uncountedHolders.merge(port, 1, Integer::sum));
        adjustCounts(demand, 1);
    }

    /**
     * Assigns generic resources to a task that is placed on this node. For named resources, specific instances are
     * picked.
     */
    List<GenericResource> assignGenericResources(Task task, TaskRequirements requirements) {
        List<GenericResource> assigned = new ArrayList<>();
        requirements.demand().counted().forEach((resource, count) -> {
            if (!resource.isReplicaLimit()) {
                assigned.addAll(assignGenericResources(task, resource.name(), count));
            }
        });
        return assigned;
    }

    private List<GenericResource> assignGenericResources(Task task, String kind, long count) {
        List<GenericResource> named = declared(kind).filter(GenericResource::hasNamedResourceSpec).toList();
        if (named.isEmpty()) {
            return List.of(GenericResource.newBuilder()
                    .setDiscreteResourceSpec(DiscreteResource.newBuilder().setKind(kind).setValue(count))
                    .build());
        }
        // Ignore tasks of the same slot: they terminate before this task starts, or it would not have fit.
        Set<GenericResource> held = state.tasksOnNode(node.getId())
                .stream()
                .filter(other -> TaskStates.occupiesNode(other) && !inSameSlot(other, task))
                .flatMap(other -> other.getGenericResourcesList().stream())
                .collect(Collectors.toSet());
        List<GenericResource> free = named.stream()
                .filter(resource -> !held.contains(resource)
                        && !reservedNames.contains(kind + '=' + resource.getNamedResourceSpec().getValue()))
                .limit(count)
                .toList();
        free.forEach(resource -> reservedNames.add(kind + '=' + resource.getNamedResourceSpec().getValue()));
        return free;
    }

    private static boolean inSameSlot(Task first, Task second) {
        return first.getSlot() == second.getSlot() && first.getServiceId().equals(second.getServiceId());
    }

    /** A task that needs no more than it takes over fits even if the node's capacity has shrunk. */
    private static boolean suffices(long available, long needed) {
        return needed <= 0 || needed <= available;
    }

    private boolean isHeld(HostPort port, ResourceDemand takenOver) {
        int inherited = takenOver.ports().contains(port) ? 1 : 0;
        return reservedPorts.contains(port)
                || load.holders(port) - uncountedHolders.getOrDefault(port, 0) - inherited > 0;
    }
}
