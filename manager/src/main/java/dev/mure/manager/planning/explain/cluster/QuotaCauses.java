package dev.mure.manager.planning.explain.cluster;

import dev.mure.docker.text.ByteSize;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.quota.ManagerHeaps;
import dev.mure.manager.planning.quota.StateQuota;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Node;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.Optional;

/** Describes a state that is too large for its quota, or for a manager's heap. */
public final class QuotaCauses {

    private QuotaCauses() {}

    /** Like a filling disk, a filling state is a note, because nothing is refused yet. */
    public static Optional<Cause> ofCluster(ClusterState state) {
        StateQuota quota = StateQuota.of(state);
        if (!quota.isFilling()) {
            return Optional.empty();
        }
        boolean full = quota.isFull();
        return Optional.of(new Cause(ProblemKind.STATE_QUOTA, full ? Urgency.URGENCY_BROKEN : Urgency.URGENCY_NOTE,
                "its state has reached " + (full ? "" : quota.size() * 100 / quota.quota() + " % of ") + "its quota ("
                        + quota.describe() + ")",
                () -> new Advice("remove unused services, secrets or configs, or raise the quota",
                        quota.raiseCommand()))
                .addDetails(() -> List.of((full ? "" : "at the quota, ")
                        + "new services, secrets and configs are refused; everything else goes on")));
    }

    public static Optional<Cause> of(ClusterState state, Node node) {
        long size = state.sizeBytes();
        if (!ManagerHeaps.isTooSmall(node, size)) {
            return Optional.empty();
        }
        return Optional.of(new Cause(ProblemKind.HEAP_TOO_SMALL, Urgency.URGENCY_BROKEN,
                "its manager's heap of " + ByteSize.format(node.getManager().getMaxHeapBytes())
                        + " is too small for the state of " + ByteSize.format(size),
                () -> new Advice("on " + NodeReference.of(state, node) + ", " + ManagerHeaps.advice(size),
                        "systemctl restart mure-manager"))
                .addDetails(() -> List.of("the manager may run out of memory and exit")));
    }
}
