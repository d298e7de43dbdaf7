package dev.mure.manager.simulator;

import com.google.protobuf.ByteString;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.AddressRange;
import dev.mure.node.SubnetLayout;
import dev.mure.v1.Cluster;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Network;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.NetworkMembership;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.Transaction;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Attaches services to networks, in three of seven histories. Checks that mesh numbers and addresses are unique, and
 * every node, service and task that needs one has one, from the correct range. Some nodes are not in the mesh, and some
 * networks are too small for all tasks. Uses its own random source, so that other histories do not depend on it.
 */
final class SimulatedNetworks {

    /** Subnets that range from one address on each of three nodes to more than any history needs. */
    private static final List<String> SUBNETS = List.of("10.80.0.0/28", "10.80.1.0/26", "10.81.0.0/18");

    private final Random random;
    private final boolean enabled;

    SimulatedNetworks(long seed) {
        enabled = seed % 7 < 3;
        random = new Random(seed * 19);
    }

    boolean isEnabled() {
        return enabled;
    }

    /** Returns the description of a restarted agent, whose host occasionally loses or regains network support. */
    NodeDescription restarted(NodeDescription description) {
        boolean supported = random.nextInt(4) > 0;
        return enabled ? withNetworkSupport(description, supported) : description;
    }

    private static NodeDescription withNetworkSupport(NodeDescription description, boolean supported) {
        return description.toBuilder()
                .setNetworks(supported
                        ? NetworkMembership.newBuilder()
                                .setPublicKey(ByteString.copyFromUtf8(description.getHostname()))
                        : NetworkMembership.newBuilder().setTrouble("no TUN device"))
                .build();
    }

    /** Occasionally creates a network, or removes an unused one. */
    Optional<List<Mutation>> randomAction(ClusterState state) {
        if (!enabled || random.nextInt(8) > 0) {
            return Optional.empty();
        }
        int number = random.nextInt(SUBNETS.size());
        Optional<NamedObject> existing = state.objectNamed(KindCase.NETWORK, "net" + number);
        if (existing.isPresent()) {
            return existing.map(NamedObject::getId)
                    .filter(id -> random.nextInt(3) == 0 && state.services()
                            .stream()
                            .noneMatch(service -> TaskNetworks.of(state, service).contains(id)))
                    .map(id -> List.of(Mutation.newBuilder().setRemoveObject(id).build()));
        }
        Cluster.Builder cluster = state.cluster().orElseThrow().toBuilder().setMeshSubnet("10.127.240.0/20");
        return Optional.of(List.of(Mutation.newBuilder().setPutCluster(cluster).build(),
                Mutation.newBuilder()
                        .setPutObject(NamedObject.newBuilder().setId("net" + number + "-" + state.index())
                                .setName("net" + number)
                                .setNetwork(Network.newBuilder().setSubnet(SUBNETS.get(number))))
                        .build()));
    }

    /** Randomly attaches the spec to networks or detaches it. */
    void randomize(ClusterState state, TaskSpec.Builder spec) {
        if (enabled && random.nextInt(3) == 0) {
            spec.clearNetworks();
            for (NamedObject network : state.objects(KindCase.NETWORK)) {
                if (random.nextBoolean()) {
                    spec.addNetworks(NetworkAttachment.newBuilder().setTarget(network.getId()));
                }
            }
        }
    }

    /** Randomly switches the service to DNS round robin, without a virtual IP. */
    void randomize(Service.Builder service) {
        if (enabled && service.getEndpoint().getPortsCount() == 0 && random.nextInt(3) == 0) {
            service.clearEndpoint();
            if (random.nextBoolean()) {
                service.getEndpointBuilder().setMode(EndpointSpec.Mode.DNSRR);
            }
        }
    }

    /** True if the node has a free address in each network of the spec, regardless of other allocations. */
    static boolean hasFreeAddresses(ClusterState state, Node node, TaskSpec spec) {
        return spec.getNetworksList().stream().map(NetworkAttachment::getTarget).allMatch(id -> {
            Optional<SubnetLayout> layout = layout(state, id);
            long allocated = state.tasksOnNode(node.getId())
                    .stream()
                    .filter(task -> !TaskStates.isTerminal(task) && addressIn(id, task.getAddressesList()).isPresent())
                    .count();
            return layout.isPresent() && isInMesh(node) && node.getMeshNumber() <= layout.get().maxNodes()
            // One address may be reserved for updates.
                    && allocated < Math.max(1,
                            layout.get().taskAddressIndexes(node.getMeshNumber(), false).count() - 1);
        });
    }

    private static boolean isInMesh(Node node) {
        return node.getMeshNumber() > 0 && !node.getDescription().getNetworks().getPublicKey().isEmpty();
    }

