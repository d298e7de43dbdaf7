package dev.mure.manager.planning.scheduler;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.AddressRange;
import dev.mure.node.SubnetLayout;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.Node;
import dev.mure.v1.Task;
import java.util.BitSet;
import java.util.Optional;

/**
 * Allocates one node's task addresses in one network while tasks are placed one after another. Addresses are allocated
 * round-robin, so that a released address stays unused for a while, because clients may still connect to it.
 */
final class TaskAddressAllocator {

    private final ClusterState state;
    private final String nodeId;
    private final String networkId;
    private final AddressRange part;
    private final int first;
    private final int count;
    /**
     * The addresses in use, by index. Computed lazily, only if the node's task count alone does not prove that one is
     * free.
     */
    private Optional<BitSet> held = Optional.empty();
    private int last;

    /** Creates the allocator for a node that has a subnet of the network. */
    TaskAddressAllocator(ClusterState state, Node node, RequiredNetwork network) {
        this.state = state;
        this.nodeId = node.getId();
        this.networkId = network.id();
        SubnetLayout parts = network.parts().orElseThrow();
        part = parts.ofNode(node.getMeshNumber());
        first = (int) parts.places(node.getMeshNumber(), network.attachable()).findFirst().orElseThrow();
        count = (int) parts.places(node.getMeshNumber(), network.attachable()).count();
    }

    /**
     * True if an address is free for a task.
     *
     * @param isReplacement true if the task replaces another task on this node; the last address is reserved for
     *     replacements, because otherwise a full node could not be updated
     */
    boolean anyFree(boolean replaces) {
        int most = replaces || count == 1 ? count : count - 1;
        return (held.isEmpty() && state.countOnNode(nodeId) < most) || held().cardinality() < most;
    }

    /** Allocates an address. One must be free. */
    NetworkAddress next() {
        BitSet taken = held();
        for (int i = 1; i <= count; i++) {
            int place = (last + i) % count;
            if (!taken.get(place)) {
                taken.set(place);
                last = place;
                return NetworkAddress.newBuilder().setNetworkId(networkId).setAddress(part.address(first + place))
                        .build();
            }
        }
        throw new IllegalStateException("no address is left in " + part + " on " + nodeId);
    }

    private BitSet held() {
        if (held.isEmpty()) {
            held = Optional.of(look());
        }
        return held.get();
    }

    private BitSet look() {
        BitSet taken = new BitSet(count);
        long newest = -1;
        last = count - 1;
        for (Task task : state.tasksOnNode(nodeId)) {
            for (NetworkAddress address : task.getAddressesList()) {
                int place = address.getNetworkId().equals(networkId) ? place(address.getAddress()) : -1;
                if (place >= 0 && place < count) {
                    if (!TaskStates.ended(task)) {
                        taken.set(place);
                    }
                    if (task.getMeta().getCreatedVersion() >= newest) {
                        newest = task.getMeta().getCreatedVersion();
                        last = place;
                    }
                }
            }
        }
        return taken;
    }

    private int place(String address) {
        return AddressRange.parse(address).map(one -> one.first() - part.first() - first).orElse(-1);
    }
}
