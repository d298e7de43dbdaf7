package dev.mure.manager.operations.object;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.storage.NodeVolumeOrders;
import dev.mure.manager.planning.storage.VolumeResults;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Mount;
import dev.mure.v1.MoveVolumeRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.ObserveTask;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumeRestore;
import dev.mure.v1.VolumeResult;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** A cluster of n1, n2 and n3, in which web.1 runs on n1 with the volume {@code data}. Agents finish orders on request. */
public final class MoveScenario {

    public final Scenario web;
    private int lastMove;

    public MoveScenario() {
        this(Scenario.nodes(3));
    }

    MoveScenario(Scenario cluster) {
        web = cluster;
        List.of("n1", "n2", "n3").forEach(node -> web.reportVolumeSupport(node, ""));
        web.create("db:1", 0).update(spec -> mount(spec, "data")).scale(1).settleFor(6_000);
    }

    static TaskSpec.Builder mount(TaskSpec.Builder spec, String volume) {
        spec.getContainerBuilder()
                .addMounts(Mount.newBuilder().setType(Mount.Type.VOLUME).setSource(volume).setTarget("/" + volume));
        return spec;
    }

    public <R> R decide(Decision<R> decision) throws RejectedException {
        DecisionResult<R> result = decision.decide(web.state(), web.now());
        commit(result.mutations());
        return result.response();
    }

    private void commit(List<Mutation> mutations) {
        web.commit(mutations.stream().map(Mutation::toBuilder).toArray(Mutation.Builder[]::new));
    }

    public MoveScenario moveTo(String node) throws RejectedException {
        return request(MoveVolumeRequest.newBuilder().setNode(node));
    }

    public MoveScenario request(MoveVolumeRequest.Builder request) throws RejectedException {
        decide(new MoveVolume(request.setName("data").build(), "m" + ++lastMove, "admin"));
        return this;
    }

    /** Starts a restore whose snapshot is on n3. */
    public MoveScenario restore(String volume, String source, String target, boolean force) throws RejectedException {
        commit(MoveStart.mutations(web.state(), "m" + ++lastMove,
                VolumeMove.newBuilder().addVolumes(volume).setSourceNodeId(source)
                        .setTargetNodeId(target)
                        .setRestore(VolumeRestore.newBuilder().setVolume("data").setNodeId("n3").setForce(force))
                        .build(),
                web.now()));
        return this;
    }

    /** Reports that the agent of web.1 does not start it, because the marker of {@code data} says the given words. */
    public MoveScenario refuseStart(String words) {
        Task task = web.newest(1);
        web.commit(Mutation.newBuilder()
                .setObserveTask(ObserveTask.newBuilder().setTaskId(task.getId()).setNodeId(task.getNodeId())
                        .setSessionId(web.state().node(task.getNodeId()).orElseThrow().getSession().getId())
                        .setStatus(TaskStatus.newBuilder().setState(TaskState.TASK_STATE_FAILED)
                                .setFailure(FailureKind.FAILURE_KIND_INFRASTRUCTURE)
                                .setError("volume data " + words + " on this node"))));
        return this;
    }

    public VolumeMove move() {
        return VolumeMoves.all(web.state()).getLast().getVolumeMove();
    }

    /** Lets the agents work until the move is in the phase. */
    public MoveScenario runUntil(VolumeMove.Phase phase) {
        for (int i = 0; move().getPhase() != phase; i++) {
            assertThat(i).as("steps until %s in %s", phase, move()).isLessThan(50);
            if (!web.stepAgents()) {
                report(VolumeResult.newBuilder());
            }
        }
        return this;
    }

    /** Reports the result for all orders of the current step. */
    public MoveScenario report(VolumeResult.Builder result) {
        String node = VolumeMoves.executingNodeId(move());
        for (VolumeOrder order : NodeVolumeOrders.of(web.state(), node).getOrdersList()) {
            commit(VolumeResults.record(web.state(), node, result.setOrderId(order.getId()).build(), web.now()));
        }
        return this;
    }

    /** Formats the orders of all nodes, as {@code node:step}. */
    String orders() {
        return web.state().nodes().stream()
                .flatMap(node -> NodeVolumeOrders.of(web.state(), node.getId()).getOrdersList().stream()
                        .map(order -> node.getId() + ':' + order.getStepCase().name().toLowerCase(Locale.ROOT)
                                + (order.getPull().getLast() ? "-last" : "")))
                .collect(Collectors.joining(" "));
    }

    /** Formats the holders of {@code data}, as {@code node=generation}, with a star if outdated. */
    String holders() {
        return web.state().objectNamed(NamedObject.KindCase.VOLUME, "data").orElseThrow().getVolume().getHoldersList()
                .stream()
                .map(holder -> holder.getNodeId() + '=' + holder.getGeneration() + (holder.getOutdated() ? "*" : ""))
                .collect(Collectors.joining(" "));
    }

    /** Returns the nodes of the tasks that are allowed to run, of all services. */
    String started() {
        return web.state().tasks().stream()
                .filter(task -> TaskStates.occupiesNode(task)
                        && task.getDesired().getState() == TaskState.TASK_STATE_RUNNING)
                .map(Task::getNodeId).sorted().collect(Collectors.joining(" "));
    }

    /** Creates another service with one replica that mounts the volume. */
    void createService(String name, String volume) {
        web.commit(
                Mutation.newBuilder()
                        .setPutRevision(Revision.newBuilder().setServiceId(name).setNumber(1)
                                .setTask(mount(TaskSpec.newBuilder(), volume))),
                Mutation.newBuilder().setPutService(Service.newBuilder().setId(name).setName(name).setRevision(1)
                        .setReplicated(ReplicatedMode.newBuilder().setReplicas(1))));
    }
}
