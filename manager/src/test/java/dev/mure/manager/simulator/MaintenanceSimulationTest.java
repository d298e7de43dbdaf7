package dev.mure.manager.simulator;

import com.google.protobuf.util.Durations;
import dev.mure.manager.operations.stack.StackDecisions;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates maintenance windows: a deployment scales two services to 0 and runs a migration, which one of them depends
 * on only through a third. Tasks stop slowly, migrations fail, deployments are repeated, and leaders die.
 */
@Tag("random")
class MaintenanceSimulationTest {

    @Test
    void noMigrationRunsBesideAServiceThatIsScaledToZero() {
        SimulationKind.MAINTENANCE.runner().test();
    }

    static void run(long seed, boolean traced) {
        new Operator(Simulation.ofPlainCluster(seed, traced)).run();
    }

    private static final class Operator {
        private static final String STACK = "shop";
        private static final int WINDOWS = 3;
        private static final int REPLICAS = 2;

        private final Simulation simulation;
        private final Random random;
        private int release;

        Operator(Simulation simulation) {
            this.simulation = simulation;
            this.random = simulation.random();
        }

        void run() {
            simulation.faults().allowSlowStops(WINDOWS);
            simulation.stacks().enable();
            simulation.start();
            simulation.advance(5_000);
            for (int i = 0; i < WINDOWS; i++) {
                deploy(REPLICAS, SimulatedImage.COMPLETES.tagged(++release));
                finish("");
                requireClients(2 * REPLICAS);
                maintain();
            }
        }

        private void maintain() {
            boolean fails = random.nextInt(3) == 0;
            String migration = (fails ? SimulatedImage.CRASHES : SimulatedImage.COMPLETES).tagged(++release);
            deploy(0, migration);
            for (int i = 0; i < 3; i++) {
                pass(random.nextInt(1_500), migration);
                if (random.nextBoolean()) {
                    simulation.changeLeader();
                } else if (!fails) {
                    deploy(0, migration);
                }
            }
            finish(migration);
            requireClients(fails ? 2 * REPLICAS : 0);
        }

        private void deploy(int replicas, String migration) {
            StackSpec.Builder stack = StackSpec.newBuilder().setName(STACK);
            add(stack, "migrate", migration).getSpecBuilder().setReplicatedJob(ReplicatedJobMode.getDefaultInstance());
            add(stack, "cache", SimulatedImage.GOOD.tagged(release)).addDependsOn(STACK + "_migrate");
            for (String dependency : List.of("migrate", "cache")) {
                StackService.Builder client = add(stack, "client-of-" + dependency, SimulatedImage.GOOD.tagged(release))
                        .addDependsOn(STACK + '_' + dependency);
                client.getSpecBuilder().getReplicatedBuilder().setReplicas(replicas);
                client.getSpecBuilder().getTaskBuilder().getContainerBuilder().addEnv("CLIENT=1");
            }
            while (simulation.leader().isEmpty()) {
                pass(100, replicas == 0 ? migration : "");
            }
            simulation.request(
                    StackDecisions.deploy(DeployStackRequest.newBuilder().setStack(stack).build(), simulation.ids()));
            pass(1_000, replicas == 0 ? migration : "");
        }

        private StackService.Builder add(StackSpec.Builder stack, String name, String image) {
            StackService.Builder service = stack.addServicesBuilder();
            service.getSpecBuilder().setName(STACK + '_' + name).getTaskBuilder().getContainerBuilder().setImage(image)
                    .setStopGracePeriod(Durations.fromMillis(simulation.faults().graceMillis()));
            return service;
        }

        private void finish(String migration) {
            long deadline = simulation.timeline().now() + simulation.faults().slowStopMillis() + 1_800_000;
            do {
                pass(10_000, migration);
            } while (ObservedRollouts.isAnyStackChanging(simulation.log().state())
                    && simulation.timeline().now() < deadline);
            Invariant.CONVERGENCE.check(!ObservedRollouts.isAnyStackChanging(simulation.log().state()),
                    "a deployment does not end");
        }

        private void requireClients(int count) {
            long serving = clients().stream().filter(SimulatedContainer::shouldRun).count();
            Invariant.CONVERGENCE.check(serving == count, "the services do not have their replicas", serving, count);
        }

        /** @param migration the image that must not run beside a client; empty for none */
        private void pass(int millis, String migration) {
            long until = simulation.timeline().now() + millis;
            while (simulation.timeline().step(until)) {
                if (alive().stream().anyMatch(container -> container.imageReference().equals(migration))) {
                    Invariant.STOPPED_BEFORE_JOB.check(clients().isEmpty(),
                            "a job runs beside a dependent that is scaled to 0", migration);
                }
            }
        }

        private List<SimulatedContainer> clients() {
            return alive().stream().filter(container -> container.spec.getContainer().getEnvCount() > 0).toList();
        }

        private List<SimulatedContainer> alive() {
            return simulation.agents().stream().flatMap(agent -> agent.containers().stream())
                    .filter(SimulatedContainer::isAlive).toList();
        }
    }
}
