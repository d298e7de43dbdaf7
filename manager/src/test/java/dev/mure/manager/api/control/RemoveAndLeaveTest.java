package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.mure.manager.NodeMutations;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.v1.AdmitManagerRequest;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.LeaveSwarmRequest;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PeerGrpc;
import dev.mure.v1.PutNode;
import dev.mure.v1.RemoveNodeRequest;
import dev.mure.v1.RequestId;
import dev.mure.v1.RevokedKey;
import dev.mure.v1.Service;
import dev.mure.v1.SetManagerRole;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.SlotKey;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.VolumeData;
import dev.mure.v1.VolumeGone;
import dev.mure.v1.VolumeHolder;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests node removal and managers that leave the cluster, through real gRPC servers. */
class RemoveAndLeaveTest {

    private final FakeState state = new FakeState();
    private InMemoryManager leader;
    private ManagedChannel channel;
    private ControlGrpc.ControlBlockingStub control;

    @BeforeEach
    void open() throws IOException {
        leader = new InMemoryManager("m1", state, Duration.ofMillis(300));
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
    void removingAReadyNodeRequiresForceAndOrphansItsTasks() {
        addAgent("w1", NodeState.NODE_STATE_READY);
        state.apply(Mutation.newBuilder().setCreateTask(Task.newBuilder().setId("t1").setNodeId("w1")).build());
        assertRejected(() -> remove("w1", false), Status.Code.FAILED_PRECONDITION,
                "node w1 is not down and can't be removed");
        assertThat(remove("w1", true)).isEqualTo("w1");
        assertThat(state.current().node("w1")).isEmpty();
        assertThat(state.current().isNodeRemoved("w1")).isTrue();
        assertThat(state.current().task("t1").orElseThrow().getStatus().getState())
                .isEqualTo(TaskState.TASK_STATE_ORPHANED);
        assertRejected(() -> remove("w1", true), Status.Code.NOT_FOUND, "node w1 not found");
    }

    @Test
    void removingADownNodeIsIdempotent() {
        addAgent("w1", NodeState.NODE_STATE_DOWN);
        RemoveNodeRequest request = RemoveNodeRequest.newBuilder().setNode("host-w1")
                .setRequest(RequestId.newBuilder().setId("r1")).build();
        assertThat(control.removeNode(request)).isEqualTo(control.removeNode(request));
    }

    @Test
    void reportsAndRemembersTheVolumesOfARemovedNode() {
        addAgent("w1", NodeState.NODE_STATE_DOWN);
        VolumeHolder holder = VolumeHolder.newBuilder().setNodeId("w1")
                .addSlots(SlotKey.newBuilder().setServiceId("s1").setSlot(1)).build();
        state.apply(Mutation.newBuilder().setPutService(Service.newBuilder().setId("s1").setName("db")).build(),
                Mutation.newBuilder()
                        .setPutObject(NamedObject.newBuilder().setId("volume/dbdata").setName("dbdata")
                                .setVolume(VolumeData.newBuilder().addHolders(holder)))
                        .build());
        assertThat(control.removeNode(RemoveNodeRequest.newBuilder().setNode("w1").build()).getVolumesList())
                .containsExactly(VolumeGone.newBuilder().setName("dbdata").addUsers("db.1").build());
        assertThat(state.current().object("volume/dbdata").orElseThrow().getVolume().getHoldersList())
                .containsExactly(holder.toBuilder().setRemovedNodeName("host-w1").build());
    }

    @Test
    void reachableManagerMustBeDemotedBeforeRemoval() {
        addManager("m2");
        String message = "node m2 is a cluster manager and is a member of the raft cluster."
                + " It must be demoted to worker before removal";
        assertRejected(() -> remove("m2", true), Status.Code.FAILED_PRECONDITION, message);
        assertThat(leader.voters).contains("m2-1");
        leader.voters.remove("m2-1");
        assertThat(remove("m2", false)).isEqualTo("m2");
    }

    @Test
    void removingADeadManagerRemovesItsVote() {
        addManager("silent");
        assertThat(remove("silent", false)).isEqualTo("silent");
        assertThat(leader.voters).containsExactly("m1-1");
        assertThat(state.current().isNodeRemoved("silent")).isTrue();
    }

    @Test
    void keepsADeadManagerIfRemovalWouldLoseQuorum() {
        addManager("silent");
        leader.quorum.removalError = "can't remove member from the raft: this would result in a loss of quorum";
        assertRejected(() -> remove("silent", true), Status.Code.FAILED_PRECONDITION, leader.quorum.removalError);
        assertThat(state.current().node("silent")).isPresent();
        assertThat(state.current().isNodeRemoved("silent")).isFalse();
    }

    @Test
    void removedManagerIsNotReadmitted() {
        addManager("silent");
        remove("silent", false);
        channel.shutdownNow();
        channel = leader.connectAs("silent");
        assertRejected(() -> PeerGrpc.newBlockingStub(channel).admitManager(AdmitManagerRequest.newBuilder()
                .setClusterId(InMemoryManager.CLUSTER_ID).setNodeId("silent").setNodeName("x").setRole(role("silent"))
                .build()), Status.Code.PERMISSION_DENIED,
                "was removed from this cluster: to rejoin it needs an empty data directory");
    }

    @Test
    void lastManagerLeavesOnlyWithForce() {
        leader.leaveActions.last = true;
        assertRejected(() -> leave(control, false), Status.Code.FAILED_PRECONDITION,
                "Removing the last manager erases all current state of the swarm. Use `--force` to ignore this message.");
        assertThat(leader.leaveActions.calls).isEmpty();
        leave(control, true);
        assertThat(leader.leaveActions.calls).containsExactly("end");
    }

    @Test
    void aManagerRejectsALeaveThatIsMeantForAnother() {
        leader.leaveActions.last = true;
        LeaveSwarmRequest.Builder request = LeaveSwarmRequest.newBuilder().setForce(true);
        assertRejected(() -> {
            var _ = control.leaveSwarm(request.setNodeId("m2").build());
        }, Status.Code.FAILED_PRECONDITION, "this address leads to more than one manager");
        assertThat(leader.leaveActions.calls).isEmpty();
        var _ = control.leaveSwarm(request.setNodeId("m1").build());
        assertThat(leader.leaveActions.calls).containsExactly("end");
    }

    @Test
    void aManagerWithTheOnlyCopyOfAVolumeLeavesOnlyIfThatIsDiscarded() throws IOException {
        try (InMemoryManager follower = startFollower("m2")) {
            state.apply(Mutation.newBuilder().setPutObject(VolumeRecords.unused("data", "m2")).build());
            assertRejected(() -> leave(stub(follower), false), Status.Code.FAILED_PRECONDITION,
                    "this node has the only copy of volume data");
            assertThat(follower.leaveActions.calls).isEmpty();

            var _ = stub(follower).leaveSwarm(LeaveSwarmRequest.newBuilder().setDiscardData(true).build());
            assertThat(follower.leaveActions.calls).containsExactly("hand over", "end");
        }
    }

    @Test
    void leavingFollowerIsReleasedByTheLeaderAndStops() throws IOException {
        try (InMemoryManager follower = startFollower("m2")) {
            leave(stub(follower), false);
            assertThat(follower.leaveActions.calls).containsExactly("hand over", "end");
            assertThat(leader.voters).containsExactly("m1-1");
            assertThat(state.current().node("m2")).as("a node without an agent has no role left").isEmpty();
            assertThat(state.current().isNodeRemoved("m2")).as("the node may rejoin").isFalse();
        }
    }

    @Test
    void agentLeavesTogetherWithItsManager() throws IOException {
        try (InMemoryManager follower = startFollower("m2")) {
            state.apply(Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId("m2").setSessionId("s")
                    .setManagerId("m1").setDescription(NodeMutations.agent().setHostname("h"))).build());
            leave(stub(follower), false);
            assertThat(state.current().node("m2")).hasValueSatisfying(
                    node -> {
                        assertThat(node.hasManager()).isFalse();
                        assertThat(node.getLeaving()).isTrue();
                        assertThat(node.getAvailability()).isEqualTo(Node.Availability.DRAIN);
                    });
        }
    }