    /** Checks the numbers and addresses after each transaction. */
    void onApplied(ClusterState before, ClusterState after, Transaction transaction) {
        if (!enabled) {
            return;
        }
        Set<Integer> numbers = new HashSet<>();
        for (Node node : after.nodes()) {
            int number = node.getMeshNumber();
            if (number > 0) {
                Invariant.NODE_NUMBERS.check(numbers.add(number), "two nodes share a number", number);
            }
            before.node(node.getId()).map(Node::getMeshNumber)
                    .filter(old -> old > 0 && !(node.getLeaving() && number == 0))
                    .ifPresent(old -> Invariant.NODE_NUMBERS.check(number == old, "a node's number changes",
                            node.getId()));
        }
        Set<NetworkAddress> allocated = new HashSet<>();
        for (Service service : after.services()) {
            service.getVirtualIpsList().forEach(address -> claim(allocated, address, service.getId()));
        }
        for (Task task : after.tasks()) {
            if (TaskStates.occupiesNode(task)) {
                task.getAddressesList().forEach(address -> claim(allocated, address, task.getId()));
            }
        }
        for (Mutation mutation : transaction.getMutationsList()) {
            if (mutation.hasAssignTask()) {
                after.task(mutation.getAssignTask().getTaskId()).ifPresent(task -> checkTaskAddresses(after, task));
            }
        }
    }

    private static void claim(Set<NetworkAddress> allocated, NetworkAddress address, String holder) {
        Invariant.ADDRESSES.check(allocated.add(address), "an address has two holders", address, holder);
    }

    /** Checks that the task has one address for each network of its spec, from its node's range. */
    private static void checkTaskAddresses(ClusterState state, Task task) {
        TaskSpec spec = ObservedTasks.spec(state, task);
        List<String> wanted = spec.getNetworksList().stream().map(NetworkAttachment::getTarget).sorted().toList();
        List<String> attached = task.getAddressesList().stream().map(NetworkAddress::getNetworkId).toList();
        if (wanted.isEmpty() && attached.isEmpty()) {
            return;
        }
        Invariant.ADDRESSES.check(attached.equals(wanted), "a task has other networks than its spec", task, attached);
        Node node = state.node(task.getNodeId()).orElseThrow();
        for (NetworkAddress address : task.getAddressesList()) {
            Invariant.ADDRESSES.check(isInMesh(node), "the node is not in the mesh", task);
            AddressRange nodeRange =
                    layout(state, address.getNetworkId()).orElseThrow().nodeSubnet(node.getMeshNumber());
            Invariant.ADDRESSES.check(nodeRange.contains(AddressRange.parse(address.getAddress()).orElseThrow()),
                    "an address is outside its node's range", task, address, nodeRange);
        }
    }

    /** Checks at quiescence that the service has exactly the virtual IPs that it needs. */
    static void inspect(ClusterState state, Service service, List<String> problems) {
        Set<String> expected = new TreeSet<>();
        if (service.getEndpoint().getMode() != EndpointSpec.Mode.DNSRR) {
            addNetworks(state, service, service.getRevision(), expected);
            state.tasksOfService(service.getId())
                    .stream()
                    .filter(task -> !TaskStates.isTerminal(task) || TaskStates.isDesired(task))
                    .forEach(task -> addNetworks(state, service, task.getRevision(), expected));
        }
        List<String> assigned = service.getVirtualIpsList().stream().map(NetworkAddress::getNetworkId).toList();
        expected.removeIf(network -> !assigned.contains(network) && isFull(state, network));
        if (!assigned.equals(List.copyOf(expected))) {
            problems.add(service.getId() + " has virtual IPs in " + assigned + " instead of " + expected);
        }
    }

    private static void addNetworks(ClusterState state, Service service, long revision, Set<String> networks) {
        state.revision(service.getId(), revision)
                .ifPresent(found -> found.getTask()
                        .getNetworksList()
                        .forEach(network -> networks.add(network.getTarget())));
    }

    private static boolean isFull(ClusterState state, String network) {
        Predicate<Service> assigned = service -> addressIn(network, service.getVirtualIpsList()).isPresent();
        return layout(state, network).map(layout -> layout.virtualIps().size() - 2).orElse(0L) <= state.services()
                .stream()
                .filter(assigned)
                .count();
    }

    private static Optional<SubnetLayout> layout(ClusterState state, String network) {
        return state.object(network).flatMap(found -> AddressRange.parse(found.getNetwork().getSubnet()))
                .map(SubnetLayout::new);
    }

    private static Optional<NetworkAddress> addressIn(String network, List<NetworkAddress> addresses) {
        return addresses.stream().filter(address -> address.getNetworkId().equals(network)).findFirst();
    }
}
