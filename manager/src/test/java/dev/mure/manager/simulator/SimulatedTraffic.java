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
    private static final class Taken {
        private String session = "";
        private long index;
        private Set<String> tasks = Set.of();
    }

    private final Simulation world;
    private final Random random;
    /** True if services publish ports. */
    private final boolean publishes;
    /** True if services with published ports have shutdown delays. */
    private final boolean delays;
    private final boolean used;
    private final Map<String, Taken> byNode = new HashMap<>();

    SimulatedTraffic(Simulation world, long seed) {
        this.world = world;
        publishes = seed % 3 == 1;
        delays = seed % 6 == 4;
        used = publishes || world.networks().used();
        random = new Random(seed * 13);
    }

    /** Randomly adds, changes or removes the service's published port. */
    void ask(Service.Builder service) {
        if (publishes && random.nextInt(3) > 0) {
            service.clearEndpoint();
            if (random.nextInt(4) > 0) {
                service.getEndpointBuilder().addPorts(
                        IngressPort.newBuilder().setTargetPort(80).setPublishedPort(30_000 + random.nextInt(1_000)));
                if (delays) {
                    service.getEndpointBuilder().setShutdownDelay(Durations.fromSeconds(random.nextInt(20)));
                }
            }
        }
    }

    /** Checks held stops and sends changed routes to every agent, each with its own delay. */
    void applied(ClusterState before, ClusterState after, Transaction transaction) {
        if (!used) {
            return;
        }
        for (String id : Invariants.changedTasks(transaction)) {
            after.task(id).ifPresent(task -> leavesInTime(before, task));
        }
        for (Task task : before.leavingTasks()) {
            assertThat(!HeldStops.isHeld(before, task)
                    && after.task(task.getId()).filter(now -> HeldStops.isHeld(after, now)).isPresent())
                    .as("the released stop of " + task.getId() + " is held again").isFalse();
        }
        boolean awaited =
                HeldStops.awaitingRoutes(after).stream()
                        .anyMatch(task -> task.getLeaving().getVersion() == after.index());
        if (awaited || !routes(before).equals(routes(after))) {
            world.agents().forEach(agent -> tell(agent, after));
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
    private static void leavesInTime(ClusterState before, Task now) {
        boolean stopped =
                !TaskStates.isDesired(now) && before.task(now.getId()).filter(TaskStates::isDesired).isPresent();
        if (stopped && targets(before).contains(now.getId())) {
            assertThat(now.hasLeaving()).as(now.getId() + " leaves the routes before it stops").isTrue();
        }
    }

    /** Sends the complete routes to an agent that has a new session. */
    void begins(SimulatedAgent agent) {
        if (used) {
            tell(agent, world.log().state());
        }
    }

    private void tell(SimulatedAgent agent, ClusterState state) {
        String session = agent.session();
        if (!agent.connected() || agent.description().getTrafficAddress().isEmpty()) {
            return;
        }
        long delay = random.nextInt(world.faults().over() ? 500 : 30) == 0
                ? random.nextInt(12_000)
                : random.nextInt(random.nextInt(5) == 0 ? 1_500 : 50);
        world.timeline().after(delay, () -> {
            Taken taken = byNode.computeIfAbsent(agent.nodeId(), none -> new Taken());
            boolean newer = !taken.session.equals(session) || taken.index < state.index();
            if (agent.connected() && agent.session().equals(session) && newer) {
                taken.session = session;
                taken.index = state.index();
                taken.tasks = targets(state);
                world.timeline().after(random.nextInt(30), () -> world.withLeader(leader -> report(leader, agent)));
            }
        });
    }

    /** Forwards an agent's acknowledgement to the leader, but only while a stop is held. */
    private void report(SimulatedLeader leader, SimulatedAgent agent) {
        Taken taken = byNode.get(agent.nodeId());
        if (taken != null && agent.connected() && agent.session().equals(taken.session)
                && !HeldStops.awaitingRoutes(world.log().state()).isEmpty()) {
            leader.takenRoutes().record(ReportRequest.newBuilder().addObserved(NodeObservations.newBuilder()
                    .setNodeId(agent.nodeId())
                    .setSessionId(taken.session)
                    .setRoutesTaken(taken.index)).build());
        }
    }

    /** Resends all acknowledgements, as the managers do when they detect a new leader. */
    void elected(SimulatedLeader leader) {
        if (used) {
            world.timeline().after(random.nextInt(200),
                    () -> world.agents().forEach(agent -> report(leader, agent)));
        }
    }

    /** Checks I20 when an agent stops the task. */
    void checkStop(String taskId) {
        ClusterState state = world.log().state();
        Optional<Task> leaving = state.task(taskId).filter(Task::hasLeaving);
        if (leaving.isEmpty()
                || world.log().clock() - leaving.get().getLeaving().getClockMillis() >= HeldStops.MAX_HOLD_MILLIS) {
            return;
        }
        for (SimulatedAgent agent : world.agents()) {
            Taken taken = byNode.getOrDefault(agent.nodeId(), new Taken());
            boolean allTheTime = agent.connected() && agent.session().equals(taken.session)
                    && state.node(agent.nodeId()).map(Node::getSession)
                            .filter(session -> session.getId().equals(taken.session))
                            .map(Session::getOpenedClockMillis)
                            .filter(opened -> opened < leaving.get().getLeaving().getClockMillis())
                            .isPresent();
            assertThat(allTheTime && taken.tasks.contains(taskId))
                    .as(agent.nodeId() + " passes connections on to " + taskId + ", which stops").isFalse();
        }
    }
}
