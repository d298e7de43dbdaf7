package dev.mure.manager.planning;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import dev.mure.features.FeatureLevel;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.rollout.Rollback;
import dev.mure.manager.planning.rollout.RolloutControl;
import dev.mure.manager.planning.storage.location.NodeRemoval;
import dev.mure.manager.replication.leader.TermStart;
import dev.mure.manager.state.events.PlannedStops;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Cluster;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.DeviceInventory;
import dev.mure.v1.DiscardUnknownTask;
import dev.mure.v1.Domain;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.Event;
import dev.mure.v1.FailureKind;
import dev.mure.v1.FileVersion;
import dev.mure.v1.GenericResource;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.HostCondition;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Job;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Network;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.NetworkMembership;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.SecretReference;
import dev.mure.v1.Service;
import dev.mure.v1.Share;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.Transaction;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.VolumeSupport;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A fluent test fixture for a cluster with one service, {@code web}. After each event the planners run to their fixed
 * point, as on a leader; agents act only when the test steps them. A slot is formatted as
 * {@code image desired/observed} per task, oldest first.
 *
 * <p>Tasks with an image named {@code bad…} cannot be prepared, with {@code crash…} fail at startup, and with
 * {@code hang…} stay STARTING forever; all others run. Once started, a task with {@code …busy…} stops only when the
 * test reports that. One with {@code away…} waits for its registry until the test reports it as prepared.
 */
public final class Scenario {

    private final ScenarioLeader leader = new ScenarioLeader();
    private final ScenarioNodes nodes = new ScenarioNodes(leader);
    private final ScenarioService web = new ScenarioService(leader);

    /**
     * An injected leader failover.
     *
     * @param planIndex the zero-based index of the non-empty plan during whose commit the leader is lost
     * @param committedMutations the number of that plan's mutations that are committed; the rest are lost
     * @param outageMillis the time without a leader
     */
    public record Failover(int planIndex, int committedMutations, long outageMillis) {}

    private Scenario() {
        commit(Mutation.newBuilder()
                .setPutCluster(Cluster.newBuilder()
                        .setId("cluster")
                        .setTaskHistoryLimit(5)
                        .setNodeGrace(Durations.fromSeconds(5))));
    }

    /** Creates a cluster of ready nodes n1, n2 and so on. */
    public static Scenario nodes(int count) {
        Scenario scenario = new Scenario();
        for (int i = 1; i <= count; i++) {
            scenario.availability("n" + i, Node.Availability.ACTIVE).nodeUp("n" + i);
        }
        return scenario;
    }

    /** Like {@link #nodes}, but injects a leader failover. */
    public static Scenario nodes(int count, Failover failover) {
        Scenario scenario = nodes(count);
        scenario.leader.scheduleFailover(failover);
        return scenario;
    }

    // ---- user actions

    /**
     * Creates the service with Docker's defaults: restart on any exit after 5 s; update one slot at a time without
     * delay, pause on the first failure, monitor for 5 s.
     */
    public Scenario create(String image, int replicas) {
        return create(image, replicas, restart -> restart);
    }

    public Scenario create(String image, int replicas, UnaryOperator<RestartPolicy.Builder> restart) {
        return commit(ScenarioService.replicated(image, replicas, restart));
    }

    /** Like {@link #create}, but creates a global service. */
    public Scenario createGlobal(String image) {
        return commit(ScenarioService.global(image));
    }

    public Scenario createJob(String image, int completions, int maxConcurrent, RestartPolicy.Condition condition) {
        return commit(ScenarioService.create(image, restart -> restart.setCondition(condition),
                service -> service.setJob(Job.newBuilder().setMaxConcurrent(maxConcurrent))
                        .setReplicated(ReplicatedMode.newBuilder().setReplicas(completions))));
    }

    public Scenario createGlobalJob(String image) {
        return commit(ScenarioService.create(image,
                restart -> restart.setCondition(RestartPolicy.Condition.ON_FAILURE),
                service -> service.setJob(Job.getDefaultInstance()).setGlobal(GlobalMode.getDefaultInstance())));
    }

    /** Starts a manual rollback, as the API does. */
    public Scenario rollback() {
        Revision target = new RollbackTargets(state(), service()).manualTarget().orElseThrow();
        return rollbackTo(target.getNumber());
    }

    public Scenario rollbackTo(long revision) {
        Optional<Revision> target = state().revision(service().getId(), revision);
        return commit(Rollback.manuallyTo(state(), service(), target.orElseThrow(),
                new RollbackTargets(state(), service()).undoTarget().equals(target), now()));
    }

