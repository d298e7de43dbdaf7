package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.util.Durations;
import dev.mure.features.MethodRules;
import dev.mure.manager.NodeMutations;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.common.MethodSchema;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecDefaults;
import dev.mure.v1.AbortRollout;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.ControlRolloutRequest;
import dev.mure.v1.ControlRolloutResponse;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.DesiredState;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.Label;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PauseRollout;
import dev.mure.v1.PlanUpdateRequest;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.PlannedSlot;
import dev.mure.v1.PlannedWave;
import dev.mure.v1.PortConfig;
import dev.mure.v1.PromoteRollout;
import dev.mure.v1.PutNode;
import dev.mure.v1.RequestId;
import dev.mure.v1.RestartSlotRequest;
import dev.mure.v1.RestartSlotResponse;
import dev.mure.v1.Revision;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.RollbackServiceResponse;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.SetRollout;
import dev.mure.v1.Share;
import dev.mure.v1.StepRollout;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateNodeRequest;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests rollbacks, rollout control, update plans and node updates, through a real gRPC server. */
class RolloutWritesTest {

    private static final Pattern READ_METHOD_PREFIX = Pattern.compile("Get|List|LookUp|Watch");

    private InMemoryManager manager;
    private ManagedChannel channel;
    private ControlGrpc.ControlBlockingStub control;
    private String id;

    @BeforeEach
    void open() throws IOException {
        manager = new InMemoryManager("m1", new FakeState(), java.time.Duration.ofSeconds(5));
        manager.initialise();
        channel = manager.connect();
        control = ControlGrpc.newBlockingStub(channel);
        id = create("web", task -> {});
    }

    @AfterEach
    void close() {
        channel.shutdownNow();
        manager.close();
    }

    @Test
    void aRetriedRequestRestartsASlotOnce() {
        addAgent("n1", NodeMutations.agent());
        addTask("t1", id, 1, "n1");
        RestartSlotRequest request = RestartSlotRequest.newBuilder().setSlot("web.1")
                .setRequest(RequestId.newBuilder().setId("0123456789abcdef0123456789abcdef")).build();
        RestartSlotResponse response = control.restartSlot(request);
        assertThat(manager.state.current().task("t1").orElseThrow().getRestartRequested()).isTrue();
        manager.state.apply(Mutation.newBuilder().setRemoveTask("t1").build());
        addTask("t2", id, 1, "n1");

        assertThat(control.restartSlot(request)).isEqualTo(response);
        assertThat(manager.state.current().task("t2").orElseThrow().getRestartRequested()).isFalse();
    }

    @Test
    void thePlanOfAScaleDownNamesTheSlots() {
        addAgent("n1", NodeMutations.agent());
        addTask("t1", id, 1, "n1");
        ServiceView web = control.getService(GetServiceRequest.newBuilder().setService(id).build()).getService();
        UpdateServiceRequest.Builder update = UpdateServiceRequest.newBuilder().setService(id)
                .setSpecVersion(web.getSpecVersion()).setSpec(web.getSpec());
        update.getSpecBuilder().getReplicatedBuilder().setReplicas(0);

        assertThat(control.planUpdate(PlanUpdateRequest.newBuilder().setUpdate(update).build()).getRemovedSlots()
                .getNumbersList()).containsExactly(1);
    }

    // ---- rollback

    @Test
    void rollsBackToTheNewestStableRevision() {
        markStable(1);
        update("redis:4");
        markStable(2);
        update("redis:broken");
        RollbackServiceResponse response = rollback(request -> request);
        assertThat(response.getRevision()).isEqualTo(2);
        assertThat(response.getIndex()).isEqualTo(manager.state.current().index());
        assertThat(response.getUnchanged()).isFalse();
        assertThat(currentRevision()).isEqualTo(2);
        assertThat(rollback(request -> request.setToRevision(3)).getRevision()).isEqualTo(3);
        assertThat(currentRevision()).isEqualTo(3);
    }

