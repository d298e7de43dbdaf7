package dev.mure.manager.state.store;

import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * The resources required by a node's non-terminal tasks, including those asked to stop, which hold their ports and
 * memory until they exit. Each task of a slot is counted separately, although tasks that run one after the other never
 * need the sum; see {@link #sharedSlots}.
 */
public final class NodeLoad {

    static final NodeLoad NONE = new NodeLoad(0, 0, 0, TreePMap.empty(), TreePMap.empty(), TreePSet.empty());

    private final int live;
    private final long nanoCpus;
    private final long memoryBytes;
    private final TreePMap<HostPort, Integer> holders;
    private final TreePMap<CountedResource, Long> counted;
    private final TreePSet<SharedSlot> sharedSlots;

    private NodeLoad(int live, long nanoCpus, long memoryBytes, TreePMap<HostPort, Integer> holders,
            TreePMap<CountedResource, Long> counted, TreePSet<SharedSlot> sharedSlots) {
        this.live = live;
        this.nanoCpus = nanoCpus;
        this.memoryBytes = memoryBytes;
        this.holders = holders;
        this.counted = counted;
        this.sharedSlots = sharedSlots;
    }

    /** Returns the number of tasks on the node that are desired and not terminal. */
    public int live() {
        return live;
    }

    /** Returns the reserved CPU, in billionths of a CPU. */
    public long nanoCpus() {
        return nanoCpus;
    }

    /** Returns the reserved memory. */
    public long memoryBytes() {
        return memoryBytes;
    }

    /** Returns the number of tasks that hold the port, or wait to take it over from one another. */
    public int holders(HostPort port) {
        return holders.getOrDefault(port, 0);
    }

    /** Returns the ports that are held. */
    public SortedSet<HostPort> ports() {
        return holders.keySet();
    }

    /** Returns the amount of a resource that tasks hold, or wait to take over from one another. */
    public long counted(CountedResource resource) {
        return counted.getOrDefault(resource, 0L);
    }

    /** Returns the slots that have more than one non-terminal task on this node. */
    public SortedSet<SharedSlot> sharedSlots() {
        return sharedSlots;
    }

    NodeLoad plusLive(int more) {
        return new NodeLoad(live + more, nanoCpus, memoryBytes, holders, counted, sharedSlots);
    }

    NodeLoad plus(ResourceDemand demand) {
        return with(demand, 1);
    }

    NodeLoad minus(ResourceDemand demand) {
        return with(demand, -1);
    }

    NodeLoad withSharedSlot(SharedSlot slot) {
        return new NodeLoad(live, nanoCpus, memoryBytes, holders, counted, sharedSlots.plus(slot));
    }

    NodeLoad withoutSharedSlot(SharedSlot slot) {
        return new NodeLoad(live, nanoCpus, memoryBytes, holders, counted, sharedSlots.minus(slot));
    }

    boolean isEmpty() {
        return live == 0 && nanoCpus == 0 && memoryBytes == 0 && holders.isEmpty() && counted.isEmpty()
                && sharedSlots.isEmpty();
    }

    private NodeLoad with(ResourceDemand demand, int factor) {
        TreePMap<HostPort, Integer> nextHolders = holders;
        for (HostPort port : demand.ports()) {
            int count = Objects.requireNonNullElse(nextHolders.get(port), 0) + factor;
            nextHolders = count == 0 ? nextHolders.minus(port) : nextHolders.plus(port, count);
        }
        TreePMap<CountedResource, Long> more = counted;
        for (Map.Entry<CountedResource, Long> demanded : demand.counted().entrySet()) {
            long count = counted(demanded.getKey()) + factor * demanded.getValue();
            more = count == 0 ? more.minus(demanded.getKey()) : more.plus(demanded.getKey(), count);
        }
        return new NodeLoad(live, nanoCpus + factor * demand.nanoCpus(), memoryBytes + factor * demand.memoryBytes(),
                nextHolders, more, sharedSlots);
    }
}
