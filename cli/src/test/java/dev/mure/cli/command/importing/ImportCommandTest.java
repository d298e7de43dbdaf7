package dev.mure.cli.command.importing;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Empty;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.ImportView;
import dev.mure.v1.ListImportsResponse;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.NodeState;
import dev.mure.v1.NodeView;
import dev.mure.v1.UpdateSwarmRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code mure import} against a stub engine. */
class ImportCommandTest extends TestWithManager {

    private static final String DB =
            """
            {"ID": "db", "Version": {"Index": 7}, "Spec": {"Name": "db", "Mode": {"Replicated": {"Replicas": 1}},
             "TaskTemplate": {"ContainerSpec": {"Image": "redis:7",
               "Mounts": [{"Type": "volume", "Source": "data", "Target": "/data"}]}}}}""";
    private static final String RUNNING =
            """
            [{"ServiceID": "db", "Slot": 1, "NodeID": "s1", "DesiredState": "running", "Status": {"State": "running"}}]""";
    private static final String TASKS = "tasks?filters=%7B%22service%22%3A%5B%22db%22%5D%7D";
    private static final String UPDATE = "update?version=7";

    private StubHttpManager engine;

    @BeforeEach
    void startEngine() throws IOException {
        engine = StubHttpManager.onUnixSocket(directory.resolve("engine.sock"));
    }

    @AfterEach
    void stopEngine() throws IOException {
        engine.close();
    }

    private void stubEngine(String path, String json) {
        engine.respond(path,
                (out, _) -> out.write(("HTTP/1.1 200 OK\r\n\r\n" + json).getBytes(StandardCharsets.UTF_8)));
    }

