package dev.mure.manager.planning;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.rollout.Rollback;
import dev.mure.manager.planning.rollout.RolloutControl;
import dev.mure.manager.planning.storage.NodeRemoval;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Cluster;
import dev.mure.v1.CondemnTask;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.FailureKind;
import dev.mure.v1.FileVersion;
import dev.mure.v1.GenericResource;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Job;
import dev.mure.v1.Label;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Network;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.NetworkMembership;
import dev.mure.v1.Node;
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
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * A cluster with one service {@code web}, told in short sentences. After each event the planners run to their fixed point, as on a
 * leader; agents act only when the test says so. Slots read {@code image desired/observed}, the oldest task first.
 *
 * <p>Images named {@code bad…} can't be prepared, {@code crash…} fail when they start, {@code hang…} start and never get to run; all
 * others run.
 */
public final class Scenario {

    private final ScenarioLeader leader = new ScenarioLeader();
    private final ScenarioNodes nodes = new ScenarioNodes(leader);
    private final ScenarioService web = new ScenarioService(leader);

    /**
     * The leader is lost.
     *
     * @param planning while it commits the result of this planning, counted from 0
     * @param survivors so many mutations of it are committed, the rest is lost
     * @param outageMillis how long there is no leader
     */
    public record Failover(int planning, int survivors, long outageMillis) {}

    private Scenario() {
        commit(Mutation.newBuilder()
                .setPutCluster(Cluster.newBuilder()
                        .setId("cluster")
                        .setTaskHistoryLimit(5)
                        .setNodeGrace(Durations.fromSeconds(5))));
    }

    /** A cluster of nodes n1, n2 … that are ready. */
    public static Scenario nodes(int count) {
        Scenario scenario = new Scenario();
        for (int i = 1; i <= count; i++) {
            scenario.availability("n" + i, Node.Availability.ACTIVE).nodeBack("n" + i);
        }
        return scenario;
    }

    /** Like {@link #nodes}, but the leader is lost at some time. */
    public static Scenario nodes(int count, Failover failover) {
        Scenario scenario = nodes(count);
        scenario.leader.failOver(failover);
        return scenario;
    }

    // ---- what users do

    /** Docker's defaults: restart any after 5 s; update one at a time, no delay, pause at the first failure, monitor 5 s. */
    public Scenario create(String image, int replicas) {
        return create(image, replicas, restart -> restart);
    }

    public Scenario create(String image, int replicas, UnaryOperator<RestartPolicy.Builder> restart) {
        return commit(ScenarioService.replicated(image, replicas, restart));
    }

    /** A global service, otherwise as {@link #create}. */
    public Scenario createGlobal(String image) {
        return commit(ScenarioService.global(image));
    }

    public Scenario createJob(String image, int completions, int atOnce, RestartPolicy.Condition condition) {
        return commit(ScenarioService.created(image, restart -> restart.setCondition(condition),
                service -> service.setJob(Job.newBuilder().setMaxConcurrent(atOnce))
                        .setReplicated(ReplicatedMode.newBuilder().setReplicas(completions))));
    }

    public Scenario createGlobalJob(String image) {
        return commit(ScenarioService.created(image,
                restart -> restart.setCondition(RestartPolicy.Condition.ON_FAILURE),
                service -> service.setJob(Job.getDefaultInstance()).setGlobal(GlobalMode.getDefaultInstance())));
    }

    /** A manual rollback, as the API decides it. */
    public Scenario rollback() {
        Revision target = Rollback.target(state(), service()).orElseThrow();
        return commit(Rollback.to(state(), service(), target, "manually requested rollback", now()));
    }

    public Scenario rollbackPolicy(UnaryOperator<UpdateConfig.Builder> change) {
        return service(service -> service.setRollback(change.apply(service.getRollback().toBuilder())));
    }

    public Scenario maxUnavailable(int slots) {
        return service(service -> service.setMaxUnavailable(Share.newBuilder().setCount(slots)));
    }

    public Scenario policy(UnaryOperator<UpdateConfig.Builder> change) {
        return service(service -> service.setUpdate(change.apply(service.getUpdate().toBuilder())));
    }

    public Scenario scale(int replicas) {
        return service(service -> service.setReplicated(ReplicatedMode.newBuilder().setReplicas(replicas)));
    }

    public Scenario remove() {
        return service(service -> service.setRemoved(true));
    }

    public Scenario label(String key) {
        return service(service -> service.addLabels(Label.newBuilder().setKey(key)));
    }

    /** Every node is to answer for the service. */
    public Scenario publish(int port) {
        return publish(port, PortConfig.Protocol.TCP);
    }

