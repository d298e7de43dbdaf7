package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.manager.state.store.StateTime;
import dev.mure.trust.NodeRole;
import dev.mure.v1.AbortRollout;
import dev.mure.v1.Cell;
import dev.mure.v1.Consistency;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.ControlRolloutRequest;
import dev.mure.v1.Difference;
import dev.mure.v1.GetCallerRequest;
import dev.mure.v1.GetCallerResponse;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.Group;
import dev.mure.v1.ListRevisionsRequest;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.Node;
import dev.mure.v1.OperatorRole;
import dev.mure.v1.PlanNodeUpdateRequest;
import dev.mure.v1.PlanRolloutRequest;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.PlannedDeparture;
import dev.mure.v1.PromoteRollout;
import dev.mure.v1.ResumeRollout;
import dev.mure.v1.RevisionView;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.Share;
import dev.mure.v1.StepRollout;
import dev.mure.v1.TaskView;
import dev.mure.v1.UpdateNodeRequest;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.WatchClusterRequest;
import dev.mure.v1.WatchClusterResponse;
import dev.mure.v1.WatchServiceRequest;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the calls that the web UI and other dashboards make, through a real gRPC server, on a state produced by the
 * planners.
 */
@Timeout(120)
class DashboardCallsTest extends ControlApiFixture {

    private static final String QUORUM_LOST = "2 of 3 managers are unreachable";

    private final Scenario web = Scenario.nodes(2).create("v1", 4).settleFor(10_000);

    /** Sets the manager's state and clock to those of the scenario. */
    private void applyScenario(Scenario cluster) {
        manager.state.advance(Duration.ofMillis(cluster.now() - manager.state.nowMillis()));
        manager.state.set(cluster.state(), StateDelta.RESTORED);
    }

    private void pauseAtCanary() {
        applyScenario(web.updatePolicy(policy -> policy.setCanary(Share.newBuilder().setCount(1))
                .addPauseAfter(Share.newBuilder().setCount(3))).update("v2").settleFor(10_000));
    }

    private void loseQuorum() {
        manager.decisions.leading(false);
        manager.leadership.leader = Optional.empty();
        manager.quorum.leaderlessSince = Optional.of(Instant.ofEpochSecond(77));
        manager.quorum.lost = Optional.of(QUORUM_LOST);
    }

    private static <R> R nextMatching(Iterator<R> stream, Predicate<R> condition) {
        return Stream.generate(stream::next).filter(condition).findFirst().orElseThrow();
    }

    // ---- the cluster

    private Iterator<WatchClusterResponse> watchCluster() {
        return control.watchCluster(WatchClusterRequest.getDefaultInstance());
    }

    @Test
    void clusterWatchSendsASnapshotThenDeltasAndHeartbeats() {
        applyScenario(web);
        Iterator<WatchClusterResponse> watch = watchCluster();
        WatchClusterResponse first = watch.next();
        assertThat(first.getWhole()).isTrue();
        assertThat(first.getNodesCount()).isEqualTo(2);
        assertThat(first.getCluster().getRunningTasks()).isEqualTo(4);
        assertThat(watch.next()).isEqualTo(
                first.toBuilder().clearWhole().clearServices().clearNodes().clearCluster().build());

        pauseAtCanary();

        WatchClusterResponse changed = nextMatching(watch, message -> message.getServicesCount() > 0);
        assertThat(changed.getServices(0).getGroup()).isEqualTo(Group.GROUP_WAITS);
        assertThat(changed.getCluster().getWaiting()).isEqualTo(1);
        assertThat(changed.getIndex()).isEqualTo(web.state().index());
    }

