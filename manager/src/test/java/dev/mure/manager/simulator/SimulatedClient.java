package dev.mure.manager.simulator;

import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.service.ControlRollout;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.RestartSlot;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.planning.judging.FailingRevisions;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.StoredSpec;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.AbortRollout;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ControlRolloutRequest;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.PauseRollout;
import dev.mure.v1.PromoteRollout;
import dev.mure.v1.PutNode;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.ResumeRollout;
import dev.mure.v1.Revision;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SetRollout;
import dev.mure.v1.Share;
import dev.mure.v1.StepRollout;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateServiceRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Simulates users who, at random times, create, scale, update, roll back and remove services, control rollouts, and
 * pause or drain nodes.
 */
final class SimulatedClient {

    private static final int MAX_SERVICES = 2;
    private static final int MAX_REPLICAS = 6;
    /** Above the tags of random updates. */
    private static final int FINAL_TAG = 1_000;
    private static final int MAX_FINAL_UPDATES = 6;

    private final Simulation simulation;
    private final IdSource ids;
    private final Random random;

    SimulatedClient(Simulation simulation, IdSource ids) {
        this.simulation = simulation;
        this.ids = ids;
        this.random = simulation.random();
    }

    /** Returns the requests that a run must have got past their checks. */
    static List<String> goals() {
        return Stream.of(CreateService.class, UpdateService.class, RollbackService.class, ControlRollout.class,
                RestartSlot.class, RemoveService.class).map(request -> "accepted " + request.getSimpleName()).toList();
    }

    void performRandomAction() {
        simulation.withLeader(leader -> leader.decideForUser(this::decide));
    }

    /** Updates each service that has a domain to a revision whose tasks run, and fail every request. */
    void releaseFailingRevisions() {
        simulation.withLeader(leader -> leader.decideForUser((state, nowMillis) -> {
            List<Mutation> mutations = new ArrayList<>();
            for (Service service : state.services().stream().filter(FailingRevisions::servesRequests).toList()) {
                // A revision's number decides whether it fails, so updates are superseded until one does.
                for (int tag = FINAL_TAG; tag < FINAL_TAG + MAX_FINAL_UPDATES; tag++) {
                    ClusterState next = NextState.of(state, mutations, nowMillis);
                    Service latest = next.service(service.getId()).orElseThrow();
                    if (tag > FINAL_TAG && SimulatedShares.errorRate(latest.getId(), latest.getRevision()) == 1) {
                        break;
                    }
                    TaskSpec.Builder spec = next.currentRevision(latest).orElseThrow().getTask().toBuilder();
                    spec.getContainerBuilder().setImage(SimulatedImage.GOOD.tagged(tag));
                    mutations.addAll(request(next, nowMillis, update(latest, spec.build(), ResolvedImage.NONE)));
                }
            }
            return mutations;
        }));
    }

    /** Returns the mutations of a request; none if it is rejected. */
    private List<Mutation> request(ClusterState state, long nowMillis, Decision<?> decision) {
        String name = decision.getClass().getSimpleName();
        try {
            List<Mutation> mutations = decision.decide(state, nowMillis).mutations();
            Coverage.record("accepted " + name);
            return mutations;
        } catch (RejectedException e) {
            simulation.trace().log(() -> "rejected: " + name + ": " + e.getMessage());
            return List.of();
        }
    }

