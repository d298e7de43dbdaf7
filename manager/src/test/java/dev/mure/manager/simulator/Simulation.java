package dev.mure.manager.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.api.dispatcher.SessionWakeUpInvariant;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.planning.judging.FailingRevisions;
import dev.mure.manager.planning.service.TaskPolicies;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.events.EventReplay;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.Cluster;
import dev.mure.v1.LifecycleHook;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.Transaction;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** One simulated history: a log, its leaders, agents and clients, all driven by one seed. */
final class Simulation {

    /**
     * Maximum time to converge after the faults stop. Exceeds the default deadlines of an update plus the rollback that
     * may follow it.
     */
    private static final long CONVERGENCE_TIMEOUT_MILLIS = 60 * 60 * 1000L;
    private static final long CHECK_INTERVAL_MILLIS = 5_000;
    private static final long MAX_PLANNER_BACKOFF_MILLIS = 60_000;
    /** Selects routes and secrets, one release on all nodes, and unlimited capacity. */
    private static final long PLAIN_CLUSTER_SEED = 4;

    private final Timeline timeline = new Timeline();
    private final Random random;
    private final Trace trace;
    private final FaultMix faults;
    private final SimulatedResources resources;
    private final SimulatedJobs jobs;
    private final boolean extendsNodeGrace;
    private final SimulatedSchedules schedules;
    private final JobRunInvariant jobRuns = new JobRunInvariant();
    private final PlannerOutage plannerOutage = new PlannerOutage();
    private final SimulatedRemovals removals;
    private final SimulatedVersions versions;
    private final SimulatedVolumes volumes;
    private final Optional<SimulatedMoves> moves;
    private final Optional<SimulatedHandovers> handovers;
    private final SimulatedNetworks networks;
    private final SimulatedFiles files;
    private final SimulatedStacks stacks;
    private final SimulatedTraffic traffic;
    private final SimulatedShares shares;
    private final ReplicatedLog log = new ReplicatedLog(timeline);
    private final Invariants invariants;
    private final EventReplay events = new EventReplay();
    private final List<SimulatedAgent> agents = new ArrayList<>();
    private final SimulatedClient client;
    private final IdSource ids;
    private final int maxSlotsPerPlan;
    private Optional<SimulatedLeader> leader = Optional.empty();
    private long term;
    private long lastId;
    private int checkedLogSize;
    private boolean checksIndexes = true;
    private Predicate<TaskSpec> program = _ -> true;

    Simulation(long seed, boolean traced) {
        this(seed, traced, false);
    }

    /** @param withMoves true if services have volumes, which users move and restore */
    Simulation(long seed, boolean traced, boolean withMoves) {
        this(new Random(seed), seed, traced, withMoves, false);
    }

    /** Creates a history as {@link StopSimulationTest} describes it. */
    static Simulation withAllStops(long seed, boolean traced, boolean withMoves) {
        return new Simulation(new Random(seed), seed, traced, withMoves, true);
    }

    /** Creates a history without faults, which {@link #start} begins and the caller drives. */
    static Simulation ofPlainCluster(long seed, boolean traced) {
        Simulation simulation = new Simulation(new Random(seed), PLAIN_CLUSTER_SEED, traced, false, false);
        simulation.faults.stop();
        return simulation;
    }

