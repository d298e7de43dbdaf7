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
 * The addresses that a node can give to tasks in one network, while tasks are placed one after another. Each gets the next one after that
 * of the task before it, so that one that was given up stays unused for a while: somebody may still call it.
 */
final class TaskAddressAllocator {

    private final ClusterState state;
    private final String nodeId;
    private final String networkId;
    private final AddressRange part;
    private final int first;
    private final int count;
    /** Made when the number of tasks alone does not say that there is room. */
    private Optional<BitSet> held = Optional.empty();
    private int last;

    /** Of a node that has a part of the network. */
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
     * Whether there is one for a task.
     *
     * @param replaces whether it takes the place of another one there: the last address is kept for these, or a full node could not be
     * updated
     */
    boolean anyFree(boolean replaces) {
        int most = replaces || count == 1 ? count : count - 1;
        return (held.isEmpty() && state.countOnNode(nodeId) < most) || held().cardinality() < most;
    }

    /** Gives one; there has to be one. */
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
