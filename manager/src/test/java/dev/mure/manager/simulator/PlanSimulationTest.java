package dev.mure.manager.simulator;

import dev.mure.manager.api.control.service.ServicePlans;
import dev.mure.manager.operations.service.ControlRollout;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.operations.stack.DeployStack;
import dev.mure.manager.operations.stack.RollBackStack;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.AbortRollout;
import dev.mure.v1.ControlRolloutRequest;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.PauseRollout;
import dev.mure.v1.PlanRolloutRequest;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.PlannedWave;
import dev.mure.v1.PromoteRollout;
import dev.mure.v1.ResumeRollout;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackChange;
import dev.mure.v1.StackSpec;
import dev.mure.v1.StepRollout;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateServiceRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates a user who reads the plan of every action before performing it, in a cluster without faults. The user often
 * leaves a rollout at a pause, so that the next plan starts from there.
 */
@Tag("random")
class PlanSimulationTest {

    private static final String STACK = "shop";
    private static final String WEB = "shop_web";
    private static final String SOLO = "solo";
    private static final int ACTIONS = 40;
    private static final long STEP_MILLIS = 20_000;
    private static final int MAX_STEPS = 60;

    @Test
    void everyPlanComesTrue() {
        SimulationKind.PLANS.runner().test();
    }

    /** Returns the actions that a run must have compared with their plans. */
    static List<String> goals() {
        return Stream.of("update", "scale", "restart", "rollback", "return", "PROMOTE", "ABORT", "RESUME", "STEP",
                "PAUSE", "deploy", "stack rollback", "stack return").map(action -> "plan of " + action).toList();
    }

    static void run(long seed, boolean traced) {
        new User(Simulation.ofPlainCluster(seed, traced)).run();
    }

    private static final class User {

        private final Simulation simulation;
        private final Random random;
        /** The services in the stack's files. */
        private final List<ServiceSpec.Builder> files = new ArrayList<>();
        private int lastTag;

        User(Simulation simulation) {
            this.simulation = simulation;
            this.random = simulation.random();
        }

        void run() {
            simulation.skipIndexChecks();
            simulation.stacks().enable();
            simulation.start();
            simulation.advance(STEP_MILLIS);
            simulation.request(new CreateService(SOLO, withStages(spec(SOLO)).build(),
                    new RequestLogin(Optional.empty()), ResolvedImage.NONE));
            settle();
            ServiceSpec.Builder job = spec("shop_migrate");
            job.getReplicatedJobBuilder().setTotalCompletions(1 + random.nextInt(2));
            release(job);
            files.addAll(List.of(spec("shop_agent").setGlobal(GlobalMode.getDefaultInstance()), job,
                    withStages(spec(WEB)), spec("shop_worker")));
            for (int i = 0; i < ACTIONS; i++) {
                try {
                    act(i == 0 ? 0 : random.nextInt(16));
                } catch (RejectedException rejection) {
                    simulation.trace().log(() -> "refused: " + rejection.getMessage());
                }
            }
        }

        private ServiceSpec.Builder spec(String name) {
            ServiceSpec.Builder spec = ServiceSpec.newBuilder().setName(name);
            spec.getReplicatedBuilder().setReplicas(2 + random.nextInt(4));
            release(spec);
            return spec;
        }

        private ServiceSpec.Builder withStages(ServiceSpec.Builder spec) {
            UpdateConfig.Builder update = spec.getUpdateBuilder()
                    .setOrder(random.nextBoolean() ? UpdateConfig.Order.START_FIRST : UpdateConfig.Order.STOP_FIRST);
            update.getParallelismBuilder().setCount(1 + random.nextInt(2));
            if (random.nextInt(4) > 0) {
                update.getCanaryBuilder().setCount(1);
            }
            if (random.nextBoolean()) {
                update.addPauseAfterBuilder().setCount(3);
            }
            return spec;
        }

        private void release(ServiceSpec.Builder spec) {
            spec.getTaskBuilder().getContainerBuilder().setImage(
                    (spec.hasReplicatedJob() ? SimulatedImage.COMPLETES : SimulatedImage.GOOD).tagged(++lastTag));
        }

