package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.planning.rollout.Rollback;
import dev.mure.manager.planning.rollout.RollbackTargets;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates a worker whose tasks need up to 30 minutes to stop, through updates, rollbacks, drains and elections. Every
 * release is good. {@code -Dmure.sim.workers=N} sets the number of histories, and {@code -Dmure.seed=N} the seed of the
 * first. {@code -Dmure.sim.seed=N} replays one history with a readable trace.
 */
@Tag("random")
class SlowStopSimulationTest {

    private static final int HISTORIES = Integer.getInteger("mure.sim.workers", 20);
    private static final long FIRST_SEED = Long.getLong("mure.seed", 1);
    private static final String SERVICE = "worker";
    private static final int ACTIONS = 10;
    /** Enough for an election, or for a decision to reach an agent. */
    private static final long STEP_MILLIS = 5_000;

    @Test
    void noAbandonedReleaseStartsAndNoWaitFails() {
        Long singleSeed = Long.getLong("mure.sim.seed");
        if (singleSeed != null) {
            int _ = run(singleSeed, true);
        } else {
            assertThat(LongStream.range(FIRST_SEED, FIRST_SEED + HISTORIES).map(seed -> run(seed, false)).sum())
                    .as("tasks whose release was abandoned while they waited").isPositive();
        }
    }

    private static int run(long seed, boolean traced) {
        Simulation simulation = Simulation.ofPlainCluster(seed, traced);
        try {
            Operator operator = new Operator(simulation);
            operator.run();
            return operator.abandoned.size();
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("-Dmure.sim.seed=" + seed + ": " + e.getMessage(), e);
        } finally {
            System.out.print(simulation.traceOutput());
        }
    }

    private static final class Operator {

        private final Simulation simulation;
        private final Random random;
        private final int replicas;
        private final int parallelism;
        private final List<SimulatedContainer> abandoned = new ArrayList<>();

        Operator(Simulation simulation) {
            this.simulation = simulation;
            this.random = simulation.random();
            this.replicas = 1 + random.nextInt(5);
            this.parallelism = 1 + random.nextInt(2);
        }

        void run() {
            simulation.faults().allowSlowStops(ACTIONS);
            simulation.start();
            simulation.advance(STEP_MILLIS);
            simulation.request(
                    new CreateService(SERVICE, randomSpec(), new RequestLogin(Optional.empty()), ResolvedImage.NONE));
            simulation.advance(60_000);
            for (int release = 1; release <= ACTIONS; release++) {
                act(SimulatedImage.GOOD.tagged(release));
                watch(STEP_MILLIS + random.nextLong(random.nextBoolean() ? 60_000 : 20 * 60_000));
            }
            Quiescence quiescence = new Quiescence(simulation);
            long deadline = simulation.timeline().now() + simulation.faults().slowStopMillis();
            while (!quiescence.isReached() && simulation.timeline().now() < deadline) {
                watch(60_000);
            }
            quiescence.check();
        }

        private ServiceSpec randomSpec() {
            ServiceSpec.Builder spec = ServiceSpec.newBuilder().setName(SERVICE);
            spec.getReplicatedBuilder().setReplicas(replicas);
            spec.getTaskBuilder().getContainerBuilder().setImage(SimulatedImage.GOOD.tagged(0))
                    .setStopGracePeriod(Durations.fromMillis(simulation.faults().graceMillis()));
            for (UpdateConfig.Builder policy : List.of(spec.getUpdateBuilder(), spec.getRollbackBuilder())) {
                policy.setOrder(random.nextInt(3) == 0 ? UpdateConfig.Order.START_FIRST : UpdateConfig.Order.STOP_FIRST)
                        .getParallelismBuilder().setCount(parallelism);
            }
            return spec.build();
        }

        private void act(String nextImage) {
            boolean updating = state().rollout(SERVICE).filter(RolloutStates::isUnfinishedUpdate).isPresent();
            long revision = state().service(SERVICE).orElseThrow().getRevision();
            switch (random.nextInt(5)) {
                case 0 -> simulation.changeLeader();
                case 1 -> toggleDrain();
                case 2 -> {
                    if (updating) {
                        simulation.leader().orElseThrow().decideForUser((state, now) -> {
                            Service service = state.service(SERVICE).orElseThrow();
                            Revision target = new RollbackTargets(state, service).manualTarget().orElseThrow();
                            return Rollback.manuallyTo(state, service, target, false, now);
                        });
                        recordAbandoned(revision);
                    }
                }
                default -> {
                    simulation.updateImage(SERVICE, nextImage);
                    if (updating) {
                        recordAbandoned(revision);
                    }
                }
            }
        }

        private void toggleDrain() {
            Node node = state().node(simulation.agents().getFirst().nodeId()).orElseThrow();
            simulation.setAvailability(node.getId(),
                    node.getAvailability() == Node.Availability.DRAIN
                            ? Node.Availability.ACTIVE
                            : Node.Availability.DRAIN);
        }

        /** Records the revision's containers whose predecessors still run when the news must have arrived. */
        private void recordAbandoned(long revision) {
            List<SimulatedContainer> waiting = containers()
                    .filter(container -> container.task.getRevision() == revision && !container.started).toList();
            List<SimulatedContainer> stopping = containers().filter(container -> container.stopping).toList();
            watch(STEP_MILLIS);
            for (SimulatedContainer next : waiting) {
                if (stopping.stream().anyMatch(old -> old.isAlive() && old.task.getSlot() == next.task.getSlot())) {
                    abandoned.add(next);
                }
            }
        }

        private void watch(long millis) {
            for (long passed = 0; passed < millis; passed += STEP_MILLIS) {
                simulation.advance(STEP_MILLIS);
                assertThat(abandoned.stream().filter(next -> next.started).map(next -> next.task.getId()))
                        .as("started tasks of abandoned releases").isEmpty();
                assertThat(state().rollout(SERVICE).filter(RolloutStates::isPaused).map(Rollout::getMessage)).isEmpty();
                assertThat(containers().filter(container -> container.isAlive() && !container.stopping).count())
                        .as("workers that accept jobs").isGreaterThanOrEqualTo(replicas - parallelism);
            }
            simulation.withLeader(SimulatedLeader::checkNothingMissed);
        }

        private Stream<SimulatedContainer> containers() {
            return simulation.agents().stream().flatMap(agent -> agent.containers().stream());
        }

        private ClusterState state() {
            return simulation.log().state();
        }
    }
}
