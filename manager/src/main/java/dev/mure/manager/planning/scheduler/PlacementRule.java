package dev.mure.manager.planning.scheduler;

import dev.mure.manager.planning.node.AgentCompatibility;
import dev.mure.manager.planning.node.PlacementFailure;
import dev.mure.manager.state.store.ResourceDemand;
import dev.mure.v1.Node;
import java.util.Arrays;
import java.util.Optional;

/** The rules that a node must pass to get a task. The first that it fails is reported as the reason. */
enum PlacementRule {
    AVAILABLE(Scope.STATE), RESOURCES(Scope.LOAD), PLACEMENT(Scope.PERMANENT), AGENT(Scope.PERMANENT),
    INGRESS(Scope.PERMANENT), DEVICES(Scope.PERMANENT), NETWORKS(Scope.PERMANENT), CONFLICTS(Scope.LOAD),
    /** Must follow {@link #NETWORKS}, which ensures that the node has subnets. */
    ADDRESSES(Scope.LOAD);

    /** A rule depends on the node's state, on its tasks, or on neither. Only {@code LOAD} is checked for each task. */
    enum Scope {
        STATE, LOAD, PERMANENT
    }

    private final Scope scope;

    PlacementRule(Scope scope) {
        this.scope = scope;
    }

    static PlacementRule[] in(Scope... scopes) {
        return Arrays.stream(values()).filter(rule -> Arrays.asList(scopes).contains(rule.scope))
                .toArray(PlacementRule[]::new);
    }

    Optional<PlacementFailure> check(NodeCapacity capacity, TaskRequirements task, ResourceDemand takenOver) {
        Node node = capacity.node();
        return switch (this) {
            case AVAILABLE -> PlacementFailure.NOT_AVAILABLE.unless(capacity.acceptsTasks());
            case RESOURCES -> PlacementFailure.RESOURCES
                    .unless(capacity.hasResources(task.demand(), takenOver, capacity.withheldFrom(task)));
            case PLACEMENT -> task.selector().checkPlacement(node);
            case AGENT -> AgentCompatibility.check(node.getDescription(), task.agent());
            case INGRESS -> PlacementFailure.NODE_ADDRESS
                    .unless(!task.needsIngress() || !node.getDescription().getTrafficAddress().isEmpty());
            case DEVICES -> task.selector().checkDevices(node);
            case NETWORKS -> capacity.findNetworkFailure(task);
            case CONFLICTS -> capacity.findConflict(task.demand(), takenOver);
            case ADDRESSES ->
                    PlacementFailure.ADDRESS.unless(capacity.hasAddresses(task.networks(), task.predecessorNodeId()));
        };
    }
}