    /** Marks a revision as rejected, so that a scale-up during a stage does not use it. */
    public Scenario reject(long revision) {
        return commit(Mutation.newBuilder().setPutRevision(
                state().revision(service().getId(), revision).orElseThrow().toBuilder().setRejected(true)));
    }

    public Scenario rollbackPolicy(UnaryOperator<UpdateConfig.Builder> change) {
        return service(service -> service.setRollback(change.apply(service.getRollback().toBuilder())));
    }

    public Scenario maxUnavailable(int slots) {
        return service(service -> service.setMaxUnavailable(Share.newBuilder().setCount(slots)));
    }

    public Scenario updatePolicy(UnaryOperator<UpdateConfig.Builder> change) {
        return service(service -> service.setUpdate(change.apply(service.getUpdate().toBuilder())));
    }

    public Scenario scale(int replicas) {
        return service(service -> service.setReplicated(ReplicatedMode.newBuilder().setReplicas(replicas)));
    }

    /** Gives each slot of the service a volume of its own. */
    public Scenario volumePerSlot(String target) {
        return update(spec -> {
            spec.getContainerBuilder().addMountsBuilder().setType(Mount.Type.VOLUME).setSource("data{{.Task.Slot}}")
                    .setTarget(target);
            return spec;
        });
    }

    public Scenario remove() {
        return service(service -> service.setRemoved(true));
    }

    public Scenario label(String key) {
        return service(service -> service.addLabels(Label.newBuilder().setKey(key)));
    }

    /** Publishes a TCP ingress port, on which every node serves the service. */
    public Scenario publish(int port) {
        return publish(port, PortConfig.Protocol.TCP);
    }

    /** Publishes an ingress port with the given protocol. */
    public Scenario publish(int port, PortConfig.Protocol protocol) {
        return service(service -> service.setEndpoint(EndpointSpec.newBuilder().addPorts(
                IngressPort.newBuilder().setProtocol(protocol).setTargetPort(80).setPublishedPort(port))));
    }

    /** Gives the service the domain {@code web.test}, and lets all nodes proxy. */
    public Scenario domain() {
        state().nodes().forEach(node -> agentFeatureLevel(node.getId(), FeatureLevel.CURRENT));
        return service(service -> service.setEndpoint(EndpointSpec.newBuilder()
                .addDomains(Domain.newBuilder().setName("web.test").setTarget(80).setTls(Domain.Tls.OFF))));
    }

    public Scenario drainPeriod(Duration period) {
        return service(service -> service.setEndpoint(EndpointSpec.newBuilder().setDrainPeriod(period)));
    }

    /** Creates a revision that differs from the current one only in its image. */
    public Scenario update(String image) {
        return update(spec -> spec.setContainer(spec.getContainer().toBuilder().setImage(image)));
    }

    /** Creates a revision by modifying the current task spec. */
    public Scenario update(UnaryOperator<TaskSpec.Builder> change) {
        return commit(web.update(change));
    }

    /** Creates a revision with this image and these constraints. */
    public Scenario constrain(String image, String... constraints) {
        return update(spec -> {
            spec.getContainerBuilder().setImage(image);
            spec.getPlacementBuilder().clearConstraints().addAllConstraints(List.of(constraints));
            return spec;
        });
    }

    /** Creates a new version of the secret {@code db} and updates the service to use it. */
    public Scenario rotateSecret(String id) {
        return commit(Mutation.newBuilder()
                .setPutObject(NamedObject.newBuilder().setId(id).setName("db")
                        .setSecret(FileVersion.getDefaultInstance())))
                .update(spec -> spec.setContainer(spec.getContainer().toBuilder().clearSecrets()
                        .addSecrets(SecretReference.newBuilder().setSecretId(id).setSecretName("db"))));
    }

    public Scenario removeObject(String id) {
        return commit(Mutation.newBuilder().setRemoveObject(id));
    }

    /** Creates a network with the id {@code id-of-NAME}. The first network also enables the mesh. */
    public Scenario createNetwork(String name, String subnet) {
        return updateCluster(cluster -> cluster.setMeshSubnet("10.127.240.0/20"))
                .put(NamedObject.newBuilder().setId("id-of-" + name).setName(name)
                        .setNetwork(Network.newBuilder().setSubnet(subnet)).build());
    }

    /** Updates the service to be attached to exactly these networks. */
    public Scenario attachNetworks(String... networks) {
        return update(spec -> spec.clearNetworks().addAllNetworks(Stream.of(networks).sorted()
                .map(network -> NetworkAttachment.newBuilder().setTarget("id-of-" + network).build()).toList()));
    }

