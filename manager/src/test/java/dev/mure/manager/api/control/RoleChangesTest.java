package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.enrolment.DesiredMembership;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.EnrolNode;
import dev.mure.v1.EnrolmentGrpc;
import dev.mure.v1.GetStandingRequest;
import dev.mure.v1.LeaveClusterRequest;
import dev.mure.v1.LeaveClusterResponse;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeEnrolment;
import dev.mure.v1.NodeState;
import dev.mure.v1.ObserveTask;
import dev.mure.v1.OpenSession;
import dev.mure.v1.RequestId;
import dev.mure.v1.RevokedKey;
import dev.mure.v1.SetManagerRole;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.UpdateNodeRequest;
import dev.mure.v1.UpdateNodeResponse;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests node promotion and demotion, and agents that leave the cluster, through real gRPC servers. */
class RoleChangesTest {

    private static final ByteString KEY = ByteString.copyFromUtf8("key");
    private static final ByteString PREVIOUS_KEY = ByteString.copyFromUtf8("key before");

    private final FakeState state = new FakeState();
    private InMemoryManager leader;
    private ManagedChannel channel;
    private ControlGrpc.ControlBlockingStub control;

    @BeforeEach
    void open() throws IOException {
        leader = new InMemoryManager("m1", state, Duration.ofSeconds(2));
        leader.initialise();
        leader.voters.add("m1-1");
        channel = leader.connect();
        control = ControlGrpc.newBlockingStub(channel);
    }

    @AfterEach
    void close() {
        channel.shutdownNow();
        leader.close();
    }

    @Test
    void promotionSetsTheRoleOfTheNextCertificate() {
        addWorker("w1");
        setRole("w1", CertificateRole.CERTIFICATE_ROLE_MANAGER);
        assertThat(node("w1").getEnrolment()).isEqualTo(enrolment(CertificateRole.CERTIFICATE_ROLE_MANAGER));
        assertThat(node("w1").hasManager()).as("before a manager has joined").isFalse();
        assertThat(DesiredMembership.of(state.current(), "w1").orElseThrow().getRole())
                .isEqualTo(CertificateRole.CERTIFICATE_ROLE_MANAGER);
    }

    @Test
    void demotionRemovesTheVoteAndRoleAndRevokesTheKeys() {
        addManager("m2");
        setRole("m2", CertificateRole.CERTIFICATE_ROLE_WORKER);
        assertThat(leader.voters).containsExactly("m1-1");
        assertThat(node("m2").hasManager()).isFalse();
        assertThat(node("m2").getEnrolment().getRole()).isEqualTo(CertificateRole.CERTIFICATE_ROLE_WORKER);
        assertThat(state.current().cluster().orElseThrow().getRevokedKeysList()).extracting(RevokedKey::getKeyDigest)
                .containsExactlyInAnyOrder(KEY, PREVIOUS_KEY);
        assertThat(DesiredMembership.of(state.current(), "m2").orElseThrow().getRevokedKeyDigestsList())
                .containsExactly(PREVIOUS_KEY, KEY);
    }

    /** The node's new certificate was signed but never arrived, so the node still has its manager certificate. */
    @Test
    void repromotedNodeIsNotifiedOfARevokedKeyThatItMayStillHold() {
        addManager("m2");
        setRole("m2", CertificateRole.CERTIFICATE_ROLE_WORKER);
        enrol("m2", node("m2").getEnrolment().toBuilder().setPreviousKeyDigest(KEY)
                .setKeyDigest(ByteString.copyFromUtf8("next key")).build());
        setRole("m2", CertificateRole.CERTIFICATE_ROLE_MANAGER);
        assertThat(DesiredMembership.of(state.current(), "m2").orElseThrow().getRevokedKeyDigestsList())
                .containsExactly(KEY);
    }

