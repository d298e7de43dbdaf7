package dev.mure.manager.simulator;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.traffic.DeferredStops;
import dev.mure.manager.planning.traffic.ServiceRoutes;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.IngressPort;
import dev.mure.v1.NodeObservations;
import dev.mure.v1.ReportRequest;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.Transaction;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Simulates routes for services with published ports (in every third history) or networks. Nodes apply routes after
 * random delays. Uses its own random source, so that other histories do not depend on it.
 */
final class SimulatedTraffic {

    /** The routes that one node uses. A restarted agent has none. */
    private static final class NodeRoutes {
        private String session = "";
        private long index;
        private Set<String> tasks = Set.of();
    }

    private final Simulation simulation;
    private final Random random;
    /** True if services publish ports. */
    private final boolean publishesPorts;
    /** True if services with published ports have shutdown delays. */
    private final boolean hasShutdownDelays;
    private final boolean enabled;
    private final Map<String, NodeRoutes> byNode = new HashMap<>();
    /** The routes of the applied state, and their tasks. */
    private Set<Route> routes = Set.of();
    private Set<String> targets = Set.of();

    SimulatedTraffic(Simulation simulation, long seed) {
        this.simulation = simulation;
        publishesPorts = seed % 3 == 1;
        hasShutdownDelays = seed % 6 == 4;
        enabled = publishesPorts || simulation.networks().isEnabled();
        random = new Random(seed * 13);
    }

    /** Randomly adds, changes or removes the service's published port. */
    void randomize(Service.Builder service) {
        if (publishesPorts && random.nextInt(3) > 0) {
            service.clearEndpoint();
            if (random.nextInt(4) > 0) {
                service.getEndpointBuilder().addPorts(
                        IngressPort.newBuilder().setTargetPort(80).setPublishedPort(30_000 + random.nextInt(1_000)));
                if (hasShutdownDelays) {
                    service.getEndpointBuilder().setShutdownDelay(Durations.fromSeconds(random.nextInt(20)));
                }
            }
        }
    }

    /** Checks deferred stops and sends changed routes to every agent, each with its own delay. */
    void onApplied(ClusterState before, ClusterState after, Transaction transaction) {
        if (!enabled) {
            return;
        }
        RoutingInvariant.checkStopsAreHeld(before, after, transaction, targets);
        for (Task task : before.leavingTasks()) {
            after.task(task.getId()).ifPresent(current -> RoutingInvariant.checkStopIsFinal(task,
                    DeferredStops.effectiveDesiredState(before, task),
                    DeferredStops.effectiveDesiredState(after, current)));
        }
        Set<Route> previous = routes;
        routes = after.services().stream().flatMap(service -> ServiceRoutes.of(after, service.getId()).stream())
                .collect(Collectors.toSet());
        targets = routes.stream().flatMap(route -> route.getTargetsList().stream()).map(RouteTarget::getTaskId)
                .collect(Collectors.toSet());
        boolean stopHeld =
                DeferredStops.awaitingRoutes(after).stream()
                        .anyMatch(task -> task.getLeaving().getVersion() == after.index());
        if (stopHeld || !previous.equals(routes)) {
            simulation.agents().forEach(agent -> sendRoutes(agent, after));
        }
    }

    /** Sends the complete routes to an agent that has a new session. */
    void onSessionOpened(SimulatedAgent agent) {
        if (enabled) {
            sendRoutes(agent, simulation.log().state());
        }
    }

    private void sendRoutes(SimulatedAgent agent, ClusterState state) {
        String session = agent.session();
        if (!agent.isConnected() || agent.description().getTrafficAddress().isEmpty()) {
            return;
        }
        Set<String> sent = targets;
        long delay = random.nextInt(simulation.faults().isStopped() ? 500 : 30) == 0
                ? random.nextInt(12_000)
                : random.nextInt(random.nextInt(5) == 0 ? 1_500 : 50);
        simulation.timeline().after(delay, () -> {
            NodeRoutes nodeRoutes = byNode.computeIfAbsent(agent.nodeId(), nodeId -> new NodeRoutes());
            boolean newer = !nodeRoutes.session.equals(session) || nodeRoutes.index < state.index();
            if (agent.isConnected() && agent.session().equals(session) && newer) {
                nodeRoutes.session = session;
                nodeRoutes.index = state.index();
                nodeRoutes.tasks = sent;
                simulation.timeline().after(random.nextInt(30),
                        () -> simulation.withLeader(leader -> reportAck(leader, agent)));
            }
        });
    }

    /** Forwards an agent's acknowledgement to the leader, but only while a stop is held. */
    private void reportAck(SimulatedLeader leader, SimulatedAgent agent) {
        NodeRoutes nodeRoutes = byNode.get(agent.nodeId());
        if (nodeRoutes != null && agent.isConnected() && agent.session().equals(nodeRoutes.session)
                && !DeferredStops.awaitingRoutes(simulation.log().state()).isEmpty()) {
            leader.routeAcks().record(ReportRequest.newBuilder().addObserved(NodeObservations.newBuilder()
                    .setNodeId(agent.nodeId())
                    .setSessionId(nodeRoutes.session)
                    .setRoutesAck(nodeRoutes.index)).build());
        }
    }

    /** Resends all acknowledgements, as the managers do when they detect a new leader. */
    void onLeaderElected(SimulatedLeader leader) {
        if (enabled) {
            simulation.timeline().after(random.nextInt(200),
                    () -> simulation.agents().forEach(agent -> reportAck(leader, agent)));
        }
    }

    /** Must be called when an agent stops the task. */
    void checkStop(String taskId) {
        for (SimulatedAgent agent : simulation.agents()) {
            NodeRoutes nodeRoutes = byNode.get(agent.nodeId());
            if (nodeRoutes != null && agent.isConnected() && agent.session().equals(nodeRoutes.session)) {
                RoutingInvariant.checkStop(simulation.log(), taskId, agent, nodeRoutes.tasks);
            }
        }
    }
}
