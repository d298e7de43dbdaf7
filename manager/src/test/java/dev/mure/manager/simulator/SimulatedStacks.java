package dev.mure.manager.simulator;

import dev.mure.manager.operations.stack.StackDecisions;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.StackStep;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * Repeatedly deploys, rolls back and removes a stack, in one of six histories. Checks that every stack deployment
 * eventually finishes. Uses its own random source, so that other histories do not depend on it.
 */
final class SimulatedStacks {

    private static final String NAME = "shop";
    private static final List<String> SERVICES = List.of("shop_db", "shop_web", "shop_proxy");

    /** Alternative name of the first service, which has the volume. */
    private static final String RENAMED = "shop_store";

    private final Trace trace;
    private final IdSource ids;
    private final Random random;
    private boolean enabled;
    private final boolean withVolume;

    SimulatedStacks(long seed, Trace trace, IdSource ids) {
        this.trace = trace;
        this.ids = ids;
        enabled = seed % 6 == 1;
        withVolume = seed % 4 == 3;
        random = new Random(seed * 37);
    }

    /** Occasionally deploys, rolls back or removes the stack. */
    Optional<List<Mutation>> randomAction(ClusterState state, long nowMillis) {
        if (!enabled || random.nextInt(5) > 0) {
            return Optional.empty();
        }
        int roll = random.nextInt(10);
        Decision<?> decision = roll < 7
                ? StackDecisions.deploy(randomDeployment(), ids)
                : roll < 9 ? StackDecisions.rollBack(NAME, ids) : StackDecisions.remove(NAME, ids);
        try {
            return Optional.of(decision.decide(state, nowMillis).mutations());
        } catch (RejectedException rejection) {
            trace.log(() -> "refused: " + rejection.getMessage());
            return Optional.empty();
        }
    }

    private DeployStackRequest randomDeployment() {
        StackSpec.Builder stack = StackSpec.newBuilder().setName(NAME);
        String database = random.nextInt(3) == 0 ? RENAMED : SERVICES.getFirst();
        for (int i = 0; i < SERVICES.size(); i++) {
            if (i == 0 || random.nextInt(4) > 0) {
                StackService.Builder service =
                        stack.addServicesBuilder().setSpec(randomSpec(i == 0 ? database : SERVICES.get(i)));
                if (i == 0 && withVolume) {
                    service.getSpecBuilder().getTaskBuilder().getContainerBuilder().addMountsBuilder()
                            .setType(Mount.Type.VOLUME).setSource("shop_data").setTarget("/data");
                }
                if (i > 0 && random.nextBoolean()) {
                    service.addDependsOn(database);
                }
            }
        }
        return DeployStackRequest.newBuilder().setStack(stack).setPrune(random.nextBoolean()).build();
    }

    private ServiceSpec randomSpec(String name) {
        SimulatedImage image = random.nextInt(3) == 0 ? SimulatedImage.random(random) : SimulatedImage.GOOD;
        return ServiceSpec.newBuilder()
                .setName(name)
                .setReplicated(ReplicatedMode.newBuilder().setReplicas(1 + random.nextInt(3)))
                .setTask(TaskSpec.newBuilder()
                        .setContainer(ContainerSpec.newBuilder().setImage(image.tagged(random.nextInt(3)))))
                .build();
    }

    /** Returns the mutations with which the leader advances the deployment. */
    List<Mutation> advance(ClusterState state, long nowMillis) {
        return enabled ? StackDecisions.reconcileNext(state, ids, nowMillis) : List.of();
    }

    /** Lets the leader advance the stacks that a test deploys itself. */
    void enable() {
        enabled = true;
    }

    boolean isDeploying(ClusterState state) {
        return enabled && ObservedRollouts.isAnyStackChanging(state);
    }

    /**
     * Adds the problems that remain at quiescence. A deployment may keep waiting while the update of one of its
     * services is paused, or waits for a move.
     */
    void inspect(ClusterState state, List<String> problems) {
        for (NamedObject stack : state.objects(KindCase.STACK)) {
            boolean waits = stack.getStack().getRollout().getStepsList()
                    .stream()
                    .map(StackStep::getServiceName)
                    .flatMap(name -> state.serviceByName(name).stream())
                    .anyMatch(service -> state.rollout(service.getId()).filter(ObservedRollouts::isPaused).isPresent()
                            || Quiescence.updateAwaitsMove(state, service));
            if (isDeploying(state) && !waits) {
                problems.add("stack is still " + stack.getStack().getRollout().getState());
            }
        }
    }
}