    @Test
    void retryReplaysTheResponseWithoutSideEffects() {
        addManager("m2");
        UpdateNodeRequest request = UpdateNodeRequest.newBuilder().setNode("m2")
                .setRole(CertificateRole.CERTIFICATE_ROLE_WORKER).setRequest(RequestId.newBuilder().setId("r1"))
                .build();
        UpdateNodeResponse first = control.updateNode(request);
        leader.voters.add("m2-2");
        assertThat(control.updateNode(request)).isEqualTo(first);
        assertThat(leader.voters).contains("m2-2");
    }

    @Test
    void requestIdReusedForAnotherNodeRemovesNoVoter() {
        addManager("m2");
        addManager("m3");
        UpdateNodeRequest first = UpdateNodeRequest.newBuilder().setNode("m2")
                .setRole(CertificateRole.CERTIFICATE_ROLE_WORKER).setRequest(RequestId.newBuilder().setId("r1"))
                .build();
        control.updateNode(first);
        Set<String> voters = Set.copyOf(leader.voters);
        assertRejected(() -> control.updateNode(first.toBuilder().setNode("m3").build()), Status.Code.INVALID_ARGUMENT,
                "request id: \"r1\" was used for another UpdateNode request");
        assertThat(leader.voters).isEqualTo(voters);
    }

    @Test
    void settingTheCurrentRoleIsANoOp() {
        addWorker("w1");
        long before = state.current().index();
        setRole("w1", CertificateRole.CERTIFICATE_ROLE_WORKER);
        assertThat(state.current().index()).isEqualTo(before);
    }

    @Test
    void rejectsDemotingAManagerNeededForQuorum() {
        addManager("m2");
        leader.quorum.removalError = "can't remove member from the raft: this would result in a loss of quorum";
        assertRejected(() -> setRole("m2", CertificateRole.CERTIFICATE_ROLE_WORKER), Status.Code.FAILED_PRECONDITION,
                leader.quorum.removalError);
        assertThat(node("m2").hasManager()).isTrue();
        assertThat(state.current().cluster().orElseThrow().getRevokedKeysList()).isEmpty();
    }

    @Test
    void rejectsDemotingTheLastManager() {
        leader.leaveActions.rejectionReason = Optional.of("attempting to demote the last manager of the swarm");
        assertRejected(() -> setRole("m1", CertificateRole.CERTIFICATE_ROLE_WORKER), Status.Code.FAILED_PRECONDITION,
                "attempting to demote the last manager of the swarm");
        assertThat(leader.leaveActions.calls).isEmpty();
    }

    @Test
    void leaderTransfersLeadershipAndItsSuccessorDemotesIt() throws IOException {
        try (InMemoryManager successor = new InMemoryManager("m2", state, Duration.ofMillis(300))) {
            successor.decisions.leading(false);
            successor.voters.add("m1-1");
            successor.voters.add("m2-1");
            leader.registerManager(successor);
            leader.voters.add("m2-1");
            leader.leaveActions.onHandOver = () -> {
                leader.decisions.leading(false);
                successor.decisions.leading(true);
                leader.leadership.leader = Optional.of("m2");
                successor.leadership.leader = Optional.of("m2");
            };
            setRole("m1", CertificateRole.CERTIFICATE_ROLE_WORKER);
            assertThat(leader.leaveActions.calls).containsExactly("hand over");
            assertThat(successor.voters).containsExactly("m2-1");
            assertThat(node("m1").hasManager()).isFalse();
        }
    }

    @Test
    void returnsTheDesiredRoleToMembersAndNotFoundToOthers() {
        addManager("m2");
        assertThat(connectAs("m2").getStanding(GetStandingRequest.getDefaultInstance()).getDesired().getRole())
                .isEqualTo(CertificateRole.CERTIFICATE_ROLE_MANAGER);
        assertRejected(() -> connectAs("m3").getStanding(GetStandingRequest.getDefaultInstance()),
                Status.Code.NOT_FOUND,
                "node m3 is not in the cluster");
    }

