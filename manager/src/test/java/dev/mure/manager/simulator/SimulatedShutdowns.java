package dev.mure.manager.simulator;

import dev.mure.manager.api.enrolment.LeaveCluster;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.LeaveClusterRequest;
import dev.mure.v1.Node;
import java.util.List;
import java.util.Random;

/** Reboots machines, and lets the first node leave the cluster. Both begin with a handover. */
final class SimulatedShutdowns {
    private static final int MAX_HANDOVER_MILLIS = 10_000;

    private final Simulation simulation;
    private final Random random;

    SimulatedShutdowns(Simulation simulation, long seed) {
        this.simulation = simulation;
        this.random = new Random(seed * 53);
    }

    void schedule(long untilMillis) {
        List<SimulatedAgent> agents = simulation.agents();
        for (long at = random.nextInt(30_000); at < untilMillis; at += random.nextInt(30_000)) {
            SimulatedAgent agent = agents.get(random.nextInt(agents.size()));
            simulation.timeline().after(at, () -> agent.reboot(random.nextInt(MAX_HANDOVER_MILLIS)));
        }
        // The first node is the only one that may stay away.
        if (random.nextInt(5) == 0) {
            simulation.timeline().after(random.nextLong(untilMillis), () -> leave(agents.getFirst()));
        }
    }

    private void leave(SimulatedAgent agent) {
        Coverage.record("leave");
        request(agent, LeaveClusterRequest.newBuilder().setHandOver(true));
        simulation.timeline().after(random.nextInt(MAX_HANDOVER_MILLIS), () -> finishLeave(agent));
    }

    /** Repeats the request until the node's tasks have stopped, as the agent does. */
    private void finishLeave(SimulatedAgent agent) {
        ClusterState state = simulation.log().state();
        boolean drained = state.node(agent.nodeId())
                .filter(node -> !node.getLeaving() || node.getAvailability() != Node.Availability.DRAIN).isEmpty();
        if (agent.isDead()) {
            return;
        }
        if (drained && state.tasksOnNode(agent.nodeId()).stream().allMatch(TaskStates::isTerminal)) {
            agent.failPermanently();
            request(agent, LeaveClusterRequest.newBuilder().setEnded(true));
        } else {
            request(agent, LeaveClusterRequest.newBuilder());
            simulation.timeline().after(2_000, () -> finishLeave(agent));
        }
    }

    private void request(SimulatedAgent agent, LeaveClusterRequest.Builder request) {
        simulation.requestIfAccepted(new LeaveCluster(agent.nodeId(), request.build()));
    }
}
