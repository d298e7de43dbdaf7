package dev.mure.cli.command.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Timestamp;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.Consistency;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.MachineRange;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.NodeState;
import dev.mure.v1.NodeView;
import dev.mure.v1.Staleness;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class NodeListTest extends TestWithManager {

    private static NodeView node(String id, String name, NodeState state, Node.Availability availability) {
        return NodeView.newBuilder()
                .setNode(Node.newBuilder().setId(id).setName(name).setState(state).setAvailability(availability)
                        .setDescription(NodeDescription.newBuilder().setEngineVersion("20.10.24+dfsg1")
                                .setMureVersion(id.startsWith("v") ? "0.2.0" : "")))
                .build();
    }

    private static NodeView manager(NodeView worker, boolean self, boolean leader, boolean reachable) {
        NodeView.Builder view = worker.toBuilder().setSelf(self).setLeader(leader).setReachable(reachable);
        view.getNodeBuilder().setManager(ManagerRole.getDefaultInstance());
        return view.build();
    }

    @BeforeEach
    void stubNodes() {
        manager.respond("ListNodes", ListNodesResponse.newBuilder()
                .addNodes(node("rlf6m6n8vwkb3rpiggi9mb6vx", "h10", NodeState.NODE_STATE_DOWN, Node.Availability.DRAIN))
                .addNodes(manager(
                        node("m7b2592om47hfxtgrvkd8yad8", "h3", NodeState.NODE_STATE_UNKNOWN, Node.Availability.ACTIVE),
                        false,
                        false, false))
                .addNodes(manager(
                        node("p5010kihv0gnmvpfapon8pkvp", "h2", NodeState.NODE_STATE_READY, Node.Availability.PAUSE),
                        false,
                        false, true))
                .addNodes(manager(
                        node("vyl6v0x5ghxny0ph13pztydz2", "h1", NodeState.NODE_STATE_READY, Node.Availability.ACTIVE),
                        true, true,
                        true))
                .build());
    }

    @Test
    void matchesDockerOutputAndAddsTheAgentVersion() {
        assertThat(mure("node", "ls")).isEqualTo(new CliRun(ExitCode.OK, """
                ID                            HOSTNAME   STATUS    AVAILABILITY   MANAGER STATUS   ENGINE VERSION   MURE VERSION
                vyl6v0x5ghxny0ph13pztydz2 *   h1         Ready     Active         Leader           20.10.24+dfsg1   0.2.0
                p5010kihv0gnmvpfapon8pkvp     h2         Ready     Pause          Reachable        20.10.24+dfsg1  \s
                m7b2592om47hfxtgrvkd8yad8     h3         Unknown   Active         Unreachable      20.10.24+dfsg1  \s
                rlf6m6n8vwkb3rpiggi9mb6vx     h10        Down      Drain                           20.10.24+dfsg1  \s
                """, ""));
    }

    @Test
    void filtersAndFormats() throws IOException {
        assertThat(mure("node", "ls", "-q", "-f", "role=worker").out()).isEqualTo("rlf6m6n8vwkb3rpiggi9mb6vx\n");
        assertThat(mure("node", "ls", "--format", "{{.ID}} {{.Self}}", "-f", "role=manager").out())
                .startsWith("vyl6v0x5ghxny0ph13pztydz2 true\n");
        assertThat(mure("node", "ls", "--format", "json").out()).contains("\"Self\":true,", "\"Self\":false,");
        assertThat(mure("node", "ls", "--format", "{{ .ManagerStatus.Leader }}").err())
                .startsWith("mure: invalid template in --format: no field .Leader in \"Leader\"");
        mure("node", "ls", "-f", "id=v", "-f", "name=h1");
        assertThat(ListNodesRequest.parseFrom(manager.bodies("ListNodes").getLast()))
                .isEqualTo(ListNodesRequest.newBuilder().addIds("v").addNames("h1").build());
        assertThat(mure("node", "ls", "-q", "-f", "status=down").out()).isEqualTo("rlf6m6n8vwkb3rpiggi9mb6vx\n");
        assertThat(mure("node", "ls", "--format", "{{.Hostname}}", "-f", "status=Ready", "-f", "status=unknown").out())
                .isEqualTo("h1\nh2\nh3\n");
        assertThat(mure("node", "ls", "-f", "status=gone").exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(mure("node", "ls", "-f", "role=boss").exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
    }

    @Test
    void warnsOfAStaleList() throws IOException {
        manager.respond("ListNodes", ListNodesResponse.newBuilder().setIndex(42).setStale(true)
                .setStaleness(Staleness.newBuilder().setNoLeaderSince(Timestamp.newBuilder().setSeconds(1_000)))
                .build());
        mure("node", "ls", "-q");
        assertThat(mure("node", "ls", "-q", "--stale").err()).startsWith(
                "mure: stale: local state of this manager, at index 42; no known leader since 1970-01-01T00:16:40Z (");
        assertThat(ListNodesRequest.parseFrom(manager.bodies("ListNodes").getLast()).getConsistency())
                .isEqualTo(Consistency.CONSISTENCY_STALE);
    }

    /** The error is shown only if other nodes are in the mesh. */
    @Test
    void showsWhyANodeHasNoNetworks() throws IOException {
        NodeView.Builder withoutNetworks =
                node("n2", "h2", NodeState.NODE_STATE_READY, Node.Availability.ACTIVE).toBuilder();
        withoutNetworks.getNodeBuilder().getDescriptionBuilder().getNetworksBuilder()
                .setTrouble("nft is not installed");
        NodeView.Builder other = node("n1", "h1", NodeState.NODE_STATE_READY, Node.Availability.ACTIVE).toBuilder();
        try (StubHttpManager withoutMesh = StubHttpManager.onTcp();
                StubHttpManager withMesh = StubHttpManager.onTcp()) {
            withoutMesh.respond("ListNodes",
                    ListNodesResponse.newBuilder().addNodes(other).addNodes(withoutNetworks).build());
            other.getNodeBuilder().setMeshNumber(7);
            withMesh.respond("ListNodes",
                    ListNodesResponse.newBuilder().addNodes(other).addNodes(withoutNetworks).build());

            assertThat(CliRun.of(withoutMesh, "node", "ls").out()).doesNotContain("ERROR");
            assertThat(CliRun.of(withMesh, "node", "ls", "--format", "{{.Hostname}} {{.Error}}").out())
                    .isEqualTo("h1 \nh2 \"no networks: nft is not installed\"\n");
            assertThat(CliRun.of(withMesh, "node", "inspect", "--pretty", "n1").out())
                    .contains("\nNetworks:\t\tas number 7\n");
            assertThat(CliRun.of(withMesh, "node", "inspect", "n1", "--format", "{{json .Networks}}").out())
                    .isEqualTo("{\"MeshNumber\":7}\n");
        }
    }

    @Test
    void showsTheConflictingRouteOfANode() throws IOException {
        NodeView.Builder node = node("n1", "h1", NodeState.NODE_STATE_READY, Node.Availability.ACTIVE).toBuilder();
        node.getNodeBuilder().setMeshNumber(7).getDescriptionBuilder().getNetworksBuilder()
                .addRanges(MachineRange.newBuilder().setSubnet("192.168.1.0/24").setInterface("eth0"))
                .addRanges(MachineRange.newBuilder().setSubnet("10.64.0.0/20").setInterface("vpn0").setInFront(true));
        try (StubHttpManager manager = StubHttpManager.onTcp()) {
            manager.respond("ListNodes", ListNodesResponse.newBuilder().addNodes(node).build());
            assertThat(CliRun.of(manager, "node", "ls").out())
                    .contains("\"10.64.0.0/20 (vpn0) captures traffic for other nodes\"");
            assertThat(CliRun.of(manager, "node", "inspect", "--pretty", "n1").out()).contains(
                    "\nNetworks:\t\tas number 7, but 10.64.0.0/20 (vpn0) captures traffic for other nodes\n");
        }
    }
}