    @Test
    void leavingAgentStopsItsTasksBeforeItsNodeGoesDown() {
        addWorker("w1");
        state.apply(Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId("w1").setSessionId("s1")
                .setManagerId("m1")).build(),
                Mutation.newBuilder().setCreateTask(Task.newBuilder().setId("t1").setNodeId("w1")).build());

        assertThat(leave("w1", false).getTasks()).isEqualTo(1);
        assertThat(node("w1").getLeaving()).isTrue();
        assertThat(leave("w1", true).getTasks()).isEqualTo(1);
        assertThat(node("w1").getState()).as("while a task runs").isEqualTo(NodeState.NODE_STATE_READY);

        state.apply(Mutation.newBuilder().setObserveTask(ObserveTask.newBuilder().setNodeId("w1").setSessionId("s1")
                .setTaskId("t1").setStatus(TaskStatus.newBuilder().setState(TaskState.TASK_STATE_SHUTDOWN))).build());
        assertThat(leave("w1", false).getTasks()).isZero();
        assertThat(node("w1").getState()).as("while the agent serves").isEqualTo(NodeState.NODE_STATE_READY);
        assertThat(leave("w1", true)).isEqualTo(LeaveClusterResponse.getDefaultInstance());
        assertThat(node("w1").getState()).isEqualTo(NodeState.NODE_STATE_DOWN);
        assertThat(node("w1").getMessage()).isEqualTo("left the swarm");
    }

    @Test
    void leavingNodeCannotBeReactivated() {
        addWorker("w1");
        LeaveClusterResponse _ = leave("w1", false);
        assertRejected(() -> control.updateNode(UpdateNodeRequest.newBuilder().setNode("w1")
                .setAvailability(Node.Availability.ACTIVE).build()), Status.Code.INVALID_ARGUMENT,
                "is leaving the swarm and can't be changed");
    }

    private LeaveClusterResponse leave(String node, boolean ended) {
        return connectAs(node).leaveCluster(LeaveClusterRequest.newBuilder().setEnded(ended).build());
    }

    private EnrolmentGrpc.EnrolmentBlockingStub connectAs(String node) {
        channel.shutdownNow();
        channel = leader.connectAs(node);
        control = ControlGrpc.newBlockingStub(channel);
        return EnrolmentGrpc.newBlockingStub(channel);
    }

    private void setRole(String node, CertificateRole role) {
        UpdateNodeResponse _ = control.updateNode(UpdateNodeRequest.newBuilder().setNode(node).setRole(role).build());
    }

    private Node node(String id) {
        return state.current().node(id).orElseThrow();
    }

    private void addWorker(String id) {
        enrol(id, enrolment(CertificateRole.CERTIFICATE_ROLE_WORKER));
    }

    private void addManager(String id) {
        enrol(id, enrolment(CertificateRole.CERTIFICATE_ROLE_MANAGER));
        state.apply(Mutation.newBuilder().setSetManagerRole(SetManagerRole.newBuilder().setNodeId(id)
                .setRole(ManagerRole.newBuilder().setRaftPeerId(id + "-1").setGrpcAddress("127.0.0.1:1"))).build());
        leader.voters.add(id + "-1");
    }

    private void enrol(String id, NodeEnrolment enrolment) {
        state.apply(Mutation.newBuilder().setEnrolNode(EnrolNode.newBuilder().setNodeId(id).setName("host-" + id)
                .setEnrolment(enrolment)).build());
    }

    private static NodeEnrolment enrolment(CertificateRole role) {
        return NodeEnrolment.newBuilder().setRole(role).setKeyDigest(KEY).setPreviousKeyDigest(PREVIOUS_KEY).build();
    }

    private static void assertRejected(ThrowingCallable call, Status.Code code, String message) {
        StatusRuntimeException rejection = catchThrowableOfType(StatusRuntimeException.class, call);
        assertThat(rejection.getStatus().getCode()).isEqualTo(code);
        assertThat(rejection.getStatus().getDescription()).contains(message);
    }
}