    private List<Mutation> decide(ClusterState state, long nowMillis) {
        Optional<List<Mutation>> release = simulation.volumes().randomRelease(state);
        if (release.isPresent()) {
            return release.get();
        }
        Optional<List<Mutation>> network = simulation.networks().randomAction(state);
        if (network.isPresent()) {
            return network.get();
        }
        Optional<List<Mutation>> files = simulation.files().randomAction(state, nowMillis);
        if (files.isPresent()) {
            return files.get();
        }
        Optional<List<Mutation>> stacks = simulation.stacks().randomAction(state, nowMillis);
        if (stacks.isPresent()) {
            return stacks.get();
        }
        List<Service> services = state.services().stream().filter(service -> !service.getRemoved()).toList();
        if (services.isEmpty() || (services.size() < MAX_SERVICES && random.nextInt(10) == 0)) {
            return request(state, nowMillis, create(state, List.of()));
        }
        Service service = services.get(random.nextInt(services.size()));
        TaskSpec spec = state.currentRevision(service).map(Revision::getTask).orElseThrow();
        if (simulation.removals().shouldReplace(spec)) {
            List<Mutation> removal = request(state, nowMillis, new RemoveService(service.getId()));
            ClusterState next = NextState.of(state, removal, nowMillis);
            return Stream.concat(removal.stream(),
                    request(next, nowMillis, create(next, spec.getContainer().getMountsList())).stream()).toList();
        }
        if (service.hasScheduleStatus()) {
            return random.nextBoolean()
                    ? simulation.schedules().randomUpdate(state, service, nowMillis)
                    : setAvailability(state);
        }
        if (simulation.jobs().shouldDisrupt(service)) {
            return disruptJob(state, service, spec, nowMillis);
        }
        return changeService(state, service, spec, nowMillis);
    }

    private List<Mutation> changeService(ClusterState state, Service service, TaskSpec spec, long nowMillis) {
        Optional<Rollout> rollout = state.rollout(service.getId());
        int roll = random.nextInt(100);
        if (rollout.filter(RolloutStates::isPaused).isPresent() && roll < 35) {
            return control(state, service, controlOfPausedRollout(), nowMillis);
        } else if (rollout.filter(RolloutStates::isInProgress).isPresent() && roll < 25) {
            return control(state, service, controlOfActiveRollout(), nowMillis);
        } else if (roll < 50) {
            return request(state, nowMillis, update(service, randomChange(state, service, spec), ResolvedImage.NONE));
        } else if (roll < 54) {
            return request(state, nowMillis, updateToEarlierSpec(state, service));
        } else if (roll < 62) {
            return service.hasJob() ? List.of() : rollBack(state, service, nowMillis);
        } else if (roll < 74) {
            return service.hasGlobal()
                    ? setAvailability(state)
                    : request(state, nowMillis,
                            update(service.toBuilder().setReplicated(randomReplicas()).build(), spec,
                                    ResolvedImage.NONE));
        } else if (roll < 82) {
            return service.hasJob()
                    ? List.of()
                    : request(state, nowMillis,
                            update(withRandomPolicies(service.toBuilder()).build(), spec, ResolvedImage.NONE));
        } else if (roll < 88 && service.hasReplicated() && !service.hasJob()) {
            String slot = service.getName() + "." + (1 + random.nextInt(service.getReplicated().getReplicas() + 1));
            return request(state, nowMillis, new RestartSlot(slot, ids));
        } else if (roll < 97) {
            return setAvailability(state);
        }
        return random.nextInt(2) == 0 ? request(state, nowMillis, new RemoveService(service.getId())) : List.of();
    }

    // ---- services

    /**
     * @param mounts the mounts of the service that the new one replaces, if any
     */
    private CreateService create(ClusterState state, List<Mount> mounts) {
        String id = "s" + ids.next();
        SimulatedImage image = random.nextInt(4) == 0 ? SimulatedImage.random(random) : SimulatedImage.GOOD;
        Service.Builder service = withRandomPolicies(Service.newBuilder().setId(id).setName(id).setRevision(1));
        TaskSpec.Builder spec = TaskSpec.newBuilder()
                .setContainer(ContainerSpec.newBuilder()
                        .setImage(image.tagged(0))
                        .setStopGracePeriod(Durations.fromMillis(simulation.faults().graceMillis())))
                .setRestart(randomRestartPolicy());
        simulation.resources().randomize(spec);
        simulation.versions().randomize(spec);
        if (mounts.isEmpty()) {
            simulation.volumes().randomize(spec);
        }
        spec.getContainerBuilder().addAllMounts(mounts);
        // These histories are about services that use the same data at once, which twins would not.
        spec.getContainerBuilder().addArgs(id);
        simulation.networks().randomize(state, spec);
        simulation.files().randomize(state, spec);
        if (random.nextInt(simulation.handovers().isPresent() ? 3 : 4) == 0) {
            service.setGlobal(GlobalMode.getDefaultInstance());
        } else {
            service.setReplicated(randomReplicas());
        }
        simulation.jobs().randomize(service, spec);
        simulation.schedules().randomize(service);
        simulation.handovers().filter(_ -> !service.hasJob()).ifPresent(handovers -> handovers.randomize(spec));
        simulation.resources().randomizeDistribution(service, spec);
        return new CreateService(id, StoredSpec.of(service.build()).setTask(spec).build(),
                new RequestLogin(Optional.empty()), ResolvedImage.NONE);
    }