        private void act(int choice) throws RejectedException {
            Service service = chooseService();
            String name = service.getName();
            boolean paused = isPaused(name);
            switch (choice) {
                case 0, 1, 2 -> deploy();
                case 3 -> rollBackStack(0);
                case 4 -> rollBackStack(1 + random.nextInt(5));
                case 5 -> update("update", service, this::edit);
                case 6, 7 -> update("scale", service, this::scale);
                case 8 -> update("restart", service,
                        spec -> spec.getTaskBuilder().setForceUpdate(spec.getTask().getForceUpdate() + 1));
                case 9 -> rollBack(name, 0);
                case 10 -> rollBack(name, 1 + random.nextLong(service.getRevision()));
                case 11 -> pauseMidway();
                default -> {
                    if (paused) {
                        control(randomControl(name));
                    } else {
                        update("update", service, this::release);
                    }
                }
            }
        }

        /** Prefers the services that have stages, and among those the paused ones. */
        private Service chooseService() {
            List<Service> all = state().services().stream().filter(service -> !service.getRemoved()).toList();
            Predicate<Service> preferred = switch (random.nextInt(4)) {
                case 0 -> _ -> true;
                case 1 -> service -> List.of(WEB, SOLO).contains(service.getName());
                default -> service -> isPaused(service.getName());
            };
            List<Service> chosen = all.stream().anyMatch(preferred) ? all.stream().filter(preferred).toList() : all;
            return chosen.get(random.nextInt(chosen.size()));
        }

        private void edit(ServiceSpec.Builder spec) {
            switch (random.nextInt(5)) {
                case 0 -> spec.getTaskBuilder().getContainerBuilder().setDir("/" + random.nextInt(2));
                case 1 -> {
                    spec.getLabelsBuilderList().stream().filter(label -> label.getKey().equals("tier")).findFirst()
                            .orElseGet(spec::addLabelsBuilder).setKey("tier").setValue("t" + random.nextInt(2));
                }
                case 2 -> spec.getTaskBuilder().getPlacementBuilder().clearConstraints()
                        .addConstraints("node.id!=node" + (1 + random.nextInt(2)));
                case 3 -> scale(spec);
                default -> {
                    release(spec);
                    scale(spec);
                }
            }
        }

        private void scale(ServiceSpec.Builder spec) {
            if (spec.hasReplicated()) {
                spec.getReplicatedBuilder().setReplicas(random.nextInt(7));
            }
        }

        private ControlRolloutRequest randomControl(String name) {
            ControlRolloutRequest.Builder request = ControlRolloutRequest.newBuilder().setService(name);
            return (switch (random.nextInt(4)) {
                case 0 -> request.setPromote(PromoteRollout.getDefaultInstance());
                case 1 -> request.setAbort(AbortRollout.getDefaultInstance());
                case 2 -> request.setStep(StepRollout.newBuilder().setSlots(1 + random.nextInt(2)));
                default -> request.setResume(ResumeRollout.getDefaultInstance());
            }).build();
        }

        private void update(String action, Service service, Consumer<ServiceSpec.Builder> change)
                throws RejectedException {
            ServiceSpec.Builder spec = new ServiceViews(state()).spec(service).toBuilder();
            change.accept(spec);
            UpdateServiceRequest request = UpdateServiceRequest.newBuilder().setService(service.getId())
                    .setSpecVersion(service.getSpecVersion()).setSpec(spec).setKeepPaused(random.nextInt(4) > 0)
                    .build();
            follow(action, service.getName(), plans().of(request), new UpdateService(request, ResolvedImage.NONE));
        }

        private void rollBack(String name, long revision) throws RejectedException {
            RollbackServiceRequest request =
                    RollbackServiceRequest.newBuilder().setService(name).setToRevision(revision).build();
            follow(revision == 0 ? "rollback" : "return", name,
                    plans().of(PlanRolloutRequest.newBuilder().setRollback(request).build()),
                    new RollbackService(request));
        }

        private void control(ControlRolloutRequest request) throws RejectedException {
            PlanUpdateResponse plan = plans().of(PlanRolloutRequest.newBuilder().setControl(request).build());
            follow(request.getActionCase().name(), request.getService(), plan, new ControlRollout(request));
            if (!request.hasAbort()) {
                PlanOracle.checkRelease(state(), request.getService(), plan);
            }
        }

