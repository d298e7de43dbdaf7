package dev.mure.manager.simulator;

import com.google.protobuf.util.Durations;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.LifecycleHook;
import dev.mure.v1.Node;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates a worker whose tasks need up to 30 minutes to stop, and as long for their hooks, through updates, rollbacks, drains and elections. Every
 * release is good.
 */
@Tag("random")
class SlowStopSimulationTest {

    private static final String SERVICE = "worker";
    private static final LifecycleHook HOOK = LifecycleHook.newBuilder().addCommand("hand-over").build();
    private static final int ACTIONS = 10;
    /** Enough for an election, or for a decision to reach an agent. */
    private static final long STEP_MILLIS = 5_000;

    @Test
    void noAbandonedReleaseStartsAndNoWaitFails() {
        SimulationKind.WORKERS.runner().test();
    }

    static void run(long seed, boolean traced) {
        new Operator(Simulation.ofPlainCluster(seed, traced)).run();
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
            if (random.nextBoolean()) {
                spec.getTaskBuilder().addPreStop(HOOK);
            }
            for (UpdateConfig.Builder policy : List.of(spec.getUpdateBuilder(), spec.getRollbackBuilder())) {
                policy.setOrder(random.nextInt(3) == 0 ? UpdateConfig.Order.START_FIRST : UpdateConfig.Order.STOP_FIRST)
                        .getParallelismBuilder().setCount(parallelism);
            }
            return spec.build();
        }

        private void act(String nextImage) {
            boolean updating = state().rollout(SERVICE).filter(ObservedRollouts::isUnfinishedUpdate).isPresent();
            long revision = state().service(SERVICE).orElseThrow().getRevision();
            switch (random.nextInt(6)) {
                case 0 -> simulation.changeLeader();
                case 1 -> toggleDrain();
                case 2 -> {
                    if (updating) {
                        simulation.rollBack(SERVICE);
                        recordAbandoned(revision);
                    }
                }
                case 3 -> toggleHooks(revision);
                default -> {
                    simulation.updateImage(SERVICE, nextImage);
                    if (updating) {
                        recordAbandoned(revision);
                    }
                }
            }
        }

        private void toggleHooks(long revision) {
            boolean wanted = state().revision(SERVICE, revision).orElseThrow().getTask().getPreStopCount() == 0;
            simulation.updateTask(SERVICE,
                    task -> task.clearPreStop().addAllPreStop(wanted ? List.of(HOOK) : List.of()));
            watch(STEP_MILLIS);
            Invariant.HOOKS_APPLY_IN_PLACE.check(state().service(SERVICE).orElseThrow().getRevision() == revision,
                    "a change of hooks creates a revision", revision);
            containers().filter(SimulatedContainer::isAlive).forEach(container -> Invariant.HOOKS_APPLY_IN_PLACE
                    .check(container.hooks.isEmpty() != wanted, "a task keeps its old hooks", container.task));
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
                abandoned.forEach(next -> Invariant.ABANDONED_NEVER_STARTS.check(!next.started,
                        "a task of an abandoned release starts", next.task));
                state().rollout(SERVICE).ifPresent(rollout -> Invariant.SLOW_STOP_FAILS_NOTHING
                        .check(!ObservedRollouts.isPaused(rollout), "a good release is paused", rollout));
                long accepting = containers().filter(container -> container.isAlive() && !container.stopping).count();
                Invariant.DISRUPTION_BUDGET.check(accepting >= replicas - parallelism, "too few workers accept jobs",
                        accepting);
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