    @Test
    void clusterWatchIsStaleWithoutALeader() {
        loseQuorum();
        Iterator<WatchClusterResponse> watch = watchCluster();
        WatchClusterResponse first = watch.next();
        assertThat(first.getStale()).isTrue();
        assertThat(first.getStaleness().getReason()).isEqualTo(QUORUM_LOST);
        assertThat(first.getStaleness().getNoLeaderSince().getSeconds()).isEqualTo(77);
        assertThat(first.getCluster().getExplanations(0).getCause()).isEqualTo("quorum-lost");
        assertThat(first.getCluster().getManagers(0).getLeader()).isFalse();

        manager.quorum.lost = Optional.empty();
        manager.quorum.leaderlessSince = Optional.empty();
        manager.leadership.leader = Optional.of("m1");

        assertThat(nextMatching(watch, message -> message.getCluster().getManagersList().stream()
                .anyMatch(member -> member.getLeader() && member.getSelf())).getStale()).isFalse();
    }

    @Test
    void watchEndsOnClientCancellationOrManagerShutdown() {
        Context.CancellableContext context = Context.current().withCancellation();
        context.run(() -> watchCluster().next());
        context.cancel(null);
        await().atMost(Duration.ofMinutes(1)).until(() -> manager.overview.open() == 0);

        Iterator<WatchClusterResponse> watch = watchCluster();
        manager.overview.close();
        assertRejected(() -> nextMatching(watch, _ -> false), Status.Code.UNAVAILABLE, "this manager is stopping");
    }

    @Test
    void getCallerWorksWithoutALeader() {
        loseQuorum();
        ManagedChannel readOnlyChannel = NettyChannelBuilder.forTarget("dns:///" + manager.address())
                .sslContext(
                        InMemoryManager.TRUST.operator("ann", dev.mure.trust.OperatorRole.READ_ONLY).grpcSslContext())
                .overrideAuthority(NodeRole.MANAGER.unit()).build();
        try {
            assertThat(ControlGrpc.newBlockingStub(readOnlyChannel).getCaller(GetCallerRequest.getDefaultInstance()))
                    .isEqualTo(
                            GetCallerResponse.newBuilder().setName("ann").setRole(OperatorRole.OPERATOR_ROLE_READ_ONLY)
                                    .build());
        } finally {
            readOnlyChannel.shutdownNow();
        }
        assertThat(control.getCaller(GetCallerRequest.getDefaultInstance()).getRole())
                .isEqualTo(OperatorRole.OPERATOR_ROLE_ADMIN);
    }

    // ---- a service

    private Iterator<ServiceProgress> watchChanges() {
        return control.watchService(WatchServiceRequest.newBuilder().setService("web").setChanges(true)
                .setConsistency(Consistency.CONSISTENCY_STALE).build());
    }

    @Test
    void serviceWatchSendsASnapshotThenDeltas() {
        applyScenario(web);
        Iterator<ServiceProgress> watch = watchChanges();
        ServiceProgress first = watch.next();
        assertThat(first.getPartial()).isFalse();
        assertThat(first.getTasksList()).extracting(TaskView::getCell).hasSize(4).containsOnly(Cell.CELL_RUNS);

        applyScenario(web.scale(3).settle());
        ServiceProgress scaledDown = nextMatching(watch, ServiceProgress::hasService);
        assertThat(scaledDown.getPartial()).isTrue();
        assertThat(scaledDown.getTasksList()).isEmpty();
        assertThat(scaledDown.getRemovedSlotsList()).containsExactly(4);
        assertThat(scaledDown.getSummary().getDesired()).isEqualTo(3);

        pauseAtCanary();
        ServiceProgress paused = nextMatching(watch, ServiceProgress::hasCourse);
        assertThat(paused.getCourse().getSlotsCount()).isEqualTo(3);
        assertThat(paused.getRollout().getPausedAt()).isEqualTo(web.rollout().getPausedAt());
        assertThat(paused.getRollout().getRollout().getSlotsList()).isEmpty();
    }

    @Test
    void serviceWatchSendsHeartbeatsWithoutALeader() {
        applyScenario(web);
        loseQuorum();
        Iterator<ServiceProgress> watch = watchChanges();
        assertThat(watch.next().getStaleness().getReason()).isEqualTo(QUORUM_LOST);

        ServiceProgress heartbeat = watch.next();
        assertThat(heartbeat.getStale()).isTrue();
        assertThat(heartbeat.hasService() || heartbeat.hasSummary() || heartbeat.getTasksCount() > 0).isFalse();
    }