        private void pauseMidway() throws RejectedException {
            simulation.updateImage(SOLO, SimulatedImage.GOOD.tagged(++lastTag));
            simulation.advance(random.nextInt(3_000));
            try {
                control(ControlRolloutRequest.newBuilder().setService(SOLO).setPause(PauseRollout.getDefaultInstance())
                        .build());
            } finally {
                settle();
            }
        }

        /** Performs the action, and resumes some or all of the pauses that its plan shows between two waves. */
        private void follow(String action, String name, PlanUpdateResponse plan, Decision<?> decision) {
            List<PlannedWave> waves = plan.getWavesList();
            PlanOracle oracle = new PlanOracle(state());
            perform(action + " " + name, decision);
            int done = Math.min(1, waves.size());
            for (; done < waves.size(); done++) {
                if (!waves.get(done - 1).getPause().isEmpty()) {
                    if (random.nextInt(3) > 0) {
                        break;
                    }
                    resume(name);
                }
            }
            oracle.read(name, plan, waves.subList(0, done));
            check(action, oracle, done == waves.size() && (plan.hasStackRollback() || plan.hasStackContinuation()));
        }

        private void deploy() throws RejectedException {
            StackSpec.Builder stack = StackSpec.newBuilder().setName(STACK);
            for (ServiceSpec.Builder spec : files) {
                switch (random.nextInt(4)) {
                    case 0 -> release(spec);
                    case 1 -> edit(spec);
                    default -> {}
                }
                if (spec.getName().equals(WEB)) {
                    stack.addServicesBuilder().setSpec(spec).addDependsOn("shop_migrate");
                } else if (!spec.getName().equals("shop_worker")) {
                    stack.addServicesBuilder().setSpec(spec);
                } else if (random.nextInt(3) > 0) {
                    stack.addServicesBuilder().setSpec(spec).addDependsOn(WEB);
                }
            }
            DeployStack deployment = new DeployStack(
                    DeployStackRequest.newBuilder().setStack(stack).setPrune(random.nextBoolean()).build(), Map.of(),
                    simulation.ids(), "a user");
            followStack("deploy", deployment.decide(state(), clock()).response().getChangesList(), deployment);
        }

        private void rollBackStack(long to) throws RejectedException {
            RollBackStack rollback = new RollBackStack(STACK, to, simulation.ids(), "a user", Optional.empty());
            followStack(to == 0 ? "stack rollback" : "stack return",
                    rollback.decide(state(), clock()).response().getStepsList(), rollback);
        }

        private void followStack(String action, List<StackChange> plan, Decision<?> decision) {
            PlanOracle oracle = new PlanOracle(state());
            oracle.read(plan);
            perform(action, decision);
            boolean approves = random.nextBoolean() && oracle.replacesTasksOf(WEB);
            for (int i = 0; approves && isPaused(WEB) && i < MAX_STEPS; i++) {
                resume(WEB);
            }
            check(action, oracle, true);
        }

        /** @param ofStack true if the plan includes steps of the stack, which may still wait for a paused service */
        private void check(String action, PlanOracle oracle, boolean ofStack) {
            if (ofStack && ObservedRollouts.isAnyStackChanging(state())) {
                oracle.checkSoFar(state());
            } else {
                oracle.checkAll(state());
                Coverage.record("plan of " + action);
            }
        }

        private void resume(String name) {
            perform("resume " + name, new ControlRollout(ControlRolloutRequest.newBuilder().setService(name)
                    .setResume(ResumeRollout.getDefaultInstance()).build()));
        }

        private void perform(String command, Decision<?> decision) {
            simulation.trace().log(() -> "=== " + command);
            simulation.request(decision);
            settle();
        }

        /** Waits until a whole step passes in which nothing happens. */
        private void settle() {
            long index = -1;
            for (int i = 0; i < MAX_STEPS && index != state().index(); i++) {
                index = state().index();
                simulation.advance(STEP_MILLIS);
            }
        }

        private boolean isPaused(String name) {
            return state().serviceByName(name).flatMap(service -> state().rollout(service.getId()))
                    .filter(ObservedRollouts::isPaused).isPresent();
        }

        private ServicePlans plans() {
            return new ServicePlans(state(), clock());
        }

        private ClusterState state() {
            return simulation.leader().orElseThrow().pending();
        }

        private long clock() {
            return simulation.leader().orElseThrow().clock();
        }
    }
}