    @Test
    void managerNeededForQuorumLeavesOnlyWithForce() throws IOException {
        try (InMemoryManager follower = startFollower("m2")) {
            leader.quorum.removalError = "can't remove member from the raft: this would result in a loss of quorum";
            assertRejected(() -> leave(stub(follower), false), Status.Code.FAILED_PRECONDITION,
                    leader.quorum.removalError);
            assertThat(follower.leaveActions.calls).doesNotContain("end");
            leave(stub(follower), true);
            assertThat(follower.leaveActions.calls).endsWith("end");
        }
    }

    @Test
    void managerLeavesOnlyWithForceWhileQuorumIsLost() throws IOException {
        try (InMemoryManager follower = startFollower("m2")) {
            follower.leadership.leader = Optional.empty();
            follower.quorum.lost = Optional.of("2 of 3 managers are unreachable: m1 (h:1) since 12:01:05");
            assertRejected(() -> leave(stub(follower), false), Status.Code.FAILED_PRECONDITION,
                    "2 of 3 managers are unreachable");
            leave(stub(follower), true);
            assertThat(follower.leaveActions.calls).startsWith("hand over").endsWith("end");
        }
    }

    @Test
    void transfersLeadershipAgainIfItReturns() throws IOException {
        try (InMemoryManager follower = startFollower("m2")) {
            follower.leadership.leader = Optional.of("m2");
            follower.leaveActions.onHandOver = () -> {
                if (follower.leaveActions.calls.size() == 2) {
                    follower.leadership.leader = Optional.of("m1");
                }
            };
            leave(stub(follower), false);
            assertThat(follower.leaveActions.calls).containsExactly("hand over", "hand over", "end");
        }
    }