    // ---- lists

    @Test
    void listsIncludeTheCurrentTimeAndHistoricalTasksHaveNoCell() {
        pauseAtCanary();
        ListTasksResponse tasks = control.listTasks(ListTasksRequest.getDefaultInstance());
        assertThat(tasks.getClockMillis()).isEqualTo(web.now());
        assertThat(tasks.getNow()).isEqualTo(StateTime.wallTime(web.state(), web.now()));
        assertThat(tasks.getTasksList()).extracting(TaskView::getCell).containsExactly(Cell.CELL_RUNS,
                Cell.CELL_UNSPECIFIED, Cell.CELL_OLDER, Cell.CELL_OLDER, Cell.CELL_OLDER);

        List<Descriptor> lists = ListTasksRequest.getDescriptor().getFile().findServiceByName("Control").getMethods()
                .stream().filter(method -> method.getName().startsWith("List")).map(MethodDescriptor::getOutputType)
                .toList();
        assertThat(lists).isNotEmpty().allMatch(
                list -> list.findFieldByName("clock_millis") != null && list.findFieldByName("now") != null);
    }

    @Test
    void revisionsListTheirChanges() {
        applyScenario(web.update(spec -> {
            spec.getContainerBuilder().setImage("v2").addEnv("MODE=fast");
            return spec;
        }));
        assertThat(
                control.listRevisions(ListRevisionsRequest.newBuilder().setService("web").setShowValues(true).build())
                        .getRevisionsList())
                .extracting(RevisionView::getPrevious, RevisionView::getChangesList)
                .containsExactly(tuple(1L, List.of(
                        Difference.newBuilder().setField("task.container.image").setSetting("image").setBefore("v1")
                                .setAfter("v2").build(),
                        Difference.newBuilder().setField("task.container.env.MODE").setSetting("env MODE")
                                .setAfter("fast").build())),
                        tuple(0L, List.of()));
    }

    @Test
    void aRestartAfterARollbackIsOnlyARestart() {
        applyScenario(web.settleFor(60_000).update("v2").settleFor(60_000));
        control.rollbackService(RollbackServiceRequest.newBuilder().setService("web").build());
        ServiceView service = control.getService(GetServiceRequest.newBuilder().setService("web").build()).getService();
        ServiceSpec.Builder restarted = service.getSpec().toBuilder();
        restarted.getTaskBuilder().setForceUpdate(1);
        control.updateService(UpdateServiceRequest.newBuilder().setService("web")
                .setSpecVersion(service.getSpecVersion()).setSpec(restarted).build());

        assertThat(
                control.listRevisions(ListRevisionsRequest.newBuilder().setService("web").build()).getRevisionsList())
                .extracting(RevisionView::getPrevious, RevisionView::getRestart, RevisionView::getChangesCount)
                .containsExactly(tuple(1L, true, 1), tuple(1L, false, 1), tuple(0L, false, 0));
    }

    // ---- plans

    private PlanUpdateResponse plan(ControlRolloutRequest.Builder control) {
        return this.control.planRollout(PlanRolloutRequest.newBuilder().setControl(control.setService("web")).build());
    }

    private static String waves(PlanUpdateResponse plan) {
        return plan.getWavesList().stream()
                .map(wave -> (wave.getSlots(0).getSlot() + " " + wave.getPause()).strip())
                .collect(Collectors.joining(", "));
    }