    private CliRun runImport() {
        return mure("import", "--from", engine.address(), "--timeout", "1s");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"Platform": {"Name": "Mure"}}     | active   | is Mure itself
            {"Components": [{"Name": "Mure"}]} | active   | is Mure itself
            {}                                 | active   | is a worker
            {}                                 | inactive | is not part of a swarm
            {}                                 | locked   | is locked
            <p>It works</p>                    | active   | expected JSON
            """)
    void rejectsASourceThatIsNotASwarmManager(String version, String state, String message) {
        stubEngine("version", version);
        stubEngine("info", "{\"Swarm\": {\"LocalNodeState\": \"" + state + "\"}}");
        CliRun run = runImport();
        assertThat(run.exitCode()).isEqualTo(ExitCode.FAILURE);
        assertThat(run.err()).hasLineCount(1).contains(engine.address(), message);
        assertThat(manager.requests()).isEmpty();
    }

    @Test
    void requiresAnExistingUnixSocket() {
        Path none = directory.resolve("none.sock");
        assertThat(mure("import", "--from", none.toString()).err()).contains("expected unix://PATH");
        assertThat(mure("import", "--from", "unix://" + none).err()).contains("no such socket");
    }

    /** Stubs the responses up to the point where Mure has prepared the service. */
    private void stubUntilPrepared() {
        stubEngine("version", "{}");
        stubEngine("info", "{\"Swarm\": {\"LocalNodeState\": \"active\", \"ControlAvailable\": true,"
                + " \"Cluster\": {\"ID\": \"old-swarm\"}}}");
        stubEngine("nodes", "[{\"ID\": \"s1\", \"Status\": {\"State\": \"ready\"}}]");
        stubEngine("services", "[" + DB + "]");
        stubEngine("db", DB);
        stubEngine("tasks", RUNNING);
        stubEngine("configs", "[]");
        stubEngine("secrets", "[]");
        Stream.of("ListNetworks", "ListFiles", "PlanImport", "GetSwarmStatus", "CreateService", "RemoveService",
                "AdvanceImport", "UpdateSwarm")
                .forEach(method -> manager.respond(method, Empty.getDefaultInstance()));
        manager.respond("ListNodes",
                ListNodesResponse.newBuilder().addNodes(NodeView.newBuilder().setNode(Node.newBuilder()
                        .setId("m1").setName("h1").setState(NodeState.NODE_STATE_READY)
                        .setAvailability(Node.Availability.ACTIVE)
                        .setDescription(NodeDescription.newBuilder().setSwarmNodeId("s1")))).build());
        manager.respond("ListImports", (out, in) -> {
            ListImportsResponse.Builder imports = ListImportsResponse.newBuilder();
            if (manager.bodies("CreateService").size() > manager.bodies("RemoveService").size()) {
                imports.addImportsBuilder().setProgress(ImportView.Progress.GOOD).getArrivalBuilder()
                        .setSwarmServiceId("db");
            }
            StubHttpManager.ok(imports.build()).send(out, in);
        });
    }

    @Test
    void retriesUntilTheSwarmHasALeader() {
        stubUntilPrepared();
        engine.reject(UPDATE, 500, "", "The swarm does not have a leader.");
        stubEngine(UPDATE, "{}");
        Stream.of(RUNNING, RUNNING, "[]").forEach(tasks -> stubEngine(TASKS, tasks));
        assertThat(runImport().out()).endsWith("""
                step 1 of 1: db
                  preparing containers in Mure
                  stopping in the swarm
                  starting in Mure
                  running in Mure
                """);
    }

    @Test
    void recordsTheOptionsThatResumeIt() throws IOException {
        stubUntilPrepared();
        stubEngine(UPDATE, "{}");
        Stream.of(RUNNING, RUNNING, "[]").forEach(tasks -> stubEngine(TASKS, tasks));

        assertThat(mure("import", "--force", "--from", engine.address(), "--timeout", "1s").exitCode())
                .isEqualTo(ExitCode.OK);

        assertThat(CreateServiceRequest.parseFrom(manager.bodies("CreateService").getFirst()).getArrival()
                .getCommandOptionsList()).containsExactly("--from", engine.address(), "--force", "--timeout=1s");
    }

    @Test
    void startsNothingWhileASwarmTaskMayStillWrite() {
        stubUntilPrepared();
        stubEngine(UPDATE, "{}");
        stubEngine(TASKS, RUNNING);
        stubEngine(TASKS, RUNNING.replaceFirst("running", "remove"));
        CliRun run = runImport();
        assertThat(run.err()).contains("db: its tasks in the swarm have not stopped (after 1s");
        assertThat(run.exitCode()).isEqualTo(ExitCode.ROLLED_BACK);
        assertThat(manager.bodies("AdvanceImport")).isEmpty();
    }

    @Test
    void abortsIfATaskMovedToAnotherNodeSinceThePlan() {
        stubUntilPrepared();
        stubEngine(TASKS, RUNNING.replace("s1", "s2"));
        assertThat(runImport().err()).contains("db: has changed in the swarm since it was planned");
        assertThat(engine.bodies(UPDATE)).isEmpty();
        assertThat(manager.bodies("RemoveService")).hasSize(1);
    }

    @Test
    void aPlanTellsAScriptThatServicesWouldMove() {
        stubUntilPrepared();

        assertThat(mure("import", "--from", engine.address(), "--plan", "--exit-code").exitCode())
                .isEqualTo(ExitCode.WOULD_CHANGE);
    }

    @Test
    void sendsTheIdOfTheSwarmUnlessItOnlyPlans() {
        stubUntilPrepared();
        stubEngine(UPDATE, "{}");
        Stream.of(RUNNING, RUNNING, "[]").forEach(tasks -> stubEngine(TASKS, tasks));

        assertThat(mure("import", "--from", engine.address(), "--plan").exitCode()).isEqualTo(ExitCode.OK);
        assertThat(manager.bodies("UpdateSwarm")).isEmpty();

        assertThat(runImport().exitCode()).isEqualTo(ExitCode.OK);
        assertThat(manager.bodies("UpdateSwarm")).singleElement()
                .satisfies(body -> assertThat(UpdateSwarmRequest.parseFrom(body).getSwarmUpdate().getImportedSwarmId())
                        .isEqualTo("old-swarm"));
    }
}
