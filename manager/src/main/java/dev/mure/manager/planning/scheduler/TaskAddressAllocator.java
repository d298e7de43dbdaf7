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
    private final AddressRange subnet;
    private final int firstOffset;
    private final int count;
    /**
     * The addresses in use, by index. Computed lazily, only if the node's task count alone does not prove that one is
     * free.
     */
    private Optional<BitSet> usedCache = Optional.empty();
    private int lastIndex;

    /** Creates the allocator for a node that has a subnet of the network. */
    TaskAddressAllocator(ClusterState state, Node node, RequiredNetwork network) {
        this.state = state;
        this.nodeId = node.getId();
        this.networkId = network.id();
        SubnetLayout layout = network.layout().orElseThrow();
        subnet = layout.nodeSubnet(node.getMeshNumber());
        firstOffset =
                (int) layout.taskAddressIndexes(node.getMeshNumber(), network.attachable()).findFirst().orElseThrow();
        count = (int) layout.taskAddressIndexes(node.getMeshNumber(), network.attachable()).count();
    }

    /**
     * True if an address is free for a task.
     *
     * @param isReplacement true if the task replaces another task on this node; the last address is reserved for
     *     replacements, because otherwise a full node could not be updated
     */
    boolean hasFreeAddress(boolean isReplacement) {
        int limit = isReplacement || count == 1 ? count : count - 1;
        return (usedCache.isEmpty() && state.taskCountOnNode(nodeId) < limit) || used().cardinality() < limit;
    }

    /** Allocates an address. One must be free. */
    NetworkAddress allocate() {
        BitSet used = used();
        for (int i = 1; i <= count; i++) {
            int index = (lastIndex + i) % count;
            if (!used.get(index)) {
                used.set(index);
                lastIndex = index;
                return NetworkAddress.newBuilder().setNetworkId(networkId)
                        .setAddress(subnet.address(firstOffset + index))
                        .build();
            }
        }
        throw new IllegalStateException("no address is left in " + subnet + " on " + nodeId);
    }

    private BitSet used() {
        if (usedCache.isEmpty()) {
            usedCache = Optional.of(scanUsed());
        }
        return usedCache.get();
    }

    private BitSet scanUsed() {
        BitSet used = new BitSet(count);
        long newestVersion = -1;
        lastIndex = count - 1;
        for (Task task : state.tasksOnNode(nodeId)) {
            for (NetworkAddress address : task.getAddressesList()) {
                int index = address.getNetworkId().equals(networkId) ? indexOf(address.getAddress()) : -1;
                if (index >= 0 && index < count) {
                    if (!TaskStates.isTerminal(task)) {
                        used.set(index);
                    }
                    if (task.getMeta().getCreatedVersion() >= newestVersion) {
                        newestVersion = task.getMeta().getCreatedVersion();
                        lastIndex = index;
                    }
                }
            }
        }
        return used;
    }

    private int indexOf(String address) {
        return AddressRange.parse(address).map(parsed -> parsed.first() - subnet.first() - firstOffset).orElse(-1);
    }
}