    /** Returns the request that gives the service the settings of this copy of it, and the task spec. */
    private static UpdateService update(Service service, TaskSpec task, ResolvedImage image) {
        return new UpdateService(UpdateServiceRequest.newBuilder().setService(service.getId())
                .setSpecVersion(service.getSpecVersion()).setSpec(StoredSpec.of(service).setTask(task)).build(), image);
    }

    private TaskSpec randomChange(ClusterState state, Service service, TaskSpec current) {
        TaskSpec.Builder spec = current.toBuilder();
        if (random.nextInt(4) == 0) {
            spec.setRestart(randomRestartPolicy());
        }
        if (!simulation.resources().shouldKeepImage()) {
            spec.getContainerBuilder().setImage(SimulatedImage.random(random).tagged(random.nextInt(1000)));
        }
        simulation.resources().mutate(spec);
        simulation.versions().randomize(spec);
        simulation.volumes().mutate(spec);
        simulation.networks().randomize(state, spec);
        simulation.files().randomize(state, spec);
        simulation.handovers().filter(_ -> !service.hasJob() && random.nextInt(8) == 0)
                .ifPresent(handovers -> handovers.randomize(spec));
        SimulatedJobs.normalize(service.toBuilder(), spec);
        return spec.build();
    }

    /**
     * Drains or relabels the node of a running job, or changes only the job's placement. Neither may run the job again.
     */
    private List<Mutation> disruptJob(ClusterState state, Service job, TaskSpec spec, long nowMillis) {
        if (random.nextBoolean()) {
            Node.Availability availability = random.nextBoolean() ? Node.Availability.DRAIN : Node.Availability.ACTIVE;
            return state.tasksOfService(job.getId()).stream()
                    .filter(task -> EffectiveTaskState.mayBeRunning(state, task) && isMember(state, task.getNodeId()))
                    .findFirst()
                    .map(task -> List.of(setAvailability(state, task.getNodeId(), availability)))
                    .orElseGet(() -> setAvailability(state));
        }
        TaskSpec.Builder changed = spec.toBuilder();
        simulation.resources().randomizePlacement(changed);
        return request(state, nowMillis, update(job, changed.build(), ResolvedImage.NONE));
    }

    /**
     * Updates the service to an earlier spec, so that tasks which still run that spec are clean. Choosing the current
     * spec simulates a tag that was pushed again.
     */
    private UpdateService updateToEarlierSpec(ClusterState state, Service service) {
        Revision old = randomRevision(state, service);
        return update(service, old.getTask(), old.getNumber() == service.getRevision()
                ? new ResolvedImage(Optional.of("sha256:%064x".formatted(state.index())), List.of())
                : ResolvedImage.NONE);
    }

    private List<Mutation> rollBack(ClusterState state, Service service, long nowMillis) {
        long target = random.nextBoolean() ? 0 : randomRevision(state, service).getNumber();
        List<Mutation> mutations = request(state, nowMillis, new RollbackService(
                RollbackServiceRequest.newBuilder().setService(service.getId()).setToRevision(target).build()));
        if (target == 0) {
            mutations.stream().filter(Mutation::hasPutRollout).map(Mutation::getPutRollout)
                    .forEach(simulation.invariants().rejections()::expectDefaultTarget);
        }
        return mutations;
    }

