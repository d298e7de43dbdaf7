package dev.mure.manager.simulator;

import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.service.RestartSlot;
import dev.mure.manager.planning.judging.FailingRevisions;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.rollout.Rollback;
import dev.mure.manager.planning.rollout.RolloutControl;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.PutNode;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.SetRollout;
import dev.mure.v1.Share;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateConfig;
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

    private final Simulation simulation;
    private final IdSource ids;
    private final Random random;

    SimulatedClient(Simulation simulation, IdSource ids) {
        this.simulation = simulation;
        this.ids = ids;
        this.random = simulation.random();
    }

    void performRandomAction() {
        simulation.withLeader(leader -> leader.decideForUser(this::decide));
    }

    /** Updates each service that has a domain to a revision whose tasks run, and fail every request. */
    void releaseFailingRevisions() {
        simulation.withLeader(leader -> leader.decideForUser((state, _) -> {
            List<Mutation> mutations = new ArrayList<>();
            for (Service service : state.services()) {
                if (FailingRevisions.servesRequests(service)) {
                    long next = nextRevision(state, service);
                    while (SimulatedShares.errorRate(service.getId(), next) < 1) {
                        next++;
                    }
                    TaskSpec.Builder spec = state.currentRevision(service).orElseThrow().getTask().toBuilder();
                    spec.getContainerBuilder().setImage(SimulatedImage.GOOD.tagged(FINAL_TAG));
                    Mutation revision = revision(service.getId(), next, spec.build());
                    mutations.addAll(updateMutations(state, service, revision, next));
                }
            }
            return mutations;
        }));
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
            return create(state, List.of());
        }
        Service service = services.get(random.nextInt(services.size()));
        TaskSpec spec = state.currentRevision(service).map(Revision::getTask).orElseThrow();
        if (simulation.removals().shouldReplace(spec)) {
            return Stream.concat(Stream.of(put(service.toBuilder().setRemoved(true))),
                    create(state, spec.getContainer().getMountsList()).stream()).toList();
        }
        if (service.hasScheduleStatus()) {
            return random.nextBoolean()
                    ? simulation.schedules().randomUpdate(state, service, nowMillis)
                    : setAvailability(state);
        }
        if (simulation.jobs().shouldDisrupt(service)) {
            return disruptJob(state, service, spec);
        }
        Optional<Rollout> rollout = state.rollout(service.getId());
        int roll = random.nextInt(100);
        if (rollout.filter(RolloutStates::isPaused).isPresent() && roll < 35) {
            return controlPausedRollout(state, service, nowMillis);
        } else if (rollout.filter(RolloutStates::isInProgress).isPresent() && roll < 25) {
            return controlActiveRollout(state, service, nowMillis);
        } else if (roll < 50) {
            return update(state, service, SimulatedImage.random(random).tagged(random.nextInt(1000)));
        } else if (roll < 54) {
            return updateToEarlierSpec(state, service);
        } else if (roll < 62) {
            return service.hasJob() ? List.of() : rollBack(state, service, nowMillis);
        } else if (roll < 74) {
            return service.hasGlobal()
                    ? setAvailability(state)
                    : List.of(put(service.toBuilder().setReplicated(randomReplicas())));
        } else if (roll < 82) {
            return service.hasJob() ? List.of() : List.of(put(withRandomPolicies(service.toBuilder())));
        } else if (roll < 88 && service.hasReplicated() && !service.hasJob()) {
            return restartSlot(state, service, nowMillis);
        } else if (roll < 97) {
            return setAvailability(state);
        }
        return random.nextInt(2) == 0 ? List.of(put(service.toBuilder().setRemoved(true))) : List.of();
    }

    private List<Mutation> restartSlot(ClusterState state, Service service, long nowMillis) {
        String slot = service.getName() + "." + (1 + random.nextInt(service.getReplicated().getReplicas() + 1));
        try {
            return new RestartSlot(slot, ids).decide(state, nowMillis).mutations();
        } catch (RejectedException e) {
            simulation.trace().log(() -> "rejected: " + e.getMessage());
            return List.of();
        }
    }

    // ---- services

    /**
     * @param mounts the mounts of the service that the new one replaces, if any
     */
    private List<Mutation> create(ClusterState state, List<Mount> mounts) {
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
        if (random.nextInt(4) == 0) {
            service.setGlobal(GlobalMode.getDefaultInstance());
        } else {
            service.setReplicated(randomReplicas());
        }
        simulation.jobs().randomize(service, spec);
        simulation.schedules().randomize(service);
        return List.of(revision(id, 1, spec.build()), put(service));
    }

    private List<Mutation> update(ClusterState state, Service service, String image) {
        TaskSpec.Builder spec = state.currentRevision(service).map(Revision::getTask).orElseThrow().toBuilder();
        if (random.nextInt(4) == 0) {
            spec.setRestart(randomRestartPolicy());
        }
        if (!simulation.resources().shouldKeepImage()) {
            spec.getContainerBuilder().setImage(image);
        }
        simulation.resources().mutate(spec);
        simulation.versions().randomize(spec);
        simulation.volumes().mutate(spec);
        simulation.networks().randomize(state, spec);
        simulation.files().randomize(state, spec);
        SimulatedJobs.normalize(service.toBuilder(), spec);
        long next = nextRevision(state, service);
        return updateMutations(state, service, revision(service.getId(), next, spec.build()), next);
    }

    /**
     * Drains or relabels the node of a running job, or changes only the job's placement. Neither may run the job again.
     */
    private List<Mutation> disruptJob(ClusterState state, Service job, TaskSpec spec) {
        if (random.nextBoolean()) {
            Node.Availability availability = random.nextBoolean() ? Node.Availability.DRAIN : Node.Availability.ACTIVE;
            return state.tasksOfService(job.getId()).stream()
                    .filter(task -> EffectiveTaskState.mayBeRunning(state, task))
                    .findFirst()
                    .map(task -> List.of(setAvailability(state, task.getNodeId(), availability)))
                    .orElseGet(() -> setAvailability(state));
        }
        TaskSpec.Builder changed = spec.toBuilder();
        simulation.resources().randomizePlacement(changed);
        long next = nextRevision(state, job);
        return changed.getPlacement().equals(spec.getPlacement())
                ? List.of()
                : updateMutations(state, job, revision(job.getId(), next, changed.build()), next);
    }

    /**
     * Updates the service to an earlier spec, so that tasks which still run that spec are clean. Choosing the current
     * spec simulates a tag that was pushed again.
     */
    private List<Mutation> updateToEarlierSpec(ClusterState state, Service service) {
        Revision old = randomRevision(state, service);
        long next = nextRevision(state, service);
        if (old.getNumber() == service.getRevision()) {
            Revision retagged = Revision.newBuilder()
                    .setServiceId(service.getId())
                    .setNumber(next)
                    .setTask(old.getTask())
                    .setImageDigest("sha256:" + next)
                    .setTagMoved(true)
                    .build();
            return updateMutations(state, service, Mutation.newBuilder().setPutRevision(retagged).build(), next);
        }
        return updateMutations(state, service, revision(service.getId(), next, old.getTask()), next);
    }

    /**
     * Returns the mutations of an update. An existing rollout is either removed with it, or left for the planner to
     * detect as superseded.
     */
    private List<Mutation> updateMutations(ClusterState state, Service service, Mutation revision, long number) {
        List<Mutation> mutations = new ArrayList<>();
        CurrentSpec current = new CurrentSpec(state, service);
        Mutation.Builder continued = revision.toBuilder();
        if (current.continuesRun(revision.getPutRevision().getTask())) {
            continued.getPutRevisionBuilder().setContinuesRun(current.run());
        }
        mutations.add(continued.build());
        mutations.add(put(service.toBuilder().setRevision(number)));
        if (random.nextBoolean() && state.rollout(service.getId()).isPresent()) {
            mutations.add(Mutation.newBuilder().setRemoveRollout(service.getId()).build());
        }
        return mutations;
    }

    private List<Mutation> rollBack(ClusterState state, Service service, long nowMillis) {
        boolean byDefault = random.nextBoolean();
        Optional<Revision> target =
                byDefault
                        ? new RollbackTargets(state, service).manualTarget()
                        : Optional.of(randomRevision(state, service));
        if (target.isEmpty() || target.get().getNumber() == service.getRevision()) {
            return List.of();
        }
        List<Mutation> mutations = Rollback.manuallyTo(state, service, target.get(),
                new RollbackTargets(state, service).undoTarget().equals(target), nowMillis);
        if (byDefault) {
            simulation.invariants().rejections().expectDefaultTarget(mutations.getFirst().getPutRollout());
        }
        return mutations;
    }

    private Revision randomRevision(ClusterState state, Service service) {
        List<Revision> revisions = state.revisionsOf(service.getId())
                .stream()
                .filter(revision -> TaskNetworks.firstMissing(state, revision.getTask()).isEmpty()
                        && FileReference.firstMissing(state, revision.getTask()).isEmpty())
                .toList();
        return revisions.get(random.nextInt(revisions.size()));
    }

    private static long nextRevision(ClusterState state, Service service) {
        return 1 + state.revisionsOf(service.getId())
                .stream()
                .mapToLong(Revision::getNumber)
                .reduce(service.getRevision(), Math::max);
    }

    // ---- rollouts

    private List<Mutation> controlPausedRollout(ClusterState state, Service service, long nowMillis) {
        return mutations(switch (random.nextInt(10)) {
            case 0 -> RolloutControl.pause(state, service, nowMillis);
            case 1 -> RolloutControl.step(state, service, 1 + random.nextInt(3), nowMillis);
            case 2 -> RolloutControl.promote(state, service, nowMillis);
            case 3 -> RolloutControl.set(state, service, randomRolloutChanges());
            case 4, 5 -> abort(state, service, nowMillis);
            default -> RolloutControl.resume(state, service, nowMillis);
        });
    }

    private List<Mutation> controlActiveRollout(ClusterState state, Service service, long nowMillis) {
        return mutations(switch (random.nextInt(7)) {
            case 0, 1 -> RolloutControl.pause(state, service, nowMillis);
            case 2 -> RolloutControl.step(state, service, 1 + random.nextInt(3), nowMillis);
            case 3 -> RolloutControl.promote(state, service, nowMillis);
            case 4 -> abort(state, service, nowMillis);
            default -> RolloutControl.set(state, service, randomRolloutChanges());
        });
    }

    /** Aborts the rollout and checks that the target is a revision that is known to have worked. */
    private RolloutControl.Outcome abort(ClusterState state, Service service, long nowMillis) {
        RolloutControl.Outcome outcome = RolloutControl.abort(state, service, nowMillis);
        for (Mutation mutation : mutations(outcome)) {
            if (mutation.hasPutService()) {
                ClusterState next = NextState.of(state, mutations(outcome), nowMillis);
                simulation.invariants().rollouts().checkHasRun(next,
                        next.currentRevision(mutation.getPutService()).orElseThrow());
            }
        }
        return outcome;
    }

    private static List<Mutation> mutations(RolloutControl.Outcome outcome) {
        return outcome instanceof RolloutControl.Outcome.Changed(var mutations) ? mutations : List.of();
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
        return List.of(setAvailability(state, agent.nodeId(), availabilities[random.nextInt(availabilities.length)]));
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

    private static Mutation put(Service.Builder service) {
        return Mutation.newBuilder().setPutService(service).build();
    }

    private static Mutation revision(String serviceId, long number, TaskSpec spec) {
        return Mutation.newBuilder()
                .setPutRevision(Revision.newBuilder().setServiceId(serviceId).setNumber(number).setTask(spec))
                .build();
    }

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
        return simulation.files()
                .makeValid(random.nextInt(3) == 0
                        ? service.setMaxUnavailable(randomShare(4))
                        : service.clearMaxUnavailable());
    }

    private UpdateConfig randomUpdateConfig() {
        UpdateConfig.FailureAction[] actions = {UpdateConfig.FailureAction.PAUSE, UpdateConfig.FailureAction.CONTINUE,
            UpdateConfig.FailureAction.ROLLBACK};
        UpdateConfig.Order[] orders =
                {UpdateConfig.Order.STOP_FIRST, UpdateConfig.Order.START_FIRST, UpdateConfig.Order.AUTO};
        UpdateConfig.Builder config = UpdateConfig.newBuilder()
                .setParallelism(randomShare(4))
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
        for (int stages = random.nextInt(8); stages > 5; stages--) {
            config.addPauseAfter(randomShare(5));
        }
        return config.build();
    }

    private Share randomShare(int max) {
        return random.nextInt(4) == 0
                ? Share.newBuilder().setPercent(random.nextInt(101)).build()
                : Share.newBuilder().setCount(random.nextInt(max)).build();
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
