package dev.mure.manager.api.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.NodeMutations;
import dev.mure.manager.api.common.AppliedState.Change;
import dev.mure.manager.planning.certificates.CertificateObjects;
import dev.mure.manager.planning.traffic.RouteSnapshot;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ApplyResult;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.v1.Cluster;
import dev.mure.v1.DesiredState;
import dev.mure.v1.DomainCertificate;
import dev.mure.v1.Mutation;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.ObserveTask;
import dev.mure.v1.OpenSession;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Service;
import dev.mure.v1.SetDesiredState;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.Transaction;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how long route changes wait in a cluster of 100 nodes, where `web` has 20 targets and `small` has one. */
class RouteBacklogTest {

    private ClusterState state = ClusterState.empty();
    private RouteSnapshot routes = RouteSnapshot.NONE;
    private RouteBacklog backlog = new RouteBacklog(state, routes);
    private long nowMillis;

    @BeforeEach
    void createCluster() {
        apply(Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId("cluster")).build());
        for (int i = 1; i <= 100; i++) {
            apply(Mutation.newBuilder().setPutNode(DispatcherFixture.node("n" + i)).build(),
                    Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId("n" + i).setSessionId("s")
                            .setDescription(NodeMutations.agent().setTrafficAddress("n" + i + ":7375")))
                            .build());
        }
        apply(service("web", false), service("small", false), running("small", "s1"));
        for (int i = 1; i <= 20; i++) {
            apply(running("web", "t" + i));
        }
        send();
    }

    /** Returns the milliseconds until the backlog is due. */
    private long apply(Mutation... mutations) {
        ApplyResult result = Applier.applyAhead(state,
                Transaction.newBuilder().setClockMillis(nowMillis).addAllMutations(List.of(mutations)).build());
        state = result.state();
        long nowNanos = Duration.ofMillis(nowMillis).toNanos();
        backlog.add(new Change(state, result.delta()), nowNanos);
        return backlog.timeUntilDue(nowNanos).toMillis();
    }

    private void send() {
        routes = routes.after(backlog.change().state(), backlog.change().delta());
        assertThat(routes).isEqualTo(RouteSnapshot.NONE.after(state, StateDelta.RESTORED));
        backlog = new RouteBacklog(state, routes);
    }

    private static Mutation service(String id, boolean clientAddressKept) {
        Service.Builder service = Service.newBuilder().setId(id).setName(id);
        service.getEndpointBuilder().addPortsBuilder().setTargetPort(80).setClientAddressKept(clientAddressKept);
        return Mutation.newBuilder().setPutService(service).build();
    }

    private static Task.Builder task(String service, String id, TaskState desired, TaskState observed) {
        return Task.newBuilder().setId(id).setServiceId(service).setNodeId("n1")
                .setDesired(DesiredState.newBuilder().setState(desired))
                .setStatus(TaskStatus.newBuilder().setState(observed));
    }

    private static Mutation create(Task.Builder task) {
        return Mutation.newBuilder().setCreateTask(task).build();
    }

    private static Mutation running(String service, String id) {
        return create(task(service, id, TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_RUNNING));
    }

    private static Mutation desire(String id, TaskState desired) {
        return Mutation.newBuilder().setSetDesiredState(SetDesiredState.newBuilder().setTaskId(id).setState(desired))
                .build();
    }

    private static Mutation stop(String id) {
        return desire(id, TaskState.TASK_STATE_SHUTDOWN);
    }

    private static Rollout.Builder rolloutWithLanes(int lanes) {
        Rollout.Builder rollout =
                Rollout.newBuilder().setServiceId("web").setState(RolloutState.ROLLOUT_STATE_UPDATING);
        for (int slot = 1; slot <= lanes; slot++) {
            rollout.addSlotsBuilder().setSlot(slot).setStartedClockMillis(1);
        }
        return rollout;
    }

    private static Mutation put(Rollout.Builder rollout) {
        return Mutation.newBuilder().setPutRollout(rollout).build();
    }

    @Test
    void additionsWaitForASecondAfterTheFirst() {
        apply(create(task("web", "prepared", TaskState.TASK_STATE_READY, TaskState.TASK_STATE_READY)));
        nowMillis += 900;
        assertThat(apply(running("web", "new1"))).isEqualTo(1_000);
        nowMillis += 400;
        assertThat(apply(running("web", "new2"))).isEqualTo(600);
    }

    @Test
    void additionsDoNotWaitOnceTheyAreAQuarterOfTheTargets() {
        for (int i = 1; i <= 5; i++) {
            assertThat(apply(running("web", "new" + i))).isPositive();
        }
        assertThat(apply(running("web", "new6"))).isZero();
    }

    @Test
    void aWaveIsSentWithTheAdditionsWhenItsLastLaneHoldsAStop() {
        assertThat(apply(put(rolloutWithLanes(3)), running("web", "new1"))).isEqualTo(1_000);
        assertThat(apply(stop("t1"))).isEqualTo(1_000);
        nowMillis += 50;
        assertThat(apply(stop("t2"))).isEqualTo(950);
        assertThat(apply(stop("t3"))).isZero();
        send();

        assertThat(routes.services()).hasEntrySatisfying("web", route -> assertThat(route.getTargetsList())
                .map(RouteTarget::getTaskId).contains("new1").doesNotContain("t1", "t2", "t3"));
        assertThat(apply(stop("t4"))).as("the next wave").isEqualTo(1_000);
    }

    @Test
    void aWaveDoesNotWaitForALaneThatIsOutOfBudget() {
        apply(create(task("web", "old", TaskState.TASK_STATE_RUNNING, TaskState.TASK_STATE_RUNNING).setSlot(2)),
                create(task("web", "new", TaskState.TASK_STATE_READY, TaskState.TASK_STATE_READY).setSlot(2)));
        assertThat(apply(put(rolloutWithLanes(2)), stop("t1"))).isZero();
    }

    @Test
    void aWaveDoesNotWaitForLanesThatAreStuck() {
        nowMillis = 11_000;
        assertThat(apply(put(rolloutWithLanes(3)), stop("t1"))).isZero();
    }

    @Test
    void aStopOutsideARolloutDoesNotWait() {
        assertThat(apply(stop("t1"))).isZero();
    }

    /** Its stop is held all the same, until the agents acknowledge a newer index. */
    @Test
    void aTargetThatIsStoppedBeforeItWasSentDoesNotWait() {
        apply(running("web", "new1"));
        assertThat(apply(stop("new1"))).isZero();
    }

    @Test
    void aFailedTargetDoesNotWait() {
        apply(put(rolloutWithLanes(3)));
        assertThat(apply(Mutation.newBuilder().setObserveTask(ObserveTask.newBuilder().setTaskId("t1").setNodeId("n1")
                .setSessionId("s").setStatus(TaskStatus.newBuilder().setState(TaskState.TASK_STATE_FAILED))).build()))
                .isZero();
    }

    @Test
    void theAddressOfAPreparedTaskWaitsOnlyUntilTheTaskMayStart() {
        assertThat(apply(create(task("web", "new1", TaskState.TASK_STATE_READY, TaskState.TASK_STATE_ASSIGNED)
                .addAddresses(NetworkAddress.newBuilder().setAddress("10.80.0.130"))))).isPositive();
        assertThat(apply(desire("new1", TaskState.TASK_STATE_RUNNING))).isZero();
    }

    @Test
    void aServiceWithFewTargetsDoesNotWaitForALargeOne() {
        apply(running("web", "new1"));
        assertThat(apply(create(task("small", "s2", TaskState.TASK_STATE_READY, TaskState.TASK_STATE_READY))))
                .as("its route is unchanged").isPositive();
        assertThat(apply(running("small", "s3"))).isZero();
    }

    @Test
    void changedPortsAndPortsThatUseOnlyLocalTasksDoNotWait() {
        assertThat(apply(service("web", true))).isZero();
        send();
        assertThat(apply(running("web", "new1"))).isZero();
    }

    @Test
    void theFirstTargetOfAShareStageDoesNotWait() {
        Rollout.Builder rollout = rolloutWithLanes(1);
        rollout.getPolicyBuilder().addSharesBuilder().setPercent(10);
        assertThat(apply(put(rollout), running("web", "new1"))).isZero();
    }

    @Test
    void challengesAndNewSessionsDoNotWait() {
        apply(running("web", "new1"));
        assertThat(apply(
                CertificateObjects.put("shop.test", DomainCertificate.newBuilder().setProbeToken("token").build())))
                .isZero();
        send();
        apply(running("web", "new2"));
        assertThat(apply(Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId("n2")).build()))
                .isZero();
    }
}