    @Test
    void rejectsARollbackWithoutAValidTarget() {
        update("redis:4");
        assertRejected(() -> rollback(request -> request), Status.Code.FAILED_PRECONDITION,
                "service web has no stable revision to roll back to: specify a retained revision (1, 2) as"
                        + " to_revision (--to)");
        assertRejected(() -> rollback(request -> request.setToRevision(9)), Status.Code.NOT_FOUND,
                "service web has no revision 9: the retained revisions are 1, 2");
        assertRejected(() -> rollback(request -> request.setService("nope")), Status.Code.NOT_FOUND,
                "service nope not found");
        assertRejected(() -> rollback(request -> request.setToRevision(1).setSpecVersion(1)), Status.Code.ABORTED,
                "update out of sequence: service web is at version");
    }

    @Test
    void rollbackToTheCurrentRevisionChangesNothing() {
        ClusterState before = manager.state.current();
        RollbackServiceResponse response = rollback(request -> request.setToRevision(1));
        assertThat(response.getUnchanged()).isTrue();
        assertThat(response.getRevision()).isEqualTo(1);
        assertThat(manager.state.current()).isSameAs(before);
        update("redis:4");
        addTask("t1", id, 1, "n1");
        assertRejected(() -> rollback(request -> request.setToRevision(2)), Status.Code.FAILED_PRECONDITION,
                "service web is already moving to revision 2: resume its rollout");
    }

    @Test
    void rejectsARollbackWhenTheHostPortIsInUse() {
        addAgent("n1", NodeMutations.agent());
        String old = create("old", task -> task.addPorts(port(8080)));
        addRevision(old, 2);
        setRevision(old, 2);
        String other = create("other", task -> task.addPorts(port(8080)));
        addTask("t1", other, 1, "n1");
        assertRejected(() -> rollback(request -> request.setService("old").setToRevision(1)),
                Status.Code.FAILED_PRECONDITION,
                "revision 1 of service old can't run any more: its host ports are in use"
                        + " on every node that it may run on: 8080/tcp on n1 by service other");
        addAgent("n2", NodeMutations.agent());
        assertThat(rollback(request -> request.setService("old").setToRevision(1)).getRevision()).isEqualTo(1);
    }

    @Test
    void rejectsARollbackWhenNoNodeIsLargeEnough() {
        addAgent("n1", NodeMutations.agent().setNanoCpus(1_000_000_000).setMemoryBytes(1 << 30));
        String old = create("old",
                task -> task.getResourcesBuilder().getReservationsBuilder().setNanoCpus(2_000_000_000));
        addRevision(old, 2);
        setRevision(old, 2);
        assertRejected(() -> rollback(request -> request.setService("old").setToRevision(1)),
                Status.Code.FAILED_PRECONDITION,
                "revision 1 of service old can't run any more: no node is large enough for its reservations");
    }

    @Test
    void rejectsARollbackWhenNoNodeMeetsTheConstraints() {
        addAgent("n1", NodeMutations.agent());
        String old = create("old",
                task -> task.getPlacementBuilder().addConstraints("node.labels.zone==a"));
        addRevision(old, 2);
        setRevision(old, 2);
        assertRejected(() -> rollback(request -> request.setService("old").setToRevision(1)),
                Status.Code.FAILED_PRECONDITION, "revision 1 of service old can't run any more: no node meets its"
                        + " constraints: node.labels.zone==a");
    }

    // ---- control

    @Test
    void rejectsInvalidRolloutActions() {
        assertRejected(() -> controlRollout(request -> request), Status.Code.INVALID_ARGUMENT,
                "action: specify pause, resume, step, promote, abort or set");
        assertRejected(() -> controlRollout(request -> request.setStep(StepRollout.newBuilder())),
                Status.Code.INVALID_ARGUMENT,
                "step: 0 slots is out of range: use 1 to 100000");
        assertRejected(() -> controlRollout(request -> request.setStep(StepRollout.newBuilder().setSlots(-1))),
                Status.Code.INVALID_ARGUMENT, "step: 4294967295 slots is out of range");
        assertRejected(() -> controlRollout(request -> request.setSet(SetRollout.newBuilder())),
                Status.Code.INVALID_ARGUMENT,
                "set: specify what to change");
        assertRejected(
                () -> controlRollout(request -> request
                        .setSet(SetRollout.newBuilder().setParallelism(Share.newBuilder().setPercent(0)))),
                Status.Code.INVALID_ARGUMENT, "parallelism: 0% is out of range");
        assertRejected(() -> controlRollout(request -> request.setService("nope").setPause(PauseRollout.newBuilder())),
                Status.Code.NOT_FOUND, "service nope not found");
        assertRejected(() -> controlRollout(request -> request.setPause(PauseRollout.newBuilder())),
                Status.Code.FAILED_PRECONDITION, "");
    }

