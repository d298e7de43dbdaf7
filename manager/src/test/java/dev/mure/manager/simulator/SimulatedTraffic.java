package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.traffic.HeldStops;
import dev.mure.manager.planning.traffic.ServiceRoutes;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Node;
import dev.mure.v1.NodeObservations;
import dev.mure.v1.ReportRequest;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Service;
import dev.mure.v1.Session;
import dev.mure.v1.Task;
import dev.mure.v1.Transaction;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Simulates routes for services with published ports (in every third history) or networks. Checks I20: no task is
 * stopped while a node with an uninterrupted session still routes connections to it, unless that node has missed the
 * deadline. Nodes apply routes after random delays. Uses its own random source, so that other histories do not depend
 * on it.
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

    /** Checks held stops and sends changed routes to every agent, each with its own delay. */
    void onApplied(ClusterState before, ClusterState after, Transaction transaction) {
        if (!enabled) {
            return;
        }
        for (String id : Invariants.changedTasks(transaction)) {
            after.task(id).ifPresent(task -> checkLeavesRoutesFirst(before, task));
        }
        for (Task task : before.leavingTasks()) {
            assertThat(!HeldStops.isHeld(before, task)
                    && after.task(task.getId()).filter(current -> HeldStops.isHeld(after, current)).isPresent())
                    .as("the released stop of " + task.getId() + " is held again").isFalse();
        }
        boolean stopHeld =
                HeldStops.awaitingRoutes(after).stream()
                        .anyMatch(task -> task.getLeaving().getVersion() == after.index());
        if (stopHeld || !routes(before).equals(routes(after))) {
            simulation.agents().forEach(agent -> sendRoutes(agent, after));
        }
    }

    private static Set<Route> routes(ClusterState state) {
        return state.services().stream().flatMap(service -> ServiceRoutes.of(state, service.getId()).stream())
                .collect(Collectors.toSet());
    }

    private static Set<String> targets(ClusterState state) {
        return routes(state).stream().flatMap(route -> route.getTargetsList().stream()).map(RouteTarget::getTaskId)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Checks that the stop of a routed task is held from the transaction that requests it. */
    private static void checkLeavesRoutesFirst(ClusterState before, Task current) {
        boolean stopped =
                !TaskStates.isDesired(current)
                        && before.task(current.getId()).filter(TaskStates::isDesired).isPresent();
        if (stopped && targets(before).contains(current.getId())) {
            assertThat(current.hasLeaving()).as(current.getId() + " leaves the routes before it stops").isTrue();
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
        long delay = random.nextInt(simulation.faults().isStopped() ? 500 : 30) == 0
                ? random.nextInt(12_000)
                : random.nextInt(random.nextInt(5) == 0 ? 1_500 : 50);
        simulation.timeline().after(delay, () -> {
            NodeRoutes nodeRoutes = byNode.computeIfAbsent(agent.nodeId(), nodeId -> new NodeRoutes());
            boolean newer = !nodeRoutes.session.equals(session) || nodeRoutes.index < state.index();
            if (agent.isConnected() && agent.session().equals(session) && newer) {
                nodeRoutes.session = session;
                nodeRoutes.index = state.index();
                nodeRoutes.tasks = targets(state);
                simulation.timeline().after(random.nextInt(30),
                        () -> simulation.withLeader(leader -> reportAck(leader, agent)));
            }
        });
    }

    /** Forwards an agent's acknowledgement to the leader, but only while a stop is held. */
    private void reportAck(SimulatedLeader leader, SimulatedAgent agent) {
        NodeRoutes nodeRoutes = byNode.get(agent.nodeId());
        if (nodeRoutes != null && agent.isConnected() && agent.session().equals(nodeRoutes.session)
                && !HeldStops.awaitingRoutes(simulation.log().state()).isEmpty()) {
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

    /** Checks I20 when an agent stops the task. */
    void checkStop(String taskId) {
        ClusterState state = simulation.log().state();
        Optional<Task> leaving = state.task(taskId).filter(Task::hasLeaving);
        if (leaving.isEmpty()
                || simulation.log().clock()
                        - leaving.get().getLeaving().getClockMillis() >= HeldStops.MAX_HOLD_MILLIS) {
            return;
        }
        for (SimulatedAgent agent : simulation.agents()) {
            NodeRoutes nodeRoutes = byNode.getOrDefault(agent.nodeId(), new NodeRoutes());
            boolean uninterrupted = agent.isConnected() && agent.session().equals(nodeRoutes.session)
                    && state.node(agent.nodeId()).map(Node::getSession)
                            .filter(session -> session.getId().equals(nodeRoutes.session))
                            .map(Session::getOpenedClockMillis)
                            .filter(opened -> opened < leaving.get().getLeaving().getClockMillis())
                            .isPresent();
            assertThat(uninterrupted && nodeRoutes.tasks.contains(taskId))
                    .as(agent.nodeId() + " forwards connections to " + taskId + ", which is stopping").isFalse();
        }
    }
}
