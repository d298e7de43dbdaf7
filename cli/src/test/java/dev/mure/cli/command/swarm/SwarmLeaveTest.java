package dev.mure.cli.command.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.FakeTime;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.node.DataDirectory;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.LeaveSwarmRequest;
import dev.mure.v1.LeaveSwarmResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which node a leave acts on, also while its manager is still running after its demotion. */
class SwarmLeaveTest extends TestWithManager {

    private static final String LEFT = "Node left the swarm.\n";
    private static final LeaveSwarmResponse IN_PROGRESS =
            LeaveSwarmResponse.newBuilder().setInProgress(true).addWarnings("volume data").build();

    private final FakeTime time = new FakeTime();
    private StubHttpManager agent;
    private Path managerIdentity;

    @BeforeEach
    void startAgent() throws IOException {
        agent = StubHttpManager.onUnixSocket(directory.resolve(DataDirectory.AGENT_SOCKET));
        agent.respond("LeaveSwarm", LeaveSwarmResponse.getDefaultInstance());
        managerIdentity = directory.resolve(DataDirectory.MANAGER_IDENTITY);
        Files.createDirectories(managerIdentity.getParent());
        Files.createFile(managerIdentity);
    }

    @AfterEach
    void stopAgent() throws IOException {
        agent.close();
    }

    private CliRun runLocally(String... arguments) {
        return CliRun.of(Map.of("MURE_DATA_DIR", directory.toString(), "MURE_CONFIG", directory.toString()), time,
                arguments);
    }

    private StubHttpManager.Response afterArchiving(StubHttpManager.Response response) {
        return (out, in) -> {
            Files.deleteIfExists(managerIdentity);
            response.send(out, in);
        };
    }

    private void stubManagerM2() {
        GetSwarmStatusResponse.Builder status = GetSwarmStatusResponse.newBuilder();
        status.addManagersBuilder().setNodeId("id1").setNodeName("m1").setLeader(true);
        status.addManagersBuilder().setNodeId("id2").setNodeName("m2").setSelf(true);
        manager.respond("GetSwarmStatus", status.build()).respond("LeaveSwarm",
                LeaveSwarmResponse.getDefaultInstance());
    }

    @Test
    void namesARemoteManagerButDoesNotAskAScript() throws IOException {
        stubManagerM2();
        assertThat(mure("swarm", "leave")).isEqualTo(new CliRun(ExitCode.OK, LEFT,
                "mure: asking manager m2 at " + manager.address() + " to leave the swarm\n"));
        assertThat(LeaveSwarmRequest.parseFrom(manager.bodies("LeaveSwarm").getFirst()).getNodeId()).isEqualTo("id2");
    }

    @ParameterizedTest
    @CsvSource({"y, 1", "' Yes ', 1", "n, 0", "yesterday, 0", "'', 0"})
    void asksOnATerminalBeforeItForcesARemoteManager(String answer, int requests) {
        stubManagerM2();
        CliRun run = CliRun.typing(answer, Map.of("MURE_HOST", manager.address()), "swarm", "leave", "--force");
        assertThat(run.err()).containsSubsequence("manager m2", "Continue? [y/N] ");
        assertThat(run.exitCode()).isEqualTo(requests == 1 ? ExitCode.OK : ExitCode.FAILURE);
        assertThat(manager.bodies("LeaveSwarm")).hasSize(requests);
    }

    @Test
    void doesNotAskAboutThisHost() {
        stubManagerM2();
        CliRun run = CliRun.typing("",
                Map.of("MURE_DATA_DIR", directory.toString(), "MURE_CONFIG", directory.toString()), "swarm", "leave");
        assertThat(run.out()).isEqualTo(LEFT);
        assertThat(run.err()).contains("manager m2").hasLineCount(1);
    }

    @Test
    void callsTheAgentIfTheManagerReportsItsDemotion() throws IOException {
        manager.respond("LeaveSwarm", afterArchiving(StubHttpManager.error(409, "aborted", "demoted")));
        assertThat(runLocally("swarm", "leave", "--force").out()).isEqualTo(LEFT);
        assertThat(LeaveSwarmRequest.parseFrom(agent.bodies("LeaveSwarm").getFirst()).getForce()).isTrue();
    }