    private Revision randomRevision(ClusterState state, Service service) {
        List<Revision> revisions = List.copyOf(state.revisionsOf(service.getId()));
        return revisions.get(random.nextInt(revisions.size()));
    }

    // ---- rollouts

    private ControlRolloutRequest.Builder controlOfPausedRollout() {
        ControlRolloutRequest.Builder request = ControlRolloutRequest.newBuilder();
        return switch (random.nextInt(10)) {
            case 0 -> request.setPause(PauseRollout.getDefaultInstance());
            case 1 -> request.setStep(StepRollout.newBuilder().setSlots(1 + random.nextInt(3)));
            case 2 -> request.setPromote(PromoteRollout.getDefaultInstance());
            case 3 -> request.setSet(randomRolloutChanges());
            case 4, 5 -> request.setAbort(AbortRollout.getDefaultInstance());
            default -> request.setResume(ResumeRollout.getDefaultInstance());
        };
    }

    private ControlRolloutRequest.Builder controlOfActiveRollout() {
        ControlRolloutRequest.Builder request = ControlRolloutRequest.newBuilder();
        return switch (random.nextInt(7)) {
            case 0, 1 -> request.setPause(PauseRollout.getDefaultInstance());
            case 2 -> request.setStep(StepRollout.newBuilder().setSlots(1 + random.nextInt(3)));
            case 3 -> request.setPromote(PromoteRollout.getDefaultInstance());
            case 4 -> request.setAbort(AbortRollout.getDefaultInstance());
            default -> request.setSet(randomRolloutChanges());
        };
    }

    /** Also checks that an abort returns to a revision that is known to have worked. */
    private List<Mutation> control(ClusterState state, Service service, ControlRolloutRequest.Builder request,
            long nowMillis) {
        List<Mutation> mutations =
                request(state, nowMillis, new ControlRollout(request.setService(service.getId()).build()));
        for (Mutation mutation : mutations) {
            if (request.hasAbort() && mutation.hasPutService()) {
                ClusterState next = NextState.of(state, mutations, nowMillis);
                simulation.invariants().rollouts().checkHasRun(next,
                        next.currentRevision(mutation.getPutService()).orElseThrow());
            }
        }
        return mutations;
    }

    private SetRollout randomRolloutChanges() {
        SetRollout.Builder changes = SetRollout.newBuilder();
        UpdateConfig policy = randomUpdateConfig();
        switch (random.nextInt(6)) {
            case 0 -> changes.setParallelism(policy.getParallelism());
            case 1 -> changes.setDelay(policy.getDelay());
            case 2 -> changes.setFailureAction(policy.getFailureAction());
            case 3 -> changes.setMaxFailureRatio(policy.getMaxFailureRatio());
            case 4 -> changes.setMinHealthy(policy.getMinHealthy());
            default -> changes.setStartDeadline(randomDuration(1_000, 20_000))
                    .setProgressDeadline(randomDuration(1_000, 60_000));
        }
        return changes.build();
    }

    // ---- nodes

    private List<Mutation> setAvailability(ClusterState state) {
        Node.Availability[] availabilities = {Node.Availability.ACTIVE, Node.Availability.ACTIVE,
            Node.Availability.PAUSE, Node.Availability.DRAIN};
        SimulatedAgent agent = simulation.agents().get(random.nextInt(simulation.agents().size()));
        return isMember(state, agent.nodeId())
                ? List.of(setAvailability(state, agent.nodeId(), availabilities[random.nextInt(availabilities.length)]))
                : List.of();
    }

    /** False once the node has begun to leave, after which users cannot change its availability. */
    static boolean isMember(ClusterState state, String nodeId) {
        return state.node(nodeId).filter(node -> !node.getLeaving()).isPresent();
    }

    Mutation setAvailability(ClusterState state, String node, Node.Availability availability) {
        List<Label> labels = state.node(node).map(Node::getLabelsList).orElse(List.of());
        return Mutation.newBuilder()
                .setPutNode(PutNode.newBuilder()
                        .setId(node)
                        .setName(node)
                        .setAvailability(availability)
                        .addAllLabels(simulation.resources().labels(labels)))
                .build();
    }

