package dev.mure.manager.planning.quota;

import dev.mure.docker.text.ByteSize;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;

/**
 * The size of a state and its quota, in bytes.
 *
 * @param quota 0 while none is recorded
 */
public record StateQuota(long size, long quota) {

    public static final long MIN = 1L << 20;
    public static final long MAX = 1L << 40;

    /** Numbers that Mure chooses are multiples of this, so that they are easy to read and to type. */
    private static final long STEP = 8L << 20;

    public static StateQuota of(ClusterState state) {
        return new StateQuota(state.sizeBytes(), state.cluster().map(Cluster::getStateQuotaBytes).orElse(0L));
    }

    /** Returns the default: a quarter of a manager's heap, or more for a state that is large already. */
    static long defaultFor(long heap, long size) {
        return Math.max(roundUp(heap / 4), withRoomAbove(size));
    }

    public boolean isFull() {
        return quota > 0 && size >= quota;
    }

    /** True from 80 % of the quota. */
    public boolean isFilling() {
        return quota > 0 && size * 5 >= quota * 4;
    }

    /** Returns a command after which a filling state is well below 80 % of its quota. */
    public String raiseCommand() {
        return "mure swarm update --state-quota " + (withRoomAbove(size) >> 20) + "MiB";
    }

    /** Returns, for example, {@code 103MiB of 128MiB}. */
    public String describe() {
        return ByteSize.format(size) + " of " + ByteSize.format(quota);
    }

    private static long withRoomAbove(long size) {
        return roundUp(size + size / 2);
    }

    private static long roundUp(long bytes) {
        return Math.ceilDiv(bytes, STEP) * STEP;
    }
}