    /** @param seed selects the features of the history, and seeds their own random sources */
    private Simulation(Random random, long seed, boolean traced, boolean withMoves, boolean withAllStops) {
        handovers = withAllStops ? Optional.of(new SimulatedHandovers(this, seed)) : Optional.empty();
        moves = withMoves ? Optional.of(new SimulatedMoves(this, seed)) : Optional.empty();
        this.random = random;
        trace = new Trace(traced, timeline);
        faults = new FaultMix(random);
        resources = new SimulatedResources(seed, withAllStops);
        jobs = new SimulatedJobs(seed);
        extendsNodeGrace = seed != PLAIN_CLUSTER_SEED && seed % 7 == 0;
        schedules = new SimulatedSchedules(this, seed);
        removals = new SimulatedRemovals(seed);
        // Every other history limits a plan to between one and three slots, to exercise the batching that a real leader
        // applies to thousands.
        maxSlotsPerPlan = seed % 2 == 0 ? 1_000 : 1 + new Random(seed).nextInt(3);
        versions = new SimulatedVersions(seed);
        ids = () -> Integer.toString(random.nextInt(36 * 36), 36) + "x" + ++lastId;
        volumes = new SimulatedVolumes(seed, withMoves);
        networks = new SimulatedNetworks(seed);
        files = new SimulatedFiles(seed, trace, ids);
        stacks = new SimulatedStacks(seed, trace, ids);
        traffic = new SimulatedTraffic(this, seed);
        shares = new SimulatedShares(seed);
        invariants = new Invariants(trace);
        client = new SimulatedClient(this, ids);
        log.addListener(invariants::check);
        SessionWakeUpInvariant wakeUps = new SessionWakeUpInvariant(seed % 5 < 2 ? 1 : 4);
        log.addListener((before, after, transaction) -> {
            if (checksIndexes) {
                Invariant.SESSIONS_WOKEN.verify(() -> wakeUps.onApplied(before, after, transaction));
            }
        });
        log.addListener(removals::onApplied);
        log.addListener(jobRuns::onApplied);
        log.addListener(schedules::onApplied);
        log.addListener((before, after, transaction) -> Invariant.EVENTS_MATCH_STATE
                .verify(() -> events.onApplied(before, after, transaction)));
        log.addListener((before, after, transaction) -> versions.checkLevelIncrease(before, after));
        for (int i = 1; i <= 2 + random.nextInt(4); i++) {
            agents.add(new SimulatedAgent(this, "node" + i));
        }
        moves.ifPresent(
                simulated -> log.addListener((_, after, transaction) -> simulated.onApplied(after, transaction)));
        log.addListener(this::notifyAgents);
        log.addListener(traffic::onApplied);
        log.addListener(networks::onApplied);
        log.addListener(files::onApplied);
        log.addListener((before, after, transaction) -> withLeader(SimulatedLeader::releaseStops));
        log.addListener((before, after, transaction) -> withLeader(SimulatedLeader::advanceStacks));
        log.addListener((before, after, transaction) -> withLeader(SimulatedLeader::judgeRollouts));
    }

    /** Saves the time of comparing incremental plans and assignments with complete ones, where they are not the subject. */
    void skipIndexChecks() {
        checksIndexes = false;
    }

    boolean checksIndexes() {
        return checksIndexes;
    }

    /** Sets what a container does as it starts, besides its image's behaviour. It crashes if the result is false. */
    void setProgram(Predicate<TaskSpec> starts) {
        program = starts;
    }

    boolean startProgram(TaskSpec spec) {
        return program.test(spec);
    }

    /** Elects the first leader, creates the cluster and boots the nodes. */
    void start() {
        elect();
        withLeader(current -> current.decide((state, now) -> bootstrapMutations(state)));
        agents.forEach(SimulatedAgent::boot);
    }

    void advance(long millis) {
        timeline.runUntil(timeline.now() + millis);
    }

    /** Submits a user's request, which must not be rejected. */
    <R> void request(Decision<R> decision) {
        leader.orElseThrow().decideForUser((state, now) -> {
            try {
                return decision.decide(state, now).mutations();
            } catch (RejectedException e) {
                throw new AssertionError(e);
            }
        });
    }

    /** Submits a user's request, which changes nothing if it is rejected or there is no leader. */
    <R> void requestIfAccepted(Decision<R> decision) {
        withLeader(current -> current.decideForUser((state, now) -> {
            try {
                return decision.decide(state, now).mutations();
            } catch (RejectedException e) {
                trace.log(() -> "rejected: " + e.getMessage());
                return List.of();
            }
        }));
    }

    void updateIfAccepted(String name, Consumer<ServiceSpec.Builder> change) {
        requestIfAccepted(update(name, change));
    }

    /** Writes the whole spec, as a controller does. An identical spec resumes the rollout. */
    void updateImage(String serviceId, String image) {
        updateTask(serviceId, task -> task.getContainerBuilder().setImage(image));
    }

    void updateTask(String serviceId, Consumer<TaskSpec.Builder> change) {
        request(update(serviceId, spec -> change.accept(spec.getTaskBuilder())));
    }

    private static Decision<UpdateServiceResponse> update(String reference, Consumer<ServiceSpec.Builder> change) {
        return (state, now) -> {
            Service service = ObjectLookup.service(state, reference);
            ServiceSpec.Builder spec = new ServiceViews(state).spec(service).toBuilder();
            change.accept(spec);
            return new UpdateService(UpdateServiceRequest.newBuilder().setService(service.getId())
                    .setSpecVersion(service.getSpecVersion()).setSpec(spec).build(), ResolvedImage.NONE)
                    .decide(state, now);
        };
    }

    void rollBack(String serviceId) {
        request(new RollbackService(RollbackServiceRequest.newBuilder().setService(serviceId).build()));
    }

    void setAvailability(String nodeId, Node.Availability availability) {
        leader.orElseThrow().decideForUser((state, _) -> List.of(client.setAvailability(state, nodeId, availability)));
    }

    /** Runs the history: first with faults, then without until it converges. Throws if an invariant is violated. */
    void run() {
        SimulatedVersions.withNewField(this::runHistory);
    }

