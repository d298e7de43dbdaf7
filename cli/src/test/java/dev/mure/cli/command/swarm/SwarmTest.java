package dev.mure.cli.command.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Duration;
import com.google.protobuf.Timestamp;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.AwaitedNode;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.LeaveSwarmRequest;
import dev.mure.v1.LeaveSwarmResponse;
import dev.mure.v1.ManagerStatus;
import dev.mure.v1.NodeState;
import dev.mure.v1.RootView;
import dev.mure.v1.UpdateSwarmRequest;
import dev.mure.v1.UpdateSwarmResponse;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class SwarmTest extends TestWithManager {

    private static ManagerStatus.Builder manager(String name) {
        return ManagerStatus.newBuilder().setNodeName(name).setNodeId("id-" + name).setVoter(true).setReachable(true)
                .setGrpcAddress(name + ":7370").setRaftAddress(name + ":7371");
    }

    private static Timestamp secondsAgo(long seconds) {
        return Timestamp.newBuilder().setSeconds(SampleViews.NOW.minusSeconds(seconds).getEpochSecond()).build();
    }

    @Test
    void showsALeaderAndItsFollowers() {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.newBuilder().setClusterId("c1").setTerm(4)
                .setLeaderSince(secondsAgo(125)).setNeeded(2).setOnline(2)
                .addManagers(manager("m1").setLeader(true).setSelf(true).setLag(0).setMureVersion("0.2.0"))
                .addManagers(manager("m2").setLag(17))
                .addManagers(manager("m3").setReachable(false).setSilentSince(secondsAgo(50)).setLag(300))
                .build());
        assertThat(mure("swarm", "status")).isEqualTo(new CliRun(ExitCode.OK, """
                Cluster: c1
                Leader:  m1 for 2 minutes, term 4
                Quorum:  2 of 3 managers online, 2 needed: no more may fail

                NAME      ROLE      REACHABILITY                       LAG       ADDRESS   VERSION
                m1 *      Leader    Reachable                          0         m1:7370   0.2.0
                m2        Manager   Reachable                          17        m2:7370  \s
                m3        Manager   Unreachable since 50 seconds ago   300       m3:7370  \s
                """, ""));
        assertThat(mure("swarm", "status", "-q").out()).isEqualTo("m1\nm2\nm3\n");
        assertThat(mure("swarm", "status", "--format", "{{.ID}} {{.Self}} {{.RaftAddress}}").out())
                .startsWith("id-m1 true m1:7371\n");
    }

    @Test
    void showsCertificateLifetimeAndRootRotationProgress() {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.newBuilder().setClusterId("c1").setNeeded(1)
                .setOnline(1)
                .addManagers(manager("m1").setLeader(true))
                .setCertificateLifetime(Duration.newBuilder().setSeconds(7_200))
                .setRoot(RootView.newBuilder().setReplacing(true).setNodes(9).setNodesDone(8)
                        .addAwaited(AwaitedNode.newBuilder().setName("w1").setState(NodeState.NODE_STATE_READY)))
                .build());
        assertThat(mure("swarm", "status").out()).contains("""
                Expiry:  2h0m0s for node certificates
                Root:    root rotation in progress: 8 of 9 nodes have new certificates, waiting for w1
                """);
    }

    @Test
    void showsAndSetsTheQuotaOfTheState() throws Exception {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.newBuilder().setFeatureLevel(1)
                .addManagers(manager("m1").setLeader(true).setFeatureLevel(22))
                .setStateSizeBytes(3 << 19).setStateQuotaBytes(256 << 20).build());
        manager.respond("UpdateSwarm", UpdateSwarmResponse.getDefaultInstance());

        assertThat(mure("swarm", "status").out()).contains("State:   1.5MiB, with a quota of 256MiB\n");
        assertThat(mure("swarm", "update", "--state-quota", "lots").err()).hasLineCount(1).contains("--state-quota");
        assertThat(mure("swarm", "update", "--state-quota", "1.5g").out()).isEqualTo("Swarm updated.\n");
        assertThat(UpdateSwarmRequest.parseFrom(manager.bodies("UpdateSwarm").getFirst()).getSwarmUpdate()
                .getStateQuotaBytes()).isEqualTo(3L << 29);
    }

    @Test
    void showsTheFeatureLevelAndWhichManagerLimitsIt() {
        assertThat(statusWithLevels(2, 2, 2)).contains("Level:   2\n");
        assertThat(statusWithLevels(1, 2, 2)).contains("Level:   1, 2 as soon as a new feature is used\n");
        assertThat(statusWithLevels(1, 2, 0)).contains("Level:   1, 2 is possible when m2 has a newer version\n");
        assertThat(statusWithLevels(0, 0, 0)).doesNotContain("Level:");
    }

    private String statusWithLevels(int clusterLevel, int firstManagerLevel, int secondManagerLevel) {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.newBuilder()
                .setFeatureLevel(clusterLevel)
                .addManagers(manager("m1").setLeader(true).setFeatureLevel(firstManagerLevel))
                .addManagers(manager("m2").setFeatureLevel(secondManagerLevel))
                .build());
        mure("swarm", "status", "-q");
        return mure("swarm", "status").out();
    }

    @Test
    void showsThatThereIsNoLeader() {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.newBuilder().setClusterId("c1").setTerm(9)
                .setNoLeaderSince(Timestamp.newBuilder().setSeconds(1_000)).setNeeded(2).setOnline(1)
                .addManagers(manager("m1").setSelf(true)).addManagers(manager("m2").setReachable(false))
                .addManagers(manager("m3").setReachable(false)).build());
        assertThat(mure("swarm", "status").out()).startsWith("""
                Cluster: c1
                Leader:  none known since 1970-01-01T00:16:40Z, term 9
                Quorum:  1 of 3 managers online, 2 needed: lost: 1 more must be online

                """);
    }

    @Test
    void leavesTheSwarm() throws IOException {
        manager.respond("LeaveSwarm", LeaveSwarmResponse.getDefaultInstance());
        assertThat(mure("swarm", "leave").out()).isEqualTo("Node left the swarm.\n");
        mure("swarm", "leave", "--force");
        assertThat(LeaveSwarmRequest.parseFrom(manager.bodies("LeaveSwarm").getFirst()).getForce()).isFalse();
        assertThat(LeaveSwarmRequest.parseFrom(manager.bodies("LeaveSwarm").getLast()).getForce()).isTrue();
    }

    @Test
    void leaveRequiresExactlyOneHost() {
        CliRun run = mure("--host", manager.address(), "--host", "http://127.0.0.1:1", "swarm", "leave");
        assertThat(run.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(run.err()).contains("'swarm leave' applies to one manager");
        assertThat(manager.requests()).isEmpty();
    }
}
