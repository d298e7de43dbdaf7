package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.common.StateDigest;
import dev.mure.trust.NodeRole;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.GetClusterRequest;
import dev.mure.v1.GetClusterResponse;
import dev.mure.v1.GetJoinTokenRequest;
import dev.mure.v1.GetJoinTokenResponse;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeState;
import dev.mure.v1.NodeView;
import dev.mure.v1.SetManagerRole;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the calls that read the cluster and its nodes. */
class ClusterReadsTest extends SampleServicesFixture {

    @Test
    void omitsTheClusterSecrets() {
        assertThat(control.getCluster(GetClusterRequest.getDefaultInstance()).getCluster().hasTrust()).isFalse();
    }

    @Test
    void returnsTheClusterIdLeaderAndTerm() {
        GetClusterResponse response = control.getCluster(GetClusterRequest.getDefaultInstance());
        assertThat(response.getCluster().getId()).isEqualTo(InMemoryManager.CLUSTER_ID);
        assertThat(response.getLeaderId()).isEqualTo("m1");
        assertThat(response.getTerm()).isEqualTo(7);
        assertThat(response.getStateDigest()).isEmpty();
    }

    @Test
    void returnsTheStateDigestOnRequest() {
        GetClusterResponse response =
                control.getCluster(GetClusterRequest.newBuilder().setStateDigest(true).build());
        assertThat(response.getStateDigest()).isEqualTo(StateDigest.of(manager.state.current()));
        assertThat(response.getIndex()).isEqualTo(manager.state.current().index());
    }

    @Test
    void returnsJoinTokensWithManagerAddresses() {
        GetJoinTokenResponse response = control.getJoinToken(
                GetJoinTokenRequest.newBuilder().setRole(CertificateRole.CERTIFICATE_ROLE_MANAGER).build());
        assertThat(response.getToken()).isEqualTo(InMemoryManager.TRUST.token(NodeRole.MANAGER).text());
        assertThat(response.getManagerAddressesList()).containsExactly(manager.address());
        assertThatThrownBy(() -> control.getJoinToken(GetJoinTokenRequest.getDefaultInstance()))
                .hasMessage("INVALID_ARGUMENT: role: must be WORKER or MANAGER");
    }

    @Test
    void listsNodesWithTheirManagerStatus() {
        addNode("n2", "beta");
        manager.state.apply(Mutation.newBuilder()
                .setSetManagerRole(SetManagerRole.newBuilder().setNodeId("n2")
                        .setRole(ManagerRole.newBuilder().setRaftPeerId("p")))
                .build());
        addNode("silent", "gamma");
        manager.state.apply(Mutation.newBuilder()
                .setSetManagerRole(
                        SetManagerRole.newBuilder().setNodeId("silent")
                                .setRole(ManagerRole.newBuilder().setRaftPeerId("q")))
                .build());
        addNode("n4", "delta");
        ListNodesResponse nodes = control.listNodes(ListNodesRequest.getDefaultInstance());
        assertThat(nodes.getNodesList()).extracting(view -> view.getNode().getName())
                .containsExactly("beta", "delta", "gamma", "host-m1");
        assertThat(nodes.getNodesList()).extracting(NodeView::getReachable).containsExactly(true, false, false, true);
        assertThat(nodes.getNodesList()).extracting(NodeView::getLeader).containsExactly(false, false, false, true);
        assertThat(nodes.getNodesList()).extracting(NodeView::getSelf).containsExactly(false, false, false, true);
        assertThat(control.listNodes(ListNodesRequest.newBuilder().addNames("be").build()).getNodesList()).hasSize(1);
    }

    @Test
    void showsAManagerWithoutAnAgentAsReadyWhileReachable() {
        addNode("n2", "beta");
        addNode("silent", "gamma");
        for (String id : List.of("n2", "silent")) {
            manager.state.apply(Mutation.newBuilder()
                    .setSetManagerRole(SetManagerRole.newBuilder().setNodeId(id)
                            .setRole(ManagerRole.newBuilder().setRaftPeerId(id)))
                    .build());
        }
        addNode("n4", "delta");
        assertThat(control.listNodes(ListNodesRequest.getDefaultInstance()).getNodesList())
                .extracting(view -> view.getNode().getName(), view -> view.getNode().getState())
                .containsExactly(tuple("beta", NodeState.NODE_STATE_READY),
                        tuple("delta", NodeState.NODE_STATE_UNKNOWN), tuple("gamma", NodeState.NODE_STATE_UNKNOWN),
                        tuple("host-m1", NodeState.NODE_STATE_READY));
    }
}
