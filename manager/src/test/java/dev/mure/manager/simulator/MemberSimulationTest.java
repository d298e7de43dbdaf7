package dev.mure.manager.simulator;

import com.google.protobuf.util.Durations;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.RestartSlot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ServiceSpec;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates the members of a quorum system that stop slowly, while a user scales them, restarts single ones, and updates
 * them from a registry that is often away. Leaders die in between.
 */
@Tag("random")
class MemberSimulationTest {

    private static final String SERVICE = "db";
    private static final int ACTIONS = 24;
    private static final int SLOW_STOPS = 3;
    private static final long STEP_MILLIS = 5_000;

    @Test
    void membersLeaveInTurnRestartOnceAndOutlastARegistry() {
        SimulationKind.MEMBERS.runner().test();
    }

    static void run(long seed, boolean traced) {
        new Operator(Simulation.ofPlainCluster(seed, traced)).run();
    }

    private static final class Operator {

        private final Simulation simulation;
        private final Random random;
        private final int maxUnavailable;
        private final MemberOracle oracle;

        Operator(Simulation simulation) {
            this.simulation = simulation;
            this.random = simulation.random();
            this.maxUnavailable = 1 + random.nextInt(2);
            this.oracle = new MemberOracle(simulation, SERVICE, maxUnavailable);
        }

        void run() {
            simulation.faults().allowSlowStops(SLOW_STOPS);
            simulation.log().addListener(oracle::onApplied);
            simulation.start();
            simulation.advance(STEP_MILLIS);
            simulation.request(
                    new CreateService(SERVICE, randomSpec(), new RequestLogin(Optional.empty()), ResolvedImage.NONE));
            watch(60_000);
            for (int step = 1; step <= ACTIONS; step++) {
                act(step);
                if (random.nextInt(4) == 0) {
                    simulation.changeLeader();
                }
                watch(random.nextLong(List.of(300, 10_000, 200_000).get(random.nextInt(3))));
            }
            watch(STEP_MILLIS);
            simulation.faults().restoreRegistry();
            simulation.updateImage(SERVICE, state().currentRevision(state().service(SERVICE).orElseThrow())
                    .orElseThrow().getTask().getContainer().getImage());
            Quiescence quiescence = new Quiescence(simulation);
            long deadline = simulation.timeline().now() + simulation.faults().slowStopMillis();
            do {
                watch(60_000);
            } while (!quiescence.isReached() && simulation.timeline().now() < deadline);
            quiescence.check();
            oracle.checkRestartsDone();
            simulation.withLeader(SimulatedLeader::checkNothingMissed);
        }

        private ServiceSpec randomSpec() {
            ServiceSpec.Builder spec = ServiceSpec.newBuilder().setName(SERVICE);
            spec.getReplicatedBuilder().setReplicas(5);
            spec.getMaxUnavailableBuilder().setCount(maxUnavailable);
            spec.getUpdateBuilder().getParallelismBuilder().setCount(1 + random.nextInt(2));
            ContainerSpec.Builder container = spec.getTaskBuilder().getContainerBuilder()
                    .setImage(SimulatedImage.GOOD.tagged(0))
                    .setStopGracePeriod(Durations.fromMillis(simulation.faults().graceMillis()));
            if (random.nextBoolean()) {
                container.setHostname("db{{.Task.Slot}}");
            } else {
                container.addEnv("ID={{.Task.Slot}}");
            }
            return spec.build();
        }

        private void act(int step) {
            switch (random.nextInt(8)) {
                case 0, 1 -> {
                    int replicas = 1 + random.nextInt(6);
                    simulation.updateIfAccepted(SERVICE, spec -> spec.getReplicatedBuilder().setReplicas(replicas));
                }
                case 2, 3 -> {
                    RestartSlot restart = new RestartSlot(SERVICE + "." + (1 + random.nextInt(4)), simulation.ids());
                    simulation.requestIfAccepted(restart);
                    simulation.requestIfAccepted(restart);
                }
                case 4 -> release(step);
                case 5 -> {
                    release(step);
                    watch(random.nextLong(2 * STEP_MILLIS));
                    simulation.faults().takeRegistryAway(SimulatedImage.GOOD.tagged(ACTIONS + step));
                    release(ACTIONS + step);
                }
                default -> simulation.faults().restoreRegistry();
            }
        }

        private void release(int tag) {
            simulation.updateIfAccepted(SERVICE,
                    spec -> spec.getTaskBuilder().getContainerBuilder().setImage(SimulatedImage.GOOD.tagged(tag)));
        }

        private void watch(long millis) {
            for (long left = millis; left > 0; left -= STEP_MILLIS) {
                simulation.advance(Math.min(left, STEP_MILLIS));
                oracle.checkSlots();
            }
        }

        private ClusterState state() {
            return simulation.log().state();
        }
    }
}