    @Test
    void controlsTheCurrentRollout() {
        markStable(1);
        update("redis:4");
        manager.state.apply(Mutation.newBuilder()
                .setPutRollout(Rollout.newBuilder()
                        .setServiceId(id)
                        .setState(RolloutState.ROLLOUT_STATE_UPDATING)
                        .setFromRevision(1)
                        .setToRevision(2)
                        .setPolicy(SpecDefaults.complete(UpdateConfig.getDefaultInstance())))
                .build());
        ControlRolloutResponse paused = controlRollout(request -> request.setPause(PauseRollout.newBuilder()));
        assertThat(paused.getServiceId()).isEqualTo(id);
        assertThat(paused.getState()).isEqualTo(RolloutState.ROLLOUT_STATE_PAUSED);
        assertThat(paused.getRevision()).isEqualTo(2);
        assertThat(paused.getIndex()).isEqualTo(manager.state.current().index());
        assertThat(rollout().getState()).isEqualTo(RolloutState.ROLLOUT_STATE_PAUSED);
        ClusterState before = manager.state.current();
        assertThat(controlRollout(request -> request.setPause(PauseRollout.newBuilder())).getIndex())
                .isEqualTo(before.index());
        assertThat(manager.state.current()).isSameAs(before);
        assertThat(controlRollout(request -> request.setStep(StepRollout.newBuilder().setSlots(2))).getState())
                .isEqualTo(RolloutState.ROLLOUT_STATE_UPDATING);
        assertThat(rollout().getStepUntilSlots()).isEqualTo(2);
        controlRollout(request -> request.setPromote(PromoteRollout.newBuilder()));
        assertThat(rollout().getPromoted()).isTrue();
        controlRollout(request -> request.setSet(SetRollout.newBuilder().setMonitor(Durations.ZERO)
                .setDelay(Durations.fromSeconds(3))));
        assertThat(rollout().getPolicy().getDelay()).isEqualTo(Durations.fromSeconds(3));
        assertThat(rollout().getPolicy().getMonitor()).isEqualTo(Durations.fromSeconds(5));
        ControlRolloutResponse aborted = controlRollout(request -> request.setAbort(AbortRollout.newBuilder()));
        assertThat(aborted.getState()).isEqualTo(RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED);
        assertThat(aborted.getRevision()).isEqualTo(1);
        assertThat(currentRevision()).isEqualTo(1);
    }

    @Test
    void rejectsAnAbortToARevisionThatCanNoLongerRun() {
        addAgent("n1", NodeMutations.agent());
        String old = create("old", task -> task.getPlacementBuilder().addConstraints("node.labels.zone==a"));
        manager.state.apply(Mutation.newBuilder()
                .setPutRevision(
                        manager.state.current().revision(old, 1).orElseThrow().toBuilder().setStable(true))
                .build());
        addRevision(old, 2);
        setRevision(old, 2);
        manager.state.apply(Mutation.newBuilder()
                .setPutRollout(Rollout.newBuilder()
                        .setServiceId(old)
                        .setState(RolloutState.ROLLOUT_STATE_UPDATING)
                        .setFromRevision(1)
                        .setToRevision(2))
                .build());
        assertRejected(() -> controlRollout(request -> request.setService("old").setAbort(AbortRollout.newBuilder())),
                Status.Code.FAILED_PRECONDITION, "revision 1 of service old can't run any more: no node meets its");
    }