    private void runHistory() {
        start();
        long faultMillis = 2_000L + random.nextInt(random.nextInt(4) == 0 ? 60_000 : 12_000);
        if (moves.isPresent()) {
            faultMillis += 30_000;
            moves.get().start(faultMillis);
        }
        if (handovers.isPresent()) {
            faultMillis += 8_000;
            handovers.get().tick();
            new SimulatedShutdowns(this, random.nextLong()).schedule(faultMillis);
            new PlannedRollbacks(this, random.nextLong()).schedule(faultMillis);
        }
        scheduleFaults(faultMillis);
        while (timeline.step(faultMillis)) {
            runPeriodicChecks();
        }
        stopFaults();
        converge();
        if (plannerOutage.isActive()) {
            recoverFromPlannerOutage();
        }
        if (handovers.isPresent()) {
            new GoodReleases(this).releaseAll();
            converge();
        } else if (log.state().services().stream().anyMatch(FailingRevisions::servesRequests)) {
            // During the faults, users rarely leave an update alone until its end.
            client.releaseFailingRevisions();
            timeline.runUntil(timeline.now() + CHECK_INTERVAL_MILLIS);
            converge();
        }
        Invariant.EVENTS_MATCH_STATE.verify(() -> events.check(log.state()));
        if (random.nextInt(4) == 0) {
            Invariant.REPLICAS_AGREE.verify(log::checkReplicas);
        }
        withLeader(SimulatedLeader::checkNothingMissed);
    }

    /** The same leader must catch up with everything that the planner has missed. */
    private void recoverFromPlannerOutage() {
        SimulatedLeader current = leader.orElseThrow();
        Invariant.PLANNER_RECOVERS.verify(() -> assertThat(current.skippedPlanners()).hasSize(1));
        plannerOutage.fix();
        timeline.runUntil(timeline.now() + MAX_PLANNER_BACKOFF_MILLIS + CHECK_INTERVAL_MILLIS);
        Invariant.PLANNER_RECOVERS.verify(() -> assertThat(current.skippedPlanners()).isEmpty());
        converge();
    }

    private void converge() {
        Quiescence quiescence = new Quiescence(this);
        long deadline = timeline.now() + CONVERGENCE_TIMEOUT_MILLIS + faults.slowStopMillis();
        while (timeline.now() < deadline
                && (!quiescence.isReached() || invariants.evidence().awaitsVerdict(log.state()))) {
            timeline.runUntil(timeline.now() + CHECK_INTERVAL_MILLIS);
        }
        quiescence.check();
        invariants.evidence().check(log.state());
    }

    private void scheduleFaults(long until) {
        boolean unstableLeaders = random.nextBoolean();
        boolean unstableNodes = random.nextBoolean();
        long maxActionInterval = 100L + random.nextInt(3_000);
        for (long at = 0; at < until; at += 1 + random.nextInt((int) maxActionInterval)) {
            timeline.after(at, client::performRandomAction);
        }
        for (long at = 1_000; unstableLeaders && at < until; at += 1 + random.nextInt(20_000)) {
            timeline.after(at, this::changeLeader);
        }
        for (long at = 1_000; unstableNodes && at < until; at += 1 + random.nextInt(15_000)) {
            timeline.after(at, () -> agents.get(random.nextInt(agents.size())).injectFault());
        }
    }

    private void stopFaults() {
        trace.log(() -> "=== the faults stop");
        faults.stop();
        if (leader.isEmpty()) {
            elect();
        }
        schedules.freezeClock();
        for (SimulatedAgent agent : agents) {
            agent.upgrade();
            agent.recover();
        }
        // One node may stay down permanently, provided that there is another.
        if (agents.size() > 1 && random.nextInt(3) == 0) {
            agents.getFirst().failPermanently();
            timeline.after(10_000, () -> volumes.removeNode(this, agents.getFirst().nodeId()));
        }
        // Some nodes may stay paused or drained, provided that one node is up and active.
        boolean allActive = random.nextBoolean();
        withLeader(current -> current.decideForUser((state, now) -> agents.stream()
                .filter(agent -> allActive || agent == agents.getLast())
                .filter(agent -> SimulatedClient.isMember(state, agent.nodeId()))
                .map(agent -> client.setAvailability(state, agent.nodeId(), Node.Availability.ACTIVE))
                .toList()));
    }

    void changeLeader() {
        leader.ifPresent(current -> current.depose(random.nextInt(current.inFlightCount() + 1)));
        leader = Optional.empty();
        timeline.after(random.nextInt(3_000), () -> {
            if (leader.isEmpty()) {
                elect();
            }
        });
    }