    @Test
    void callsTheAgentIfTheDemotedManagerDisconnects() {
        manager.respond("LeaveSwarm", afterArchiving(StubHttpManager.disconnect()));
        assertThat(runLocally("swarm", "leave").out()).isEqualTo(LEFT);
        assertThat(agent.requests()).hasSize(1);
    }

    @Test
    void callsTheAgentIfTheDemotedManagerNoLongerListens() throws IOException {
        manager.close();
        Files.delete(managerIdentity);
        assertThat(runLocally("swarm", "leave").out()).isEqualTo(LEFT);
        assertThat(agent.requests()).hasSize(1);
    }

    @Test
    void reportsALostResponseIfTheNodeRemainsAManager() {
        manager.respond("LeaveSwarm", StubHttpManager.disconnect());
        assertThat(runLocally("swarm", "leave").exitCode()).isEqualTo(ExitCode.OUTCOME_UNKNOWN);
        assertThat(agent.requests()).isEmpty();
    }

    @Test
    void warnsOnceAndWaitsForTheAgentOfAManager() throws IOException {
        stubManagerM2();
        restartAgent().respond("LeaveSwarm", IN_PROGRESS).respond("LeaveSwarm", IN_PROGRESS)
                .respond("LeaveSwarm", LeaveSwarmResponse.getDefaultInstance());

        CliRun run = runLocally("swarm", "leave");

        assertThat(run.out()).isEqualTo(LEFT);
        assertThat(run.err()).containsOnlyOnce("volume data").containsOnlyOnce("waiting for");
        assertThat(agent.requests()).hasSize(3);
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void anAgentThatExitsHasLeftOnlyIfItsCertificateIsGone(boolean gone) throws IOException {
        stubManagerM2();
        restartAgent().respond("LeaveSwarm", IN_PROGRESS).respond("LeaveSwarm", StubHttpManager.disconnect());
        if (!gone) {
            Files.createFile(Files.createDirectories(directory.resolve("certificates")).resolve("node.pem"));
        }

        assertThat(runLocally("swarm", "leave").exitCode()).isEqualTo(gone ? ExitCode.OK : ExitCode.OUTCOME_UNKNOWN);
    }

    @ParameterizedTest
    @CsvSource({"--force=false, 13", "--force, 0"})
    void anOverdueLeaveEndsTheCommandUnlessItIsForced(String flag, int exitCode) throws IOException {
        stubManagerM2();
        restartAgent().respond("LeaveSwarm", IN_PROGRESS.toBuilder().setOverdue("the engine is down").build())
                .respond("LeaveSwarm", LeaveSwarmResponse.getDefaultInstance());

        CliRun run = runLocally("swarm", "leave", flag);

        assertThat(run.exitCode()).isEqualTo(exitCode == 0 ? ExitCode.OK : ExitCode.TIMED_OUT);
        assertThat(run.err().contains("the engine is down")).isEqualTo(exitCode != 0);
    }

    private StubHttpManager restartAgent() throws IOException {
        agent.close();
        Files.deleteIfExists(directory.resolve(DataDirectory.AGENT_SOCKET));
        agent = StubHttpManager.onUnixSocket(directory.resolve(DataDirectory.AGENT_SOCKET));
        return agent;
    }

    @Test
    void reportsOtherRejectionsImmediately() {
        manager.reject("LeaveSwarm", 400, "failed_precondition", "last manager");
        assertThat(runLocally("swarm", "leave").err()).contains("last manager");
        assertThat(time.elapsed()).isZero();
        assertThat(agent.requests()).isEmpty();
    }

    @Test
    void neverCallsTheLocalAgentInPlaceOfASelectedManager() {
        manager.respond("LeaveSwarm", afterArchiving(StubHttpManager.error(409, "aborted", "demoted")));
        assertThat(runLocally("--host", manager.address(), "swarm", "leave").err()).contains("demoted");
        assertThat(agent.requests()).isEmpty();
    }
}
