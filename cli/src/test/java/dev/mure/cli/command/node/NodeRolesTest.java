package dev.mure.cli.command.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Node;
import dev.mure.v1.NodeEnrolment;
import dev.mure.v1.NodeView;
import dev.mure.v1.UpdateNodeRequest;
import dev.mure.v1.UpdateNodeResponse;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests {@code mure node promote} and {@code mure node demote}, whose messages match Docker's. */
class NodeRolesTest extends TestWithManager {

    private static NodeView worker(String id) {
        return NodeView.newBuilder()
                .setNode(Node.newBuilder().setId(id).setName("host-" + id)
                        .setEnrolment(NodeEnrolment.newBuilder().setRole(CertificateRole.CERTIFICATE_ROLE_WORKER)))
                .build();
    }

    private static NodeView manager(String id) {
        return NodeView.newBuilder().setLeader(true).setReachable(true)
                .setNode(Node.newBuilder().setId(id).setName("host-" + id)
                        .setManager(ManagerRole.newBuilder().setGrpcAddress("10.0.0.1:7370"))
                        .setEnrolment(NodeEnrolment.newBuilder().setRole(CertificateRole.CERTIFICATE_ROLE_MANAGER)))
                .build();
    }

    private void stubNodes(NodeView... nodes) {
        manager.respond("ListNodes", ListNodesResponse.newBuilder().addAllNodes(List.of(nodes)).build());
    }

    @Test
    void promotesAndWaitsForTheManagerToJoin() throws IOException {
        stubNodes(worker("n1"));
        stubNodes(manager("n1"));
        manager.respond("UpdateNode", UpdateNodeResponse.newBuilder().setId("n1").build());

        assertThat(mure("node", "promote", "host-n1"))
                .isEqualTo(new CliRun(ExitCode.OK, "Node host-n1 promoted to a manager in the swarm.\n", ""));
        assertThat(UpdateNodeRequest.parseFrom(manager.bodies("UpdateNode").getFirst()).getRole())
                .isEqualTo(CertificateRole.CERTIFICATE_ROLE_MANAGER);
    }

    @Test
    void printsAdviceIfNoManagerJoins() {
        stubNodes(worker("n1"), manager("n2"));
        manager.respond("UpdateNode", UpdateNodeResponse.newBuilder().setId("n1").build());

        assertThat(mure("node", "promote", "n1")).isEqualTo(new CliRun(ExitCode.OK,
                "Node n1 promoted to a manager in the swarm.\n", "mure: no manager has joined from n1 yet: if none runs"
                        + " there, start one on its data directory with 'mure manager --join 10.0.0.1:7370'\n"));
    }

    @Test
    void demotesAManager() throws IOException {
        stubNodes(manager("n1"));
        manager.respond("UpdateNode", UpdateNodeResponse.newBuilder().setId("n1").build());

        assertThat(mure("node", "demote", "n1"))
                .isEqualTo(new CliRun(ExitCode.OK, "Manager n1 demoted in the swarm.\n", ""));
        assertThat(UpdateNodeRequest.parseFrom(manager.bodies("UpdateNode").getFirst()).getRole())
                .isEqualTo(CertificateRole.CERTIFICATE_ROLE_WORKER);
    }

    @Test
    void skipsANodeThatAlreadyHasTheRole() {
        stubNodes(worker("n1"), manager("n2"));

        assertThat(mure("node", "demote", "n1"))
                .isEqualTo(new CliRun(ExitCode.OK, "Node n1 is already a worker.\n", ""));
        assertThat(mure("node", "promote", "n2"))
                .isEqualTo(new CliRun(ExitCode.OK, "Node n2 is already a manager.\n", ""));
        assertThat(manager.bodies("UpdateNode")).isEmpty();
    }

    @Test
    void continuesAfterAFailure() {
        stubNodes(manager("n1"), manager("n2"));
        manager.reject("UpdateNode", 400, "failed_precondition", "this would result in a loss of quorum");
        manager.respond("UpdateNode", UpdateNodeResponse.newBuilder().setId("n2").build());

        assertThat(mure("node", "demote", "n1", "n2")).isEqualTo(new CliRun(ExitCode.FAILURE,
                "Manager n2 demoted in the swarm.\n", "mure: this would result in a loss of quorum\n"));
    }
}
