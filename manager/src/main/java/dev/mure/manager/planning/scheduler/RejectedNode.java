package dev.mure.manager.planning.scheduler;

import dev.mure.manager.planning.node.PlacementFailure;
import dev.mure.v1.Node;
import java.util.List;
import java.util.Optional;

/**
 * A node that cannot accept a pending task.
 *
 * @param failure the first check that the node fails
 * @param permanentFailure the check that the node would fail even if it were active and empty; empty if there is none
 * @param reasons the details of the failure, for example {@code port 8080 is held by web.1}; may be empty
 * @param shortages the resources of which the node has too little
 */
public record RejectedNode(Node node, PlacementFailure failure, Optional<PlacementFailure> permanentFailure,
        List<String> reasons,
        List<ResourceShortage> shortages) {

    public RejectedNode {
        reasons = List.copyOf(reasons);
        shortages = List.copyOf(shortages);
    }

    /** True if the node is available and has the resources, but one of the task's networks has no subnet for it. */
    public boolean isShutOut() {
        return failure == PlacementFailure.ADDRESS && permanentFailure.isPresent();
    }
}