    private void elect() {
        versions.elect(log.state());
        leader = Optional.of(new SimulatedLeader(this, ++term, ids));
        leader.get().startTerm();
        traffic.onLeaderElected(leader.get());
    }

    private void runPeriodicChecks() {
        if (checkedLogSize != log.size() && leader.filter(SimulatedLeader::isIdle).isPresent()) {
            checkedLogSize = log.size();
            invariants.checkFailureCounts(log.state());
        }
        if (random.nextInt(500) == 0) {
            withLeader(SimulatedLeader::checkNothingMissed);
        }
    }

    /** Notifies only the agents whose tasks the transaction affects. */
    private void notifyAgents(ClusterState before, ClusterState after, Transaction transaction) {
        Set<String> affectedNodes = new HashSet<>();
        for (String task : Invariants.changedTasks(transaction)) {
            before.task(task).map(Task::getNodeId).ifPresent(affectedNodes::add);
            after.task(task).map(Task::getNodeId).ifPresent(affectedNodes::add);
        }
        if (transaction.getMutationsList().stream().anyMatch(Mutation::hasSettleRoutes)) {
            before.leavingTasks().forEach(task -> affectedNodes.add(task.getNodeId()));
        }
        for (Service service : after.services()) {
            // Role queries depend on the rollout, and on other tasks.
            if (TaskPolicies.hasPrimaryCommand(after, service)
                    || !hooksOf(before, service).equals(hooksOf(after, service))) {
                after.tasksOfService(service.getId()).forEach(task -> affectedNodes.add(task.getNodeId()));
            }
        }
        if (!affectedNodes.isEmpty()) {
            for (SimulatedAgent agent : agents) {
                if (affectedNodes.contains(agent.nodeId())) {
                    agent.onApplied(after);
                }
            }
        }
    }

    private static List<LifecycleHook> hooksOf(ClusterState state, Service service) {
        return state.revision(service.getId(), service.getRevision())
                .map(revision -> revision.getTask().getPreStopList()).orElse(List.of());
    }

    private List<Mutation> bootstrapMutations(ClusterState state) {
        List<Mutation> mutations = new ArrayList<>();
        Cluster.Builder cluster = Cluster.newBuilder().setFeatureLevel(FeatureLevel.MINIMUM);
        if (extendsNodeGrace) {
            cluster.setExtendedNodeGrace(Durations.fromSeconds(30));
        }
        mutations.add(Mutation.newBuilder()
                .setPutCluster(cluster
                        .setId("cluster")
                        .setTaskHistoryLimit(random.nextInt(4) == 0 ? random.nextInt(3) : 5)
                        .setNodeGrace(Durations.fromMillis(1_000 + random.nextInt(5_000))))
                .build());
        for (SimulatedAgent agent : agents) {
            mutations.add(client.setAvailability(state, agent.nodeId(), Node.Availability.ACTIVE));
        }
        return mutations;
    }

    /** Runs the action if there is a leader, and returns true if there was one. */
    boolean withLeader(Consumer<SimulatedLeader> action) {
        leader.ifPresent(action);
        return leader.isPresent();
    }

    Optional<SimulatedLeader> leader() {
        return leader;
    }

    IdSource ids() {
        return ids;
    }

    Timeline timeline() {
        return timeline;
    }

    Random random() {
        return random;
    }

    Trace trace() {
        return trace;
    }

    PlannerOutage plannerOutage() {
        return plannerOutage;
    }

    FaultMix faults() {
        return faults;
    }

    /** Returns the maximum number of slots that one plan adds or removes. */
    int maxSlotsPerPlan() {
        return maxSlotsPerPlan;
    }

    SimulatedJobs jobs() {
        return jobs;
    }

    SimulatedSchedules schedules() {
        return schedules;
    }

    JobRunInvariant jobRuns() {
        return jobRuns;
    }

    SimulatedRemovals removals() {
        return removals;
    }

    SimulatedResources resources() {
        return resources;
    }

    SimulatedVersions versions() {
        return versions;
    }

    SimulatedVolumes volumes() {
        return volumes;
    }

    Optional<SimulatedMoves> moves() {
        return moves;
    }

    Optional<SimulatedHandovers> handovers() {
        return handovers;
    }

    SimulatedNetworks networks() {
        return networks;
    }

    SimulatedFiles files() {
        return files;
    }

    SimulatedStacks stacks() {
        return stacks;
    }

    SimulatedTraffic traffic() {
        return traffic;
    }

    SimulatedShares shares() {
        return shares;
    }

    ReplicatedLog log() {
        return log;
    }

    List<SimulatedAgent> agents() {
        return agents;
    }

    Invariants invariants() {
        return invariants;
    }
}