    @Test
    void plansEachRolloutActionWithoutChangingState() {
        pauseAtCanary();
        assertThat(waves(plan(ControlRolloutRequest.newBuilder().setPromote(PromoteRollout.getDefaultInstance()))))
                .isEqualTo("2, 3, 4");
        assertThat(waves(plan(ControlRolloutRequest.newBuilder().setResume(ResumeRollout.getDefaultInstance()))))
                .isEqualTo("2, 3 stage, 4");

        PlanUpdateResponse step =
                plan(ControlRolloutRequest.newBuilder().setStep(StepRollout.newBuilder().setSlots(1)));
        assertThat(waves(step)).isEqualTo("2 step");
        assertThat(step.getSlotsStaying()).isEqualTo(2);
        assertThat(step.hasEstimate()).isTrue();

        PlanUpdateResponse abort = plan(ControlRolloutRequest.newBuilder().setAbort(AbortRollout.getDefaultInstance()));
        assertThat(waves(abort)).isEqualTo("1");
        assertThat(abort.getRevision()).isEqualTo(1);
        assertThat(abort.getDifferencesList()).containsExactly("image: v2 -> v1");
        PlanUpdateResponse rollback = control.planRollout(PlanRolloutRequest.newBuilder()
                .setRollback(RollbackServiceRequest.newBuilder().setService("web")).build());
        // Each action has its own token.
        assertThat(rollback.toBuilder().setPlanToken(abort.getPlanToken()).build()).isEqualTo(abort);

        assertThat(manager.decisions.transactions()).isEmpty();
    }

    @Test
    void plansAnAbortThatNeedsANewRevisionToKeepARotatedSecret() {
        applyScenario(web.rotateSecret("old").settleFor(30_000).update("hang").rotateSecret("new").settle());

        PlanUpdateResponse abort = plan(ControlRolloutRequest.newBuilder().setAbort(AbortRollout.getDefaultInstance()));

        assertThat(abort.getRevision()).isEqualTo(5);
        assertThat(abort.getDifferencesList()).containsExactly("image: hang -> v1");
    }

    @Test
    void aRestartIsMarkedAndItsRollbackOffersThePreviousRelease() {
        applyScenario(web.update("v2").settleFor(60_000).update(task -> task.setForceUpdate(1)).settleFor(60_000));

        assertThat(
                control.listRevisions(ListRevisionsRequest.newBuilder().setService("web").build()).getRevisionsList())
                .map(RevisionView::getRestart).containsExactly(true, false, false);
        assertThat(control.planRollout(PlanRolloutRequest.newBuilder()
                .setRollback(RollbackServiceRequest.newBuilder().setService("web")).build()))
                .returns(2L, PlanUpdateResponse::getRevision).returns(1L, PlanUpdateResponse::getPreviousRelease);
    }

    @Test
    void rejectsAPlanWhoseActionWouldBeRejected() {
        applyScenario(web);
        assertRejected(() -> plan(ControlRolloutRequest.newBuilder().setPromote(PromoteRollout.getDefaultInstance())),
                Status.Code.FAILED_PRECONDITION, "service web has no paused rollout that could be promoted");
        assertRejected(() -> control.planRollout(PlanRolloutRequest.getDefaultInstance()), Status.Code.INVALID_ARGUMENT,
                "change: specify what to plan");
        assertRejected(() -> planDrain("n9"), Status.Code.NOT_FOUND, "n9");
    }

    private List<PlannedDeparture> planDrain(String node) {
        return control.planNodeUpdate(PlanNodeUpdateRequest.newBuilder()
                .setUpdate(UpdateNodeRequest.newBuilder().setNode(node).setAvailability(Node.Availability.DRAIN))
                .build()).getTasksList();
    }

    @Test
    void plansADrain() {
        applyScenario(web);
        assertThat(planDrain("n1")).extracting(PlannedDeparture::getName, PlannedDeparture::getToNodeName)
                .containsExactly(tuple("web.1", "n2"), tuple("web.3", "n2"));
        assertThat(manager.decisions.transactions()).isEmpty();
    }

    @Test
    void aPlanTellsWhetherTheNodeWouldChange() {
        applyScenario(web);
        UpdateNodeRequest active =
                UpdateNodeRequest.newBuilder().setNode("n1").setAvailability(Node.Availability.ACTIVE).build();

        assertThat(List.of(active, active.toBuilder().setAvailability(Node.Availability.PAUSE).build()))
                .map(update -> control.planNodeUpdate(PlanNodeUpdateRequest.newBuilder().setUpdate(update).build())
                        .getUnchanged())
                .containsExactly(true, false);
    }
}