    private Rollout rollout() {
        return manager.state.current().rollout(id).orElseThrow();
    }

    // ---- plan

    @Test
    void plansAnUpdateWithoutApplyingIt() {
        addAgent("n1", NodeMutations.agent());
        addTask("t1", id, 1, "n1");
        ClusterState before = manager.state.current();
        PlanUpdateResponse plan = plan(SpecSamples.redis("web", "redis:4"));
        assertThat(manager.state.current()).isSameAs(before);
        assertThat(plan.getEffect()).isEqualTo(UpdateServiceResponse.Effect.NEW_REVISION);
        assertThat(plan.getDifferencesList()).containsExactly("image: redis:3 -> redis:4");
        assertThat(plan.getWavesList()).containsExactly(PlannedWave.newBuilder()
                .addSlots(PlannedSlot.newBuilder()
                        .setSlot(1)
                        .setFromNodeName("n1")
                        .setToNodeName("n1")
                        .setOrder(UpdateConfig.Order.STOP_FIRST))
                .build());
        assertThat(plan.getBlockersList()).isEmpty();
        assertThat(plan.getPeakExtraTasks()).isZero();
        assertThat(plan.getSlotsLeftOut()).isZero();
        assertThat(plan.getEstimate().getSeconds()).isEqualTo(5);
        assertThat(plan.getIndex()).isEqualTo(before.index());
    }

    @Test
    void plansNothingForAnEqualSpec() {
        addAgent("n1", NodeMutations.agent());
        addTask("t1", id, 1, "n1");
        PlanUpdateResponse plan = plan(SpecSamples.redis("web", "redis:3"));
        assertThat(plan.getEffect()).isEqualTo(UpdateServiceResponse.Effect.UNCHANGED);
        assertThat(plan.getDifferencesList()).isEmpty();
        assertThat(plan.getWavesList()).isEmpty();
    }

    @Test
    void planListsTheBlockersOfAnUpdate() {
        addAgent("n1", NodeMutations.agent());
        addTask("t1", id, 1, "n1");
        updateNode(request -> request.setAvailability(Node.Availability.PAUSE));
        assertThat(plan(SpecSamples.redis("web", "redis:4")).getBlockersList())
                .containsExactly("web.1: no suitable node (1 node not available for new tasks): n1 is paused");
    }

