package dev.mure.manager.api.control.node;

import dev.mure.manager.api.common.KnownLeader;
import dev.mure.manager.api.common.Membership;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.control.Forecaster;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.v1.ControlGrpc;

/** Handles the Control API calls for nodes. */
public final class NodeCalls implements ControlMethods.Subject {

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
    public NodeCalls(Decisions decisions, Forecaster forecasts, NodeViews views, KnownLeader leadership,
            Membership membership,
            LeaveSwarm departure) {
        this.views = views;
        this.updates = new NodeUpdates(decisions, membership, departure);
        this.removal = new RemoveNode(decisions, membership, leadership);
        this.plans = new NodePlans(forecasts);
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.list(ControlGrpc.getListNodesMethod(), (request, state) -> views.list(state, request));
        methods.answer(ControlGrpc.getUpdateNodeMethod(),
                request -> updates.update(request, LeaderForwarding.timeLeft()));
        methods.answer(ControlGrpc.getPlanNodeUpdateMethod(), request -> plans.plan(request.getUpdate()));
        methods.answer(ControlGrpc.getRemoveNodeMethod(),
                request -> removal.remove(request, LeaderForwarding.timeLeft()));
    }
}
