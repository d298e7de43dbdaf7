package dev.mure.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.MureProcess;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.NodeState;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which nodes are admitted to a cluster, and the errors that rejected nodes report. */
@Tag("long")
@Tag("security")
@Order(SharedCluster.POOLED_ORDER)
class TrustIT {

    private static final int WRONG_USAGE = 125;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.pooled();

    @ParameterizedTest
    @ValueSource(strings = {"manager", "agent"})
    void joinWithoutATokenExplainsHowToGetOne(String program) {
        MureProcess node = joiningNode(program, "tokenless-" + program);
        assertThat(awaitRejection(program, node)).contains("add --token TOKEN; get it with 'mure swarm join-token "
                + (program.equals("agent") ? "worker" : "manager") + "' on a manager");
    }

    @ParameterizedTest
    @ValueSource(strings = {"manager", "agent"})
    void malformedTokenIsAUsageError(String program) {
        MureProcess node = joiningNode(program, "garbled-" + program, "--token", "MURETKN-1-secret");
        assertThat(awaitRejection(program, node)).contains("--token: not a join token").doesNotContain("secret");
        assertThat(node.awaitExit()).isEqualTo(WRONG_USAGE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"manager", "agent"})
    void tokenOfAnotherClusterIsNotSentToThisOne(String program) {
        String token = token(CertificateRole.CERTIFICATE_ROLE_MANAGER);
        int digestOffset = "MURETKN-1-".length();
        String foreignToken = token.substring(0, digestOffset) + (token.charAt(digestOffset) == '0' ? '1' : '0')
                + token.substring(digestOffset + 1);
        assertThat(awaitRejection(program, joiningNode(program, "misled-" + program, "--token", foreignToken)))
                .contains("remote CA does not match fingerprint: the join token is for another cluster");
    }

    @Test
    void workerTokenCannotJoinAManager() {
        MureProcess node = joiningNode("manager", "ambitious", "--token",
                token(CertificateRole.CERTIFICATE_ROLE_WORKER));
        assertThat(awaitRejection("manager", node))
                .contains("the join token is for workers: get another with 'mure swarm join-token manager'");
    }

    @Test
    void onlyTheNewTokenIsAcceptedAfterARotation() {
        String oldToken = token(CertificateRole.CERTIFICATE_ROLE_WORKER);
        String newToken = SHARED.get().cli().run("swarm", "join-token", "--rotate", "-q", "worker").succeeded().strip();
        assertThat(awaitRejection("agent", joiningNode("agent", "late", "--token", oldToken)))
                .contains("a valid join token is necessary to join this cluster");

        MureProcess admitted = joiningNode("agent", "welcome", "--token", newToken);
        admitted.start();
        awaitReady("welcome");
        awaitReady("a1");
        remove(admitted);
    }

    @Test
    void removedNodeIsRejectedDespiteAValidToken() {
        MureProcess agent = joiningNode("agent", "removed", "--token", token(CertificateRole.CERTIFICATE_ROLE_WORKER));
        agent.start();
        awaitReady("removed");
        remove(agent);
        assertThat(awaitRejection("agent", agent)).contains("was removed from this cluster")
                .contains("empty data directory");
    }

    private static MureProcess joiningNode(String program, String name, String... flags) {
        ClusterHarness cluster = SHARED.get();
        List<String> arguments = new ArrayList<>(List.of("--join", cluster.manager("m1").address()));
        arguments.addAll(List.of(flags));
        return cluster.createUntracked(program, name, arguments);
    }

    /** Starts the process, waits for it to fail, and returns its single error line. */
    private static String awaitRejection(String program, MureProcess node) {
        node.start();
        assertThat(node.awaitExit()).as("exit code; %s", node.log()).isNotZero();
        List<String> lines = node.log().lines().filter(line -> line.startsWith("mure " + program + ": ")).toList();
        assertThat(lines).as(node.log()).hasSize(1);
        return lines.getFirst();
    }

    private static void awaitReady(String node) {
        await(node).atMost(ClusterHarness.CONVERGENCE_TIMEOUT).until(() -> SHARED.get().control().nodes().stream()
                .anyMatch(view -> view.getNode().getName().equals(node)
                        && view.getNode().getState() == NodeState.NODE_STATE_READY));
    }

    private static void remove(MureProcess agent) {
        agent.terminate();
        SHARED.get().cli().run("node", "rm", "--force", agent.name()).succeeded();
    }

    private static String token(CertificateRole role) {
        return SHARED.get().reader().joinToken(role);
    }
}
