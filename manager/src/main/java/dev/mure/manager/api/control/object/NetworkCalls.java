package dev.mure.manager.api.control.object;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.planning.IdSource;
import dev.mure.node.Deadline;
import dev.mure.v1.ControlGrpc;
import java.time.Duration;

/** Handles the Control API calls for networks. */
public final class NetworkCalls implements ControlMethods.Subject {

    /**
     * Covers the default stop grace period of tasks, plus the time before it in which nodes stop sending them
     * connections.
     */
    private static final Duration STOPS = Duration.ofSeconds(15);

    private final IdSource ids;
    private final AppliedState state;

    /**
     * Creates the handlers.
     *
     * @param ids generates the ids of new networks
     */
    public NetworkCalls(IdSource ids, AppliedState state) {
        this.state = state;
        this.ids = ids;
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.write(ControlGrpc.getCreateNetworkMethod(), request -> new CreateNetwork(ids.next(), request));
        methods.write(ControlGrpc.getRemoveNetworkMethod(), request -> {
            awaitStops(request.getNetwork());
            return new RemoveNetwork(request.getNetwork());
        });
        methods.list(ControlGrpc.getListNetworksMethod(), (request, at) -> new NetworkViews(at).list(request));
    }

    /**
     * Waits for the tasks of removed services to stop. Scripts remove a service and then its network, and may need the
     * range for another network next.
     */
    private void awaitStops(String network) throws InterruptedException {
        Deadline end = Deadline.in(LeaderForwarding.waiting(STOPS, LeaderForwarding.timeLeft()));
        try (AppliedState.Changes changes = state.subscribe("network-removal",
                delta -> delta.restored() || !delta.services().isEmpty())) {
            while (RemoveNetwork.waitsForStops(state.current(), network) && !end.isOver()) {
                var _ = changes.next(end.left());
            }
        }
    }
}