    /** The same over that protocol. */
    public Scenario publish(int port, PortConfig.Protocol protocol) {
        return service(service -> service.setEndpoint(EndpointSpec.newBuilder().addPorts(
                IngressPort.newBuilder().setProtocol(protocol).setTargetPort(80).setPublishedPort(port))));
    }

    public Scenario drainPeriod(Duration period) {
        return service(service -> service.setEndpoint(EndpointSpec.newBuilder().setDrainPeriod(period)));
    }

    /** A new revision with that image, and the rest of the one before. */
    public Scenario update(String image) {
        return update(spec -> spec.setContainer(spec.getContainer().toBuilder().setImage(image)));
    }

    /** A new revision with a spec that is made from the one before. */
    public Scenario update(UnaryOperator<TaskSpec.Builder> change) {
        return commit(web.updated(change));
    }

    /** Another version of the secret {@code db}, to which the service is updated. */
    public Scenario secret(String id) {
        return commit(Mutation.newBuilder()
                .setPutObject(NamedObject.newBuilder().setId(id).setName("db")
                        .setSecret(FileVersion.getDefaultInstance())))
                .update(spec -> spec.setContainer(spec.getContainer().toBuilder().clearSecrets()
                        .addSecrets(SecretReference.newBuilder().setSecretId(id).setSecretName("db"))));
    }

    public Scenario removeObject(String id) {
        return commit(Mutation.newBuilder().setRemoveObject(id));
    }

    /** One of the id {@code id-of-NAME}. The first one brings the mesh. */
    public Scenario network(String name, String subnet) {
        return cluster(cluster -> cluster.setMeshSubnet("10.127.240.0/20"))
                .put(NamedObject.newBuilder().setId("id-of-" + name).setName(name)
                        .setNetwork(Network.newBuilder().setSubnet(subnet)).build());
    }

    /** The service is updated to be in these networks and no others. */
    public Scenario attach(String... networks) {
        return update(spec -> spec.clearNetworks().addAllNetworks(Stream.of(networks).sorted()
                .map(network -> NetworkAttachment.newBuilder().setTarget("id-of-" + network).build()).toList()));
    }

    public Scenario resume() {
        return steer(RolloutControl.resume(state(), service(), now()));
    }

    /** What a user asked for of the rollout; it must be possible. */
    public Scenario steer(RolloutControl.Outcome outcome) {
        assertThat(outcome).isInstanceOf(RolloutControl.Outcome.Changed.class);
        return commit(((RolloutControl.Outcome.Changed) outcome).mutations());
    }

    public Scenario cluster(UnaryOperator<Cluster.Builder> change) {
        return commit(Mutation.newBuilder().setPutCluster(change.apply(state().cluster().orElseThrow().toBuilder())));
    }

    public Scenario availability(String node, Node.Availability availability) {
        return commit(nodes.availability(node, availability));
    }

    /** The node's only label is {@code zone} then. */
    public Scenario zone(String node, String zone) {
        return commit(nodes.label(node, Label.newBuilder().setKey("zone").setValue(zone).build()));
    }

    // ---- what nodes do

    /** The session is lost; the node counts as down after the grace of 5 s. */
    public Scenario sessionLost(String node) {
        return commit(nodes.lost(node, false));
    }

    /** The agent was killed, or starts again; its machine is up. */
    public Scenario agentGone(String node) {
        return commit(nodes.lost(node, true));
    }

    public Scenario nodeDown(String node) {
        return sessionLost(node).pass(5_000);
    }

    public Scenario nodeBack(String node) {
        return commit(nodes.back(node));
    }

    /** Its agent takes part in networks. */
    public Scenario joinsNetworks(String node) {
        return membership(node, NetworkMembership.newBuilder().setPublicKey(ByteString.copyFromUtf8(node)));
    }

    /** Its agent is of a build with that feature level, and passes connections on. */
    public Scenario agentOfLevel(String node, int level) {
        return commit(nodes.changed(node, description -> description.setFeatureLevel(level)));
    }

    /** What the node's administrator says that it has. */
    public Scenario declares(String node, GenericResource... resources) {
        return commit(nodes.changed(node, description -> description.addAllGenericResources(List.of(resources))));
    }

    /** What the node's machine calls itself. */
    public Scenario machineCalled(String node, String hostname) {
        return commit(nodes.changed(node, description -> description.setHostname(hostname)));
    }

    /** What the node's agent says of networks, in a new session. */
    public Scenario membership(String node, NetworkMembership.Builder membership) {
        return commit(nodes.changed(node, description -> description.setNetworks(membership)));
    }

    /** What `node rm` does to a node that is down. */
    public Scenario removeNode(String node) {
        return removeNode(node, false);
    }

