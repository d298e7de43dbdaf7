package dev.mure.cli.command.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.Label;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Meta;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.NodeState;
import dev.mure.v1.NodeView;
import dev.mure.v1.PlanNodeUpdateResponse;
import dev.mure.v1.PlannedDeparture.Fate;
import dev.mure.v1.RequestId;
import dev.mure.v1.UpdateNodeRequest;
import dev.mure.v1.UpdateNodeResponse;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodeUpdateTest extends TestWithManager {

    @Test
    void changesAvailabilityAndLabels() throws IOException {
        stubNodes();
        manager.respond("UpdateNode", UpdateNodeResponse.newBuilder().setId("x").build());

        assertThat(mure("node", "update", "--availability", "drain", "--label-add", "zone=a", "--label-add", "ssd",
                "--label-rm", "old", "h4")).isEqualTo(new CliRun(ExitCode.OK, "h4\n",
                        "mure: --label-rm old removes nothing: there is only zone\n"));

        assertThat(UpdateNodeRequest.parseFrom(manager.bodies("UpdateNode").getFirst())).isEqualTo(
                UpdateNodeRequest.newBuilder().setNode("h4").setRequest(RequestId.newBuilder().setId("request-1"))
                        .setAvailability(Node.Availability.DRAIN).addAddLabels(Label.newBuilder().setKey("ssd"))
                        .addAddLabels(Label.newBuilder().setKey("zone").setValue("a")).addRemoveLabels("old").build());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "--availability off h4|invalid value \"off\" for --availability: expected active, pause or drain",
        "--label-add =a h4|invalid value \"=a\" for --label-add: expected KEY=VALUE",
        "--availability drain|missing argument: NODE",
        "h4|nothing to change: give --availability, --label-add, --label-rm, --role or --agent",
        "h4 --agent x --plan|--plan can't be used with --agent: it is unknown what that agent runs"
    })
    void reportsAUsageErrorInOneLineAndSendsNothing(String arguments, String message) {
        assertThat(mure(("node update " + arguments).split(" ")))
                .isEqualTo(
                        new CliRun(ExitCode.WRONG_USAGE, "", "mure: " + message + "; see 'mure node update --help'\n"));
        assertThat(manager.requests()).isEmpty();
    }

    @Test
    void printsTheManagersRejection() {
        manager.reject("UpdateNode", 404, "not_found", "node h9 not found");

        assertThat(mure("node", "update", "--availability", "active", "h9"))
                .isEqualTo(new CliRun(ExitCode.FAILURE, "", "mure: node h9 not found\n"));
    }

    private static Node.Builder node(String id, String name) {
        return Node.newBuilder().setId(id).setName(name).setState(NodeState.NODE_STATE_READY).setSpecVersion(1121)
                .setAvailability(Node.Availability.ACTIVE)
                .setMeta(Meta.newBuilder().setCreatedAt(SampleViews.timestamp("2026-11-23T02:07:10.532614829Z"))
                        .setUpdatedAt(SampleViews.timestamp("2026-11-23T02:42:34.631461189Z")))
                .setDescription(NodeDescription.newBuilder().setHostname(name).setOs("linux").setArchitecture("x86_64")
                        .setNanoCpus(2_000_000_000).setMemoryBytes(25276502016L).setRuntime("docker")
                        .setEngineVersion("20.10.24+dfsg1").setImageCleanupPercent(name.equals("h1") ? 80 : 0));
    }

    private void stubNodes() {
        manager.respond("ListNodes", ListNodesResponse.newBuilder()
                .addNodes(NodeView.newBuilder().setSelf(true).setLeader(true)
                        .setNode(node("vyl6v0x5ghxny0ph13pztydz2", "h1")
                                .setManager(ManagerRole.newBuilder().setGrpcAddress("10.99.0.1:7370"))))
                .addNodes(NodeView.newBuilder().setNode(node("pcobtxghrhld6p5uq2s6jhyb3", "h4")
                        .setState(NodeState.NODE_STATE_DOWN).setMessage("session lost")
                        .setAvailability(Node.Availability.DRAIN)
                        .addLabels(Label.newBuilder().setKey("zone").setValue("a"))))
                .addNodes(NodeView.newBuilder().setNode(node("pzzzzzzzzzzzzzzzzzzzzzzzz", "h5")))
                .addNodes(NodeView.newBuilder().setNode(node("qzzzzzzzzzzzzzzzzzzzzzzzz", "h5")))
                .build());
    }

    @Test
    void prettyPrintsANodeLikeDocker() {
        stubNodes();

        assertThat(mure("node", "inspect", "--pretty", "self", "pc")).isEqualTo(new CliRun(ExitCode.OK, """
                ID:\t\t\tvyl6v0x5ghxny0ph13pztydz2
                Name:\t\t\th1
                Hostname:              \th1
                Joined at:             \t2026-11-23 02:07:10.532614829 +0000 utc
                Status:
                 State:\t\t\tReady
                 Availability:         \tActive
                Manager Status:
                 Address:\t\t10.99.0.1:7370
                 Raft Status:\t\tReachable
                 Leader:\t\tYes
                Platform:
                 Operating System:\tlinux
                 Architecture:\t\tx86_64
                Resources:
                 CPUs:\t\t\t2
                 Memory:\t\t23.54GiB
                Engine Version:\t\t20.10.24+dfsg1
                Image Clean-up:\t\tat 80 % of the engine's disk

                ID:\t\t\tpcobtxghrhld6p5uq2s6jhyb3
                Name:\t\t\th4
                Labels:
                 - zone=a
                Hostname:              \th4
                Joined at:             \t2026-11-23 02:07:10.532614829 +0000 utc
                Status:
                 State:\t\t\tDown
                 Message:              \tsession lost
                 Availability:         \tDrain
                Platform:
                 Operating System:\tlinux
                 Architecture:\t\tx86_64
                Resources:
                 CPUs:\t\t\t2
                 Memory:\t\t23.54GiB
                Engine Version:\t\t20.10.24+dfsg1

                """, ""));
    }

    @Test
    void printsDockerJson() {
        stubNodes();

        assertThat(mure("node", "inspect", "h4").out()).isEqualTo("""
                [
                    {
                        "ID": "pcobtxghrhld6p5uq2s6jhyb3",
                        "Version": {
                            "Index": 1121
                        },
                        "CreatedAt": "2026-11-23T02:07:10.532614829Z",
                        "UpdatedAt": "2026-11-23T02:42:34.631461189Z",
                        "Spec": {
                            "Name": "h4",
                            "Labels": {
                                "zone": "a"
                            },
                            "Role": "worker",
                            "Availability": "drain"
                        },
                        "Description": {
                            "Hostname": "h4",
                            "Platform": {
                                "Architecture": "x86_64",
                                "OS": "linux"
                            },
                            "Resources": {
                                "NanoCPUs": 2000000000,
                                "MemoryBytes": 25276502016
                            },
                            "Engine": {
                                "EngineVersion": "20.10.24+dfsg1",
                                "Runtime": "docker"
                            }
                        },
                        "Status": {
                            "State": "down",
                            "Message": "session lost"
                        }
                    }
                ]
                """);
        assertThat(mure("node", "inspect", "self", "--format", "{{json .ManagerStatus}}").out()).isEqualTo(
                "{\"Leader\":true,\"Reachability\":\"reachable\",\"Addr\":\"10.99.0.1:7370\"}\n");
        assertThat(mure("node", "inspect", "--format", "{{ .ManagerStatus.Leader }}", "h1", "h4").out())
                .isEqualTo("true\nfalse\n");
    }

    @Test
    void printsKnownNodesAndReportsUnknownOrAmbiguousOnes() {
        stubNodes();

        assertThat(mure("node", "inspect", "--format", "{{.ID}}", "nosuch", "h5", "p", "h1")).isEqualTo(new CliRun(
                ExitCode.FAILURE, "vyl6v0x5ghxny0ph13pztydz2\n", """
                        mure: no such node: nosuch
                        mure: h5 is ambiguous (2 nodes): use an id
                        mure: p is ambiguous (2 nodes): use an id
                        """));
    }

    @Test
    void aDrainNamesTheDirectoriesThatStayBehind() {
        PlanNodeUpdateResponse.Builder plan = PlanNodeUpdateResponse.newBuilder();
        plan.addTasksBuilder().setName("git.1").setFate(Fate.MOVES).setToNodeName("h2").addPathsLeftBehind("/srv/git");
        manager.respond("PlanNodeUpdate", plan.build()).respond("UpdateNode", UpdateNodeResponse.getDefaultInstance());

        assertThat(mure("node", "update", "--availability", "drain", "h1").err())
                .startsWith("mure: git.1 leaves h1, but /srv/git will not move with it");
        assertThat(mure("node", "update", "--availability", "drain", "--plan", "h1").out())
                .contains("move to h2, but /srv/git will not move with it");
    }

    @Test
    void aDrainNamesTheServicesThatItLeavesWithoutATask() {
        PlanNodeUpdateResponse.Builder plan = PlanNodeUpdateResponse.newBuilder();
        plan.addTasksBuilder().setServiceName("db").setName("db.1").setFate(Fate.STRANDED).setStopsService(true)
                .setReason("its data is on h1");
        plan.addTasksBuilder().setServiceName("shard").setName("shard.2").setFate(Fate.STRANDED).setReason("same");
        plan.addTasksBuilder().setServiceName("web").setName("web.1").setFate(Fate.MOVES).setToNodeName("h2");
        manager.respond("PlanNodeUpdate", plan.build()).respond("UpdateNode", UpdateNodeResponse.getDefaultInstance())
                .respond("ListTasks", ListTasksResponse.getDefaultInstance());
        stubNodes();
        CliRun warned = new CliRun(ExitCode.OK, "h1\n", """
                mure: draining h1 leaves db without a running task
                mure: db.1 stops without a replacement: its data is on h1
                mure: shard.2 stops without a replacement: same
                """);

        assertThat(mure("node", "update", "--availability", "drain", "h1")).isEqualTo(warned);
        assertThat(mure("node", "update", "--availability", "drain", "--wait", "-q", "h1")).isEqualTo(warned);
        assertThat(mure("node", "update", "--availability", "drain", "--plan", "h1").out())
                .startsWith("3 tasks would have to leave h1.\nThat would leave db without a running task.\n");
        assertThat(mure("node", "update", "--availability", "pause", "h1").err()).isEmpty();
    }
}
