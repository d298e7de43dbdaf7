package dev.mure.manager.api.control.node;

import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.api.common.Membership;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.control.Forecaster;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.v1.ControlGrpc;

/** Handles the Control API calls for nodes. */
public final class NodeCalls implements ControlMethods.MethodGroup {

    private final NodeViews views;
    private final NodeUpdates updates;
    private final RemoveNode removal;
    private final NodePlans plans;

    /**
     * Creates the handlers.
     *
     * @param membership used when a node is removed or changes its role
     * @param leaveSwarm used when this manager is demoted
     */
    public NodeCalls(Decisions decisions, Forecaster forecaster, NodeViews views, KnownLeader leadership,
            Membership membership,
            LeaveSwarm leaveSwarm) {
        this.views = views;
        this.updates = new NodeUpdates(decisions, membership, leaveSwarm);
        this.removal = new RemoveNode(decisions, membership, leadership);
        this.plans = new NodePlans(forecaster);
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.list(ControlGrpc.getListNodesMethod(), (request, state) -> views.list(state, request));
        methods.unary(ControlGrpc.getUpdateNodeMethod(),
                request -> updates.update(request, LeaderForwarding.timeLeft()));
        methods.unary(ControlGrpc.getPlanNodeUpdateMethod(), request -> plans.plan(request.getUpdate()));
        methods.unary(ControlGrpc.getRemoveNodeMethod(),
                request -> removal.remove(request, LeaderForwarding.timeLeft()));
    }
}
