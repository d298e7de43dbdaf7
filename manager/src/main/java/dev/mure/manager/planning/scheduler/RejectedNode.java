package dev.mure.manager.planning.scheduler;

import dev.mure.manager.planning.PlacementFailure;
import dev.mure.v1.Node;
import java.util.List;
import java.util.Optional;

/**
 * A node that does not take a waiting task.
 *
 * @param obstacle the first rule by which it refuses the task
 * @param lasting the rule by which it would refuse it even if it were in use and empty; empty if there is none
 * @param reasons what the rule found, for example {@code port 8080 is held by web.1}; may be empty
 * @param shortages what it has too little of
 */
public record RejectedNode(Node node, PlacementFailure obstacle, Optional<PlacementFailure> lasting, List<String> reasons,
        List<ResourceShortage> shortages) {

    public RejectedNode {
        reasons = List.copyOf(reasons);
        shortages = List.copyOf(shortages);
    }
}
