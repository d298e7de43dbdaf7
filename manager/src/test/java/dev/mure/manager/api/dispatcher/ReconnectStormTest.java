package dev.mure.manager.api.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.NodeMutations;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.node.ReconnectStorm;
import dev.mure.manager.state.store.NodeSessions;
import dev.mure.node.ReconnectSchedule;
import dev.mure.node.ReconnectSchedule.Failure;
import dev.mure.v1.LoseSession;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PutNode;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Lets the leader's host die while it holds four of five sessions, in simulated time. The agents' schedule, the
 * managers' timeouts and the planners are the real ones. Modelled are the network, the election, and the time that
 * handshakes and commits take.
 */
@Tag("long")
@Tag("nodes")
class ReconnectStormTest {

    private static final String DEAD_LEADER = "m1";
    private static final long STEP_MILLIS = 50;
    private static final long LIMIT_MILLIS = 600_000;
    /** An agent's timeout to connect; the reconnect window is added for the welcome. */
    private static final long TIMEOUT_MILLIS = 5_000;
    private static final long MAX_HANDSHAKE_QUEUE_MILLIS = 1_000;

    private enum Phase {
        SERVED, BACKING_OFF, CONNECTING, OPENING
    }

    private static final class Agent {
        final String nodeId;
        final ReconnectSchedule schedule;
        String manager;
        Phase phase = Phase.SERVED;
        /** When the phase ends unless something happens. */
        long untilMillis = Long.MAX_VALUE;
        int attempts;

        Agent(String nodeId, String manager, Random random) {
            this.nodeId = nodeId;
            this.manager = manager;
            schedule = new ReconnectSchedule(List.of(DEAD_LEADER, "m2", "m3"), List.of(), Duration.ofMillis(50),
                    Duration.ofSeconds(2), random);
        }

        void enter(Phase next, long endMillis) {
            phase = next;
            untilMillis = endMillis;
        }
    }

    private record Attempt(Agent agent, int number, long startMillis) {

        boolean isAbandoned() {
            return agent.attempts != number || agent.phase == Phase.BACKING_OFF;
        }
    }

    private final Random random = new Random(1);
    private final Scenario cluster = Scenario.nodes(0);
    private final List<Agent> agents = new ArrayList<>();
    private final Map<String, Deque<Attempt>> handshakes =
            new TreeMap<>(Map.of("m2", new ArrayDeque<>(), "m3", new ArrayDeque<>()));
    private final List<Attempt> queuedOpenings = new ArrayList<>();
    private final List<Attempt> committingOpenings = new ArrayList<>();
    private long now;
    private boolean hasLeader;
    private int healthySessionsLost;

    @ParameterizedTest(name = "{0} nodes, election {1} ms, handshake {2} ms, commit {3} ms: all back within {4} s")
    @CsvSource({"10, 1500, 50, 50, 5", "100, 2000, 25, 100, 8", "1000, 2000, 10, 100, 20", "1000, 8000, 25, 2000, 40",
        "1000, 8000, 100, 4000, 90", "300, 3000, 250, 3000, 90"})
    void allAgentsReturnAndNoNodeIsMarkedDown(int nodes, long electionMillis, long handshakeMillis, long commitMillis,
            int withinSeconds) {
        startCluster(nodes);
        for (; now < LIMIT_MILLIS && !areAllBack(); now += STEP_MILLIS) {
            runElection(electionMillis);
            agents.forEach(this::runAgent);
            long finishedHandshakes = (now + STEP_MILLIS) / handshakeMillis - now / handshakeMillis;
            handshakes.values().forEach(queue -> finishHandshakes(queue, finishedHandshakes));
            if (hasLeader && now % commitMillis == 0) {
                commitOpenings();
            }
            assertThat(cluster.state().nodes()).as("after %d ms", now)
                    .noneMatch(node -> node.getState() == NodeState.NODE_STATE_DOWN);
        }

        assertThat(now).isLessThanOrEqualTo(withinSeconds * 1_000L);
        assertThat(healthySessionsLost).isZero();
        assertThat(cluster.state().nodes()).allMatch(NodeSessions::isConnected);
    }