    @Test
    void demotedManagerDoesNotReportALostQuorum() throws IOException {
        try (InMemoryManager follower = startFollower("m2")) {
            follower.quorum.lost = Optional.of("2 of 2 managers are unreachable");
            follower.leaveActions.demoted = true;
            assertRejected(() -> leave(stub(follower), false), Status.Code.ABORTED, "has just been demoted");
        }
    }

    @Test
    void managerUnawareOfItsRemovalCanStillLeave() throws IOException {
        try (InMemoryManager follower = startFollower("m2")) {
            leader.voters.remove("m2-1");
            remove("m2", false);
            channel.shutdownNow();
            channel = follower.connectAs("m1");
            leave(ControlGrpc.newBlockingStub(channel), false);
            assertThat(follower.leaveActions.calls).containsExactly("hand over", "end");
        }
    }

    @Test
    void managerThatLearnsOfItsDemotionWhileLeavingRejectsTheRequest() throws IOException {
        try (InMemoryManager follower = startFollower("m2")) {
            follower.leadership.leader = Optional.empty();
            follower.leaveActions.onHandOver = () -> follower.leaveActions.demoted = true;
            assertRejected(() -> leave(stub(follower), true), Status.Code.ABORTED, "has just been demoted");
            assertThat(follower.leaveActions.calls).doesNotContain("end");
        }
    }

    @Test
    void managerUnawareOfItsDemotionRejectsTheRequest() throws IOException {
        try (InMemoryManager follower = startFollower("m2")) {
            state.apply(Mutation.newBuilder().setPutCluster(state.current().cluster().orElseThrow().toBuilder()
                    .addRevokedKeys(RevokedKey.newBuilder().setKeyDigest(follower.keyDigest))).build());
            assertRejected(() -> leave(stub(follower), true), Status.Code.ABORTED, "has just been demoted");
            assertThat(follower.leaveActions.calls).doesNotContain("end");
        }
    }

    private InMemoryManager startFollower(String id) throws IOException {
        InMemoryManager follower = new InMemoryManager(id, state, Duration.ofMillis(300));
        follower.decisions.leading(false);
        follower.leadership.leader = Optional.of("m1");
        leader.registerManager(follower);
        leader.voters.add(id + "-1");
        return follower;
    }

    private ControlGrpc.ControlBlockingStub stub(InMemoryManager manager) {
        channel.shutdownNow();
        channel = manager.connect();
        return ControlGrpc.newBlockingStub(channel);
    }

    private static void leave(ControlGrpc.ControlBlockingStub control, boolean force) {
        var _ = control.leaveSwarm(LeaveSwarmRequest.newBuilder().setForce(force).build());
    }

    private String remove(String node, boolean force) {
        return control.removeNode(RemoveNodeRequest.newBuilder().setNode(node).setForce(force).build()).getId();
    }

    private void addAgent(String id, NodeState nodeState) {
        putNode(id);
        state.apply(Mutation.newBuilder().setOpenSession(OpenSession.newBuilder().setNodeId(id).setSessionId("s-" + id)
                .setManagerId("m1")).build(),
                Mutation.newBuilder().setSetNodeState(SetNodeState.newBuilder().setNodeId(id).setState(nodeState))
                        .build());
    }

    private void addManager(String id) {
        putNode(id);
        state.apply(Mutation.newBuilder().setSetManagerRole(SetManagerRole.newBuilder().setNodeId(id).setRole(role(id)))
                .build());
        leader.voters.add(id + "-1");
    }

    private static ManagerRole role(String id) {
        return ManagerRole.newBuilder().setRaftPeerId(id + "-1").setGrpcAddress("127.0.0.1:1")
                .setRaftAddress("127.0.0.1:2").build();
    }

    private void putNode(String id) {
        state.apply(Mutation.newBuilder().setPutNode(PutNode.newBuilder().setId(id).setName("host-" + id)
                .setAvailability(Node.Availability.ACTIVE)).build());
    }

    private static void assertRejected(ThrowingCallable call, Status.Code code, String message) {
        StatusRuntimeException rejection = catchThrowableOfType(StatusRuntimeException.class, call);
        assertThat(rejection.getStatus().getCode()).isEqualTo(code);
        assertThat(rejection.getStatus().getDescription()).contains(message);
    }
}