    /** @param release whether those who had data there are let go */
    public Scenario removeNode(String node, boolean release) {
        return commit(NodeRemoval.of(state(), state().node(node).orElseThrow(), release));
    }

    public Scenario put(NamedObject object) {
        return commit(Mutation.newBuilder().setPutObject(object));
    }

    public Scenario condemn(String task, String node) {
        return commit(Mutation.newBuilder().setCondemnTask(CondemnTask.newBuilder().setTaskId(task).setNodeId(node)));
    }

    /** The agent of the slot's newest task that is still wanted reports. */
    public Scenario observe(int slot, TaskState seen) {
        return observe(newest(slot), seen);
    }

    /** The agent of the slot's newest task that is still wanted reports that it failed, and whose fault that was. */
    public Scenario fail(int slot, TaskState seen, FailureKind kind) {
        return commit(nodes.observation(newest(slot), seen,
                status -> status.setFailure(kind).setError(kind.name())));
    }

    /** The same of a task whose registry is busy: it waits for it, or gives way. */
    public Scenario registryBusy(int slot, TaskState seen) {
        return commit(nodes.observation(newest(slot), seen, status -> status.setRegistryTrouble(true)
                .setFailure(seen == TaskState.TASK_STATE_REJECTED
                        ? FailureKind.FAILURE_KIND_INFRASTRUCTURE
                        : FailureKind.FAILURE_KIND_NONE)
                .setError("registry r.example is busy (toomanyrequests: slow down)")));
    }

    /** The same of one that was started, as its agent says. */
    public Scenario failWith(int slot, ContainerStatus container) {
        return commit(nodes.observation(newest(slot), TaskState.TASK_STATE_FAILED,
                status -> status.setFailure(FailureKind.FAILURE_KIND_INFRASTRUCTURE).setContainer(container)));
    }

    public Scenario observe(Task task, TaskState seen) {
        return commit(nodes.observation(task, seen, status -> status));
    }

    /** All agents with a session do what they are told and report it, one step each. Says whether there was anything to do. */
    public boolean agentsStep() {
        List<Mutation.Builder> news = nodes.step();
        if (!news.isEmpty()) {
            commit(news.toArray(Mutation.Builder[]::new));
        }
        return !news.isEmpty();
    }

    /** Agents act until there is nothing left to do without time passing. */
    public Scenario settle() {
        for (int i = 0; agentsStep(); i++) {
            assertThat(i).as("steps without time passing").isLessThan(200);
        }
        return this;
    }

    /** Agents act, so many steps of each. */
    public Scenario agents(int steps) {
        for (int i = 0; i < steps; i++) {
            agentsStep();
        }
        return this;
    }

    /** Time passes, agents act at once. */
    public Scenario settleFor(long millis) {
        settle();
        for (long passed = 0; passed < millis; passed += 100) {
            pass(100).settle();
        }
        return this;
    }

    // ---- time

    /** Time passes; what is due is looked at when it is due. */
    public Scenario pass(long millis) {
        leader.pass(millis);
        return this;
    }

    /** Time passes, and nobody looks. */
    public Scenario passWithoutLeader(long millis) {
        leader.passUnseen(millis);
        return this;
    }

    /** A new leader: no timers, everything counts as changed. */
    public Scenario leaderChange() {
        leader.beginAnew();
        return this;
    }

    public long now() {
        return leader.now();
    }

    // ---- what is to be seen

    public ClusterState state() {
        return leader.state();
    }

    public Service service() {
        return web.current();
    }

    public Rollout rollout() {
        return state().rollout(ScenarioService.ID).orElseThrow();
    }

    /** State and message of the rollout; "none" if there is no rollout. */
    public String update() {
        return web.rollout();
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

    /** All tasks of a slot, the oldest first. */
    public String slot(int slot) {
        return web.slot(slot);
    }

    /** Per slot the wanted tasks. */
    public String wanted() {
        return web.wanted();
    }

    /** Where the wanted tasks are, by slot. */
    public String placement() {
        return web.placement();
    }

    /** How many slots run an image, as observed. */
    public long running(String image) {
        return web.running(image);
    }

    /** Everything that happened so far. */
    public List<Transaction> history() {
        return leader.history();
    }

    /** Everything that was decided by planners so far. */
    public List<Transaction> decisions() {
        return leader.decisions();
    }

    // ---- how it goes on

    private Scenario service(UnaryOperator<Service.Builder> change) {
        return commit(web.changed(change));
    }

    public Scenario commit(Mutation.Builder... mutations) {
        return commit(List.of(mutations).stream().map(Mutation.Builder::build).toList());
    }

    private Scenario commit(List<Mutation> mutations) {
        leader.commit(mutations);
        return this;
    }
}