    @Test
    void rejectsAPlanWhoseUpdateWouldBeRejected() {
        assertRejected(() -> plan(SpecSamples.redis("web", "Redis:4")), Status.Code.INVALID_ARGUMENT,
                "image: \"Redis:4\" is not a valid repository/tag");
        manager.decisions.leading(false);
        manager.leadership.leader = Optional.empty();
        StatusRuntimeException rejection = catchThrowableOfType(StatusRuntimeException.class,
                () -> plan(SpecSamples.redis("web", "redis:4")));
        assertThat(rejection.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    }

    private PlanUpdateResponse plan(ServiceSpec spec) {
        return control.planUpdate(PlanUpdateRequest.newBuilder()
                .setUpdate(UpdateServiceRequest.newBuilder()
                        .setService("web")
                        .setSpecVersion(manager.state.current().service(id).orElseThrow().getSpecVersion())
                        .setSpec(spec))
                .build());
    }

    /**
     * Methods that are not forwarded although their names do not mark them as reads: they concern the called manager
     * itself, only read, or forward themselves because they must also work without a leader.
     */
    private static final Set<String> LOCAL_METHODS = Set.of(ControlGrpc.getLeaveSwarmMethod().getFullMethodName(),
            ControlGrpc.getUnlockManagerMethod().getFullMethodName(),
            ControlGrpc.getBackUpClusterMethod().getFullMethodName(),
            ControlGrpc.getExplainMethod().getFullMethodName(), ControlGrpc.getReadLogsMethod().getFullMethodName(),
            ControlGrpc.getExecMethod().getFullMethodName(), ControlGrpc.getForwardMethod().getFullMethodName(),
            ControlGrpc.getUploadImageMethod().getFullMethodName(),
            ControlGrpc.getAttachRunMethod().getFullMethodName(),
            ControlGrpc.getAcceptLostHistoryMethod().getFullMethodName(),
            ControlGrpc.getPlanLostHistoryMethod().getFullMethodName(),
            ControlGrpc.getCheckHostPathsMethod().getFullMethodName(),
            ControlGrpc.getExportStackMethod().getFullMethodName(),
            ControlGrpc.getPlanVolumeMoveMethod().getFullMethodName(),
            ControlGrpc.getPlanImportMethod().getFullMethodName());

    @Test
    void forwardsEverythingExceptReadsToTheLeader() {
        assertThat(ControlGrpc.getServiceDescriptor().getMethods())
                .filteredOn(method -> MethodRules.requiresLeader(MethodSchema.of(method)))
                .extracting(MethodDescriptor::getFullMethodName)
                .containsExactlyInAnyOrderElementsOf(ControlGrpc.getServiceDescriptor()
                        .getMethods()
                        .stream()
                        .filter(method -> !READ_METHOD_PREFIX.matcher(String.valueOf(method.getBareMethodName()))
                                .lookingAt())
                        .map(MethodDescriptor::getFullMethodName)
                        .filter(name -> !LOCAL_METHODS.contains(name))
                        .toList());
    }

    // ---- nodes

    @Test
    void changesAvailabilityAndLabelsOfANode() {
        addAgent("n1", NodeMutations.agent().setHostname("alpha"));
        updateNode(request -> request.addAddLabels(label("zone", "a")).addAddLabels(label("disk", "ssd")));
        updateNode(request -> request.setAvailability(Node.Availability.DRAIN)
                .addRemoveLabels("disk")
                .addAddLabels(label("zone", "b")));
        Node changed = manager.state.current().node("n1").orElseThrow();
        assertThat(changed.getAvailability()).isEqualTo(Node.Availability.DRAIN);
        assertThat(changed.getLabelsList()).containsExactly(label("zone", "b"));
        assertThat(changed.getDescription().getHostname()).isEqualTo("alpha");
        ClusterState before = manager.state.current();
        updateNode(request -> request.setAvailability(Node.Availability.DRAIN));
        assertThat(manager.state.current()).isSameAs(before);
    }

    @Test
    void findsNodesByIdNameOrPrefix() {
        putNode("abc1", "same");
        putNode("abc2", "same");
        putNode("xyz", "other");
        assertThat(updateNode(request -> request.setNode("other"))).isEqualTo("xyz");
        assertThat(updateNode(request -> request.setNode("abc2"))).isEqualTo("abc2");
        assertThat(updateNode(request -> request.setNode("xy"))).isEqualTo("xyz");
        assertRejected(() -> updateNode(request -> request.setNode("same")), Status.Code.INVALID_ARGUMENT,
                "node same is ambiguous (2 matches found): use the id");
        assertRejected(() -> updateNode(request -> request.setNode("ab")), Status.Code.INVALID_ARGUMENT,
                "is ambiguous");
        assertRejected(() -> updateNode(request -> request.setNode("nope")), Status.Code.NOT_FOUND,
                "node nope not found");
        assertRejected(() -> updateNode(request -> request.clearNode()), Status.Code.INVALID_ARGUMENT,
                "node: specify an id, name or id prefix");
    }

    @Test
    void rejectsInvalidNodeUpdates() {
        putNode("n1", "alpha");
        assertRejected(() -> updateNode(request -> request.setAvailabilityValue(9)), Status.Code.INVALID_ARGUMENT,
                "availability: unknown value: use ACTIVE, PAUSE or DRAIN");
        assertRejected(() -> updateNode(request -> request.addRemoveLabels("zone")), Status.Code.INVALID_ARGUMENT,
                "label-rm: node alpha has no label \"zone\"");
        assertRejected(() -> updateNode(request -> request.addAddLabels(label("a", "1")).addAddLabels(label("a", "2"))),
                Status.Code.INVALID_ARGUMENT, "label-add: \"a\" is given twice");
    }

    // ---- helpers

    private RollbackServiceResponse rollback(UnaryOperator<RollbackServiceRequest.Builder> request) {
        return control
                .rollbackService(request.apply(RollbackServiceRequest.newBuilder().setService("web")).build());
    }

    private ControlRolloutResponse controlRollout(UnaryOperator<ControlRolloutRequest.Builder> request) {
        return control.controlRollout(request.apply(ControlRolloutRequest.newBuilder().setService("web")).build());
    }

    private String updateNode(UnaryOperator<UpdateNodeRequest.Builder> request) {
        return control.updateNode(request.apply(UpdateNodeRequest.newBuilder().setNode("n1")).build()).getId();
    }

    private long currentRevision() {
        return manager.state.current().service(id).orElseThrow().getRevision();
    }

    private String create(String name, Consumer<TaskSpec.Builder> change) {
        ServiceSpec.Builder spec = SpecSamples.redis(name, "redis:3").toBuilder();
        change.accept(spec.getTaskBuilder());
        return control.createService(CreateServiceRequest.newBuilder().setSpec(spec).build()).getId();
    }

    private void update(String image) {
        control.updateService(UpdateServiceRequest.newBuilder()
                .setService("web")
                .setSpecVersion(manager.state.current().service(id).orElseThrow().getSpecVersion())
                .setSpec(SpecSamples.redis("web", image))
                .build());
    }

    private void markStable(long number) {
        manager.state.apply(Mutation.newBuilder()
                .setPutRevision(
                        manager.state.current().revision(id, number).orElseThrow().toBuilder().setStable(true))
                .build());
    }

    private void addRevision(String serviceId, long number) {
        manager.state.apply(Mutation.newBuilder()
                .setPutRevision(Revision.newBuilder()
                        .setServiceId(serviceId)
                        .setNumber(number)
                        .setTask(SpecSamples.redis("any", "redis:4").getTask()))
                .build());
    }

    private void setRevision(String serviceId, long number) {
        manager.state.apply(Mutation.newBuilder()
                .setPutService(
                        manager.state.current().service(serviceId).orElseThrow().toBuilder().setRevision(number))
                .build());
    }

    private void putNode(String nodeId, String name) {
        manager.state.apply(Mutation.newBuilder()
                .setPutNode(PutNode.newBuilder().setId(nodeId).setName(name).setAvailability(Node.Availability.ACTIVE))
                .build());
    }

    private void addAgent(String nodeId, NodeDescription.Builder description) {
        putNode(nodeId, nodeId);
        manager.state.apply(Mutation.newBuilder()
                .setOpenSession(
                        OpenSession.newBuilder().setNodeId(nodeId).setSessionId("s").setDescription(description))
                .build());
    }

    private void addTask(String taskId, String serviceId, long revision, String nodeId) {
        manager.state.apply(Mutation.newBuilder()
                .setCreateTask(Task.newBuilder()
                        .setId(taskId)
                        .setServiceId(serviceId)
                        .setSlot(1)
                        .setRevision(revision)
                        .setNodeId(nodeId)
                        .setDesired(DesiredState.newBuilder().setState(TaskState.TASK_STATE_RUNNING))
                        .setStatus(TaskStatus.newBuilder().setState(TaskState.TASK_STATE_RUNNING)))
                .build());
    }

    private static PortConfig.Builder port(int published) {
        return PortConfig.newBuilder()
                .setTargetPort(80)
                .setPublishedPort(published)
                .setMode(PortConfig.PublishMode.HOST);
    }

    private static Label label(String key, String value) {
        return Label.newBuilder().setKey(key).setValue(value).build();
    }

    private static void assertRejected(Runnable call, Status.Code code, String... fragments) {
        StatusRuntimeException rejection = catchThrowableOfType(StatusRuntimeException.class, call::run);
        assertThat(rejection).isNotNull();
        assertThat(rejection.getStatus().getCode()).isEqualTo(code);
        assertThat(rejection.getStatus().getDescription()).contains(fragments).hasLineCount(1);
    }
}