    public Scenario resume() {
        return control(RolloutControl.resume(state(), service(), now()));
    }

    /** Commits a user's operation on the rollout, and asserts that it was not rejected. */
    public Scenario control(RolloutControl.Outcome outcome) {
        assertThat(outcome).isInstanceOf(RolloutControl.Outcome.Changed.class);
        return commit(((RolloutControl.Outcome.Changed) outcome).mutations());
    }

    public Scenario updateCluster(UnaryOperator<Cluster.Builder> change) {
        return commit(Mutation.newBuilder().setPutCluster(change.apply(state().cluster().orElseThrow().toBuilder())));
    }

    public Scenario availability(String node, Node.Availability availability) {
        return commit(nodes.availability(node, availability));
    }

    /** Replaces the node's labels with the single label {@code zone}. */
    public Scenario zone(String node, String zone) {
        return commit(nodes.label(node, Label.newBuilder().setKey("zone").setValue(zone).build()));
    }

    // ---- node events

    /** Marks the session as lost; the node is declared down after the grace period of 5 s. */
    public Scenario sessionLost(String node) {
        return commit(nodes.loseSession(node, false));
    }

    /** Ends the session as when the agent is killed or restarts while its host stays up. */
    public Scenario agentExited(String node) {
        return commit(nodes.loseSession(node, true));
    }

    public Scenario nodeDown(String node) {
        return sessionLost(node).advance(5_000);
    }

    public Scenario nodeUp(String node) {
        return commit(nodes.reconnect(node));
    }

    /** Makes the node's agent a member of the network mesh. */
    public Scenario joinMesh(String node) {
        return reportMembership(node, NetworkMembership.newBuilder().setPublicKey(ByteString.copyFromUtf8(node)));
    }

    /** Reconnects the node with an agent that has the given feature level and proxies connections. */
    public Scenario agentFeatureLevel(String node, int level) {
        return commit(nodes.reconnectWith(node, description -> description.setFeatureLevel(level)));
    }

    /** Adds generic resources to the node, as its administrator would declare them. */
    public Scenario declareResources(String node, GenericResource... resources) {
        return commit(nodes.reconnectWith(node, description -> description.addAllGenericResources(List.of(resources))));
    }

    /** Opens a new session in which a current agent reports these devices. */
    public Scenario reportDevices(String node, String... devices) {
        return commit(nodes.reconnectWith(node, description -> description.setFeatureLevel(FeatureLevel.CURRENT)
                .setDevices(DeviceInventory.newBuilder().addAllDevices(List.of(devices)))));
    }

    public Scenario reportConditions(String node, HostCondition... conditions) {
        return commit(nodes.reconnectWith(node,
                description -> description.clearConditions().addAllConditions(List.of(conditions))));
    }

    public Scenario reportShutdown(String node, boolean shuttingDown) {
        return commit(nodes.reconnectWith(node, description -> description.setShuttingDown(shuttingDown)));
    }

    /** Has the program of a slot's newest task exit with an error. */
    public Scenario crash(int slot, ErrorReason.Code code) {
        return crash(newest(slot), code);
    }

    public Scenario crash(Task task, ErrorReason.Code code) {
        return commit(nodes.observation(task, TaskState.TASK_STATE_FAILED,
                status -> status.setFailure(FailureKind.FAILURE_KIND_APPLICATION).setError("task: non-zero exit (137)")
                        .setContainer(ContainerStatus.newBuilder().setStarted(true).setExitCode(137))
                        .setErrorReason(ErrorReason.newBuilder().setCode(code))));
    }

    public Scenario failOnDisk(int slot) {
        return commit(nodes.observation(newest(slot), TaskState.TASK_STATE_REJECTED,
                status -> status.setFailure(FailureKind.FAILURE_KIND_INFRASTRUCTURE).setError("input/output error")
                        .setErrorReason(ErrorReason.newBuilder().setCode(ErrorReason.Code.DISK_FAULT))));
    }

    public Scenario reportArchitecture(String node, String architecture) {
        return commit(nodes.reconnectWith(node, description -> description.setArchitecture(architecture)));
    }

    /** Opens a new session without a device inventory, as an agent does when it starts. */
    public Scenario withoutDeviceReport(String node) {
        return commit(nodes.reconnectWith(node, NodeDescription.Builder::clearDevices));
    }

    /** Opens a new session in which the agent reports whether it can transfer volumes. */
    public Scenario reportVolumeSupport(String node, String problem) {
        return commit(nodes.reconnectWith(node, description -> description
                .setVolumeSupport(VolumeSupport.newBuilder().setProblem(problem).setRestic(true))));
    }