    // ---- specs

    private ReplicatedMode randomReplicas() {
        return ReplicatedMode.newBuilder()
                .setReplicas(
                        random.nextInt(8) == 0 ? 0 : simulation.shares().replicas(1 + random.nextInt(MAX_REPLICAS)))
                .build();
    }

    private Service.Builder withRandomPolicies(Service.Builder service) {
        service.setUpdate(randomUpdateConfig()).setRollback(randomUpdateConfig());
        simulation.traffic().randomize(service);
        simulation.networks().randomize(service);
        simulation.shares().randomize(service);
        return random.nextInt(3) == 0 ? service.setMaxUnavailable(randomShare(4)) : service.clearMaxUnavailable();
    }

    private UpdateConfig randomUpdateConfig() {
        UpdateConfig.FailureAction[] actions = {UpdateConfig.FailureAction.PAUSE, UpdateConfig.FailureAction.CONTINUE,
            UpdateConfig.FailureAction.ROLLBACK};
        UpdateConfig.Order[] orders =
                {UpdateConfig.Order.STOP_FIRST, UpdateConfig.Order.START_FIRST, UpdateConfig.Order.AUTO};
        UpdateConfig.Builder config = UpdateConfig.newBuilder()
                .setParallelism(random.nextInt(5) == 0 ? Share.newBuilder().setCount(0).build() : randomShare(4))
                .setMonitor(randomDuration(1, 6_000))
                .setFailureAction(actions[random.nextInt(actions.length)])
                .setOrder(orders[random.nextInt(orders.length)])
                .setMaxFailureRatio(random.nextBoolean() ? 0 : random.nextFloat());
        if (random.nextInt(3) == 0) {
            config.setDelay(randomDuration(0, 8_000));
        }
        if (random.nextInt(3) == 0) {
            config.setMinHealthy(randomDuration(0, 5_000));
        }
        if (random.nextBoolean()) {
            config.setStartDeadline(randomDuration(500, 20_000));
        }
        if (random.nextBoolean()) {
            config.setProgressDeadline(randomDuration(500, 60_000));
        }
        if (random.nextInt(4) == 0) {
            config.setCanary(randomShare(3));
            if (random.nextBoolean()) {
                config.setCanaryWait(randomDuration(1, 10_000));
            }
        }
        if (random.nextInt(4) == 0) {
            Share first = randomShare(5);
            config.addPauseAfter(first);
            if (first.hasCount() && random.nextBoolean()) {
                config.addPauseAfterBuilder().setCount(first.getCount() + 1 + random.nextInt(2));
            }
        }
        return config.build();
    }

    private Share randomShare(int max) {
        return random.nextInt(4) == 0
                ? Share.newBuilder().setPercent(1 + random.nextInt(100)).build()
                : Share.newBuilder().setCount(1 + random.nextInt(max - 1)).build();
    }

    private Duration randomDuration(int min, int max) {
        return Durations.fromMillis(min + random.nextInt(max - min));
    }

    private RestartPolicy randomRestartPolicy() {
        RestartPolicy.Condition[] conditions = {RestartPolicy.Condition.ANY, RestartPolicy.Condition.ANY,
            RestartPolicy.Condition.ANY, RestartPolicy.Condition.ON_FAILURE, RestartPolicy.Condition.NONE};
        RestartPolicy.Builder policy = RestartPolicy.newBuilder()
                .setCondition(conditions[random.nextInt(conditions.length)])
                .setDelay(random.nextInt(6) == 0 ? Durations.ZERO : randomDuration(100, 5_000))
                .setMaxAttempts(random.nextInt(3) == 0 ? 1 + random.nextInt(3) : 0)
                .setWindow(random.nextBoolean() ? Durations.ZERO : randomDuration(1, 30_000));
        if (random.nextBoolean()) {
            policy.setMaxDelay(randomDuration(100, 30_000));
        }
        return policy.build();
    }
}