    private void startCluster(int nodes) {
        List<Mutation.Builder> mutations = new ArrayList<>();
        for (int i = 0; i < nodes; i++) {
            Agent agent = new Agent("n" + i, i % 5 > 0 ? DEAD_LEADER : "m" + (2 + i % 2), random);
            agents.add(agent);
            mutations.add(Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId(agent.nodeId)
                    .setName(agent.nodeId).setAvailability(Node.Availability.ACTIVE)));
            mutations.add(opening(agent));
        }
        commit(mutations);
        cluster.advance(60_000);
        for (Agent agent : agents) {
            agent.schedule.setWindow(ReconnectStorm.window(cluster.state()));
            if (agent.manager.equals(DEAD_LEADER)) {
                // The agent gives up four seconds after the last reply to a heartbeat.
                agent.untilMillis = 3_000L + random.nextInt(1_000);
            }
        }
    }

    private boolean areAllBack() {
        return agents.stream().allMatch(agent -> agent.phase == Phase.SERVED && !agent.manager.equals(DEAD_LEADER));
    }

    private void runElection(long electionMillis) {
        if (hasLeader) {
            cluster.advance(STEP_MILLIS);
        } else if (now >= electionMillis) {
            hasLeader = true;
            cluster.advanceWithoutLeader(now).leaderChange();
            commit(cluster.state().nodes().stream()
                    .filter(node -> node.getSession().getManagerId().equals(DEAD_LEADER))
                    .map(node -> Mutation.newBuilder().setLoseSession(
                            LoseSession.newBuilder().setNodeId(node.getId()).setSessionId(node.getSession().getId())))
                    .toList());
        } else if (TimeUnit.MILLISECONDS.toNanos(now) > new SessionTiming().leaderlessTimeoutNanos(cluster.state())) {
            for (Agent agent : agents) {
                if (agent.phase == Phase.SERVED && !agent.manager.equals(DEAD_LEADER)) {
                    healthySessionsLost++;
                    backOff(agent, agent.schedule.afterSession(agent.manager, Failure.REFUSED));
                }
            }
        }
    }

    private void runAgent(Agent agent) {
        if (now < agent.untilMillis) {
            return;
        }
        switch (agent.phase) {
            case SERVED -> backOff(agent, agent.schedule.afterSession(agent.manager, Failure.SILENT));
            case CONNECTING, OPENING -> fail(agent, Failure.SILENT);
            case BACKING_OFF -> connect(agent);
        }
    }

    private void connect(Agent agent) {
        agent.manager = agent.schedule.next();
        agent.attempts++;
        agent.enter(Phase.CONNECTING, now + TIMEOUT_MILLIS);
        Deque<Attempt> queue = handshakes.get(agent.manager);
        if (queue == null) {
            return; // The dead leader never responds.
        }
        if (!queue.isEmpty() && now - queue.getFirst().startMillis() > MAX_HANDSHAKE_QUEUE_MILLIS) {
            fail(agent, Failure.REFUSED);
        } else {
            queue.add(new Attempt(agent, agent.attempts, now));
        }
    }

    private void finishHandshakes(Deque<Attempt> queue, long count) {
        queue.removeIf(Attempt::isAbandoned);
        for (int i = 0; i < count && !queue.isEmpty(); i++) {
            Attempt attempt = queue.removeFirst();
            if (hasLeader) {
                attempt.agent().enter(Phase.OPENING,
                        now + TIMEOUT_MILLIS + attempt.agent().schedule.window().toMillis());
                queuedOpenings.add(attempt);
            } else {
                fail(attempt.agent(), Failure.REFUSED);
            }
        }
    }

    /** One report is in flight at a time, so an opening waits for up to two commits. */
    private void commitOpenings() {
        committingOpenings.removeIf(Attempt::isAbandoned);
        commit(committingOpenings.stream().map(attempt -> opening(attempt.agent())).toList());
        committingOpenings.forEach(attempt -> attempt.agent().enter(Phase.SERVED, Long.MAX_VALUE));
        committingOpenings.clear();
        committingOpenings.addAll(queuedOpenings);
        queuedOpenings.clear();
    }

    private void fail(Agent agent, Failure failure) {
        backOff(agent, agent.schedule.afterAttempt(agent.manager, failure));
    }

    private void backOff(Agent agent, Duration delay) {
        agent.enter(Phase.BACKING_OFF, now + delay.toMillis());
    }

    private static Mutation.Builder opening(Agent agent) {
        return Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId(agent.nodeId)
                .setSessionId(agent.nodeId + "-" + agent.attempts).setManagerId(agent.manager)
                .setDescription(NodeMutations.agent()));
    }

    private void commit(List<Mutation.Builder> mutations) {
        if (!mutations.isEmpty()) {
            cluster.commit(mutations.toArray(Mutation.Builder[]::new));
        }
    }
}