    /** Reconnects the node with a changed description. */
    public Scenario report(String node, UnaryOperator<NodeDescription.Builder> change) {
        return commit(nodes.reconnectWith(node, change));
    }

    /** Sets the hostname that the node reports. */
    public Scenario setHostname(String node, String hostname) {
        return commit(nodes.reconnectWith(node, description -> description.setHostname(hostname)));
    }

    /** Opens a new session in which the agent reports the given network membership. */
    public Scenario reportMembership(String node, NetworkMembership.Builder membership) {
        return commit(nodes.reconnectWith(node, description -> description.setNetworks(membership)));
    }

    /** Removes a node that is down, as {@code node rm} does. */
    public Scenario removeNode(String node) {
        return removeNode(node, false);
    }

    /**
     * Removes a node.
     *
     * @param release true to release the slots that had data on the node
     */
    public Scenario removeNode(String node, boolean release) {
        return commit(NodeRemoval.of(state(), state().node(node).orElseThrow(), release));
    }

    public Scenario put(NamedObject object) {
        return commit(Mutation.newBuilder().setPutObject(object));
    }

    public Scenario discardUnknown(String task, String node) {
        return commit(Mutation.newBuilder()
                .setDiscardUnknownTask(DiscardUnknownTask.newBuilder().setTaskId(task).setNodeId(node)));
    }

    /** Reports a state for the slot's newest desired task. */
    public Scenario observe(int slot, TaskState observed) {
        return observe(newest(slot), observed);
    }

    /** Reports that the slot's newest desired task failed, with the given kind of failure. */
    public Scenario fail(int slot, TaskState observed, FailureKind kind) {
        return commit(nodes.observation(newest(slot), observed,
                status -> status.setFailure(kind).setError(kind.name())));
    }

    /**
     * Reports a busy registry for the slot's newest desired task, which keeps waiting or, if the state is REJECTED,
     * yields to another node.
     */
    public Scenario registryBusy(int slot, TaskState observed) {
        return commit(nodes.observation(newest(slot), observed, status -> status.setRegistryTrouble(true)
                .setFailure(observed == TaskState.TASK_STATE_REJECTED
                        ? FailureKind.FAILURE_KIND_INFRASTRUCTURE
                        : FailureKind.FAILURE_KIND_NONE)
                .setError("registry r.example is busy (toomanyrequests: slow down)")));
    }

    /**
     * Reports an infrastructure failure of the slot's newest desired task after it started, with the given container
     * status.
     */
    public Scenario failWith(int slot, ContainerStatus container) {
        return commit(nodes.observation(newest(slot), TaskState.TASK_STATE_FAILED,
                status -> status.setFailure(FailureKind.FAILURE_KIND_INFRASTRUCTURE).setContainer(container)));
    }

    /** Reports that the task runs, with this container. */
    public Scenario runningWith(Task task, ContainerStatus container) {
        return commit(nodes.observation(task, TaskState.TASK_STATE_RUNNING, status -> status.setContainer(container)));
    }

    /** Reports that the task was shut down, with this container. */
    public Scenario shutDownWith(Task task, ContainerStatus container) {
        return commit(nodes.observation(task, TaskState.TASK_STATE_SHUTDOWN, status -> status.setContainer(container)));
    }

    /** Reports a change of the container of a task that stays in its state. */
    public Scenario reportContainer(Task task, UnaryOperator<ContainerStatus.Builder> change) {
        return commit(nodes.containerReport(state().task(task.getId()).orElseThrow(), change));
    }

    /** Changes settings that create no revision. */
    public Scenario taskPolicies(UnaryOperator<TaskSpec.Builder> change) {
        Revision.Builder current = state().currentRevision(service()).orElseThrow().toBuilder();
        return commit(
                Mutation.newBuilder().setPutRevision(current.setTask(change.apply(current.getTask().toBuilder()))))
                .leaderChange();
    }

    public Scenario observe(Task task, TaskState observed) {
        return commit(nodes.observation(task, observed, status -> status));
    }

    /**
     * Lets every connected agent move each of its tasks one step towards the desired state and report it. Returns false
     * if there was nothing to do.
     */
    public boolean stepAgents() {
        List<Mutation.Builder> reports = nodes.step();
        if (!reports.isEmpty()) {
            commit(reports.toArray(Mutation.Builder[]::new));
        }
        return !reports.isEmpty();
    }

    /** Like {@link #stepAgents}, but lets the first batch's wait pass if the agents are idle. */
    public boolean stepThroughUpdate() {
        return stepAgents() || advance(5_000).stepAgents();
    }

    /** Steps the agents until nothing changes any more, without advancing time. */
    public Scenario settle() {
        for (int i = 0; stepAgents(); i++) {
            assertThat(i).as("steps without time passing").isLessThan(200);
        }
        return this;
    }

    /** Steps the agents the given number of times. */
    public Scenario runAgentSteps(int steps) {
        for (int i = 0; i < steps; i++) {
            stepAgents();
        }
        return this;
    }

    /** Advances time while the agents act immediately. */
    public Scenario settleFor(long millis) {
        settle();
        for (long elapsed = 0; elapsed < millis; elapsed += 100) {
            advance(100).settle();
        }
        return this;
    }

    // ---- time

    /** Advances time, and runs the planners whenever a timer is due. */
    public Scenario advance(long millis) {
        leader.advance(millis);
        return this;
    }

    /** Lets several events happen before the planners run, as on a busy leader. */
    public Scenario atOnce(Runnable events) {
        leader.batch(events);
        return this;
    }

    /** Advances time without running the planners. */
    public Scenario advanceWithoutLeader(long millis) {
        leader.advanceWithoutPlanning(millis);
        return this;
    }

    /** Steps the leader's wall clock. */
    public Scenario setWallTime(Instant time) {
        leader.setWallTime(time);
        return this;
    }

    /** Simulates a new leader, which has no timers and treats everything as changed. */
    public Scenario leaderChange() {
        leader.startNewTerm();
        return this;
    }

    /** Simulates the first leader after all managers were down. */
    public Scenario coldStart() {
        return commit(new TermStart(1, true).mutations(state(), now()).stream().map(Mutation::toBuilder)
                .toArray(Mutation.Builder[]::new)).leaderChange();
    }

    public long now() {
        return leader.now();
    }

    // ---- queries

    public ClusterState state() {
        return leader.state();
    }

    public Service service() {
        return web.current();
    }

    public Rollout rollout() {
        return state().rollout(ScenarioService.ID).orElseThrow();
    }

    /** Returns the state and message of the rollout, or "none" if there is no rollout. */
    public String update() {
        return web.formatRollout();
    }

    public List<Task> tasks(int slot) {
        return state().tasksOfSlot(ScenarioService.ID, slot);
    }

    public Task newest(int slot) {
        return tasks(slot).stream().filter(TaskStates::isDesired).reduce((older, newer) -> newer).orElseThrow();
    }

    public Task oldest(int slot) {
        return tasks(slot).getFirst();
    }

    /** Formats all tasks of a slot, oldest first. */
    public String slot(int slot) {
        return web.formatSlot(slot);
    }

    /** Formats the desired tasks of every slot. */
    public String desiredTasks() {
        return web.formatDesiredTasks();
    }

    /** Formats the nodes of the desired tasks, as {@code slot@node}. */
    public String placement() {
        return web.formatPlacement();
    }

    /** Counts the tasks that are observed to run the image. */
    public long countRunning(String image) {
        return web.countRunning(image);
    }

    /** Formats the planned stops so far, as {@code node cause}. */
    public List<String> stops() {
        return events().stream().filter(event -> event.getAction().equals(PlannedStops.EVENT_ACTION))
                .map(event -> event.getAttributesList().stream()
                        .collect(Collectors.toMap(Label::getKey, Label::getValue)))
                .map(values -> values.get("task.node") + ' ' + values.get("cause")
                        + (values.containsKey("omitted") ? " +" + values.get("omitted") : ""))
                .toList();
    }

    /** Formats what {@code mure explain web} reports, as {@code cause: command}. */
    public List<String> problems() {
        return new Explanations(state(), now(), ManagerObservations.HEALTHY).of(service()).stream()
                .map(problem -> problem.getCause() + ": " + problem.getCommand()).toList();
    }

    /** Returns all transactions so far. */
    public List<Transaction> history() {
        return leader.history();
    }

    /** Returns the events that a leader derives from all transactions so far. */
    public List<Event> events() {
        return leader.events();
    }

    /** Returns the transactions that the planners produced so far. */
    public List<Transaction> decisions() {
        return leader.decisions();
    }

    // ---- committing changes

    private Scenario service(UnaryOperator<Service.Builder> change) {
        return commit(web.modify(change));
    }

    public Scenario commit(Mutation.Builder... mutations) {
        return commit(List.of(mutations).stream().map(Mutation.Builder::build).toList());
    }

    private Scenario commit(List<Mutation> mutations) {
        leader.commit(mutations);
        return this;
    }
}
