package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.features.FeatureLevel;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.Domain;
import dev.mure.v1.GetTrafficRequest;
import dev.mure.v1.GetTrafficResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.NodeState;
import dev.mure.v1.OpenSession;
import dev.mure.v1.RequestCounts;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.RevisionRequests;
import dev.mure.v1.RevisionTraffic;
import dev.mure.v1.Service;
import dev.mure.v1.SetNodeState;
import io.grpc.Status;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the queries for the requests to domains, through a real gRPC server and stubbed agents. */
class TrafficTest extends SampleServicesFixture {

    private static final GetTrafficRequest ALL = GetTrafficRequest.getDefaultInstance();

    private final Queue<String> queriedNodes = new ConcurrentLinkedQueue<>();

    @BeforeEach
    void setUp() {
        addAgent("n1");
        addAgent("n2");
        addAgent("away");
        manager.agents = (nodeId, _, _) -> {
            queriedNodes.add(nodeId);
            if (nodeId.equals("away")) {
                throw Status.UNAVAILABLE.asException();
            }
            return AgentResponse.newBuilder()
                    .setRequestsCounted(RequestsCounted.newBuilder().addRevisions(counted("abc1", 2))
                            .addRevisions(counted("abc1", 1)).addRevisions(counted("removed", 1)))
                    .build();
        };
    }

    private void addAgent(String id) {
        addNode(id, id);
        manager.state.apply(Mutation.newBuilder()
                .setOpenSession(OpenSession.newBuilder().setNodeId(id).setSessionId("s-" + id).setManagerId("m1")
                        .setDescription(NodeDescription.newBuilder().setFeatureLevel(FeatureLevel.CURRENT)
                                .setTrafficAddress(id)))
                .build(),
                Mutation.newBuilder().setSetNodeState(SetNodeState.newBuilder().setNodeId(id)
                        .setState(NodeState.NODE_STATE_READY)).build());
    }

    private static RevisionRequests.Builder counted(String serviceId, long revision) {
        return RevisionRequests.newBuilder().setServiceId(serviceId).setRevision(revision)
                .setTotal(RequestCounts.newBuilder().setRequests(100).setErrors(3))
                .setLastMinute(RequestCounts.newBuilder().setRequests(10).setErrors(1).addLatencies(10));
    }

    private void giveWebADomain() {
        Service.Builder web = manager.state.current().service("abc1").orElseThrow().toBuilder();
        web.getEndpointBuilder().addDomains(Domain.newBuilder().setName("web.test").setTarget(80));
        manager.state.apply(Mutation.newBuilder().setPutService(web).build());
    }

    @Test
    void sumsTheNodesAndNamesThoseThatDoNotRespond() {
        giveWebADomain();
        RevisionTraffic.Builder expected = RevisionTraffic.newBuilder().setServiceId("abc1").setServiceName("web")
                .setRequests(20).setErrors(2).setTotalRequests(200).setTotalErrors(6)
                .setLatencyP50(Durations.fromMicros(500)).setLatencyP90(Durations.fromMicros(900));

        GetTrafficResponse traffic = control.getTraffic(ALL);

        assertThat(traffic.getRevisionsList())
                .containsExactly(expected.setRevision(1).build(), expected.setRevision(2).build());
        assertThat(traffic.getMissingNodesList()).containsExactly("away");
        assertThat(control.getTraffic(ALL.toBuilder().setService("web").build())).isEqualTo(traffic);
        assertThat(queriedNodes).as("callers share the queries").containsExactlyInAnyOrder("n1", "n2", "away");
    }

    @Test
    void queriesNoNodeForServicesWithoutADomain() {
        assertThat(control.getTraffic(ALL)).isEqualTo(GetTrafficResponse.getDefaultInstance());
        giveWebADomain();
        assertThat(control.getTraffic(ALL.toBuilder().setService("db").build()).getRevisionsList()).isEmpty();
        assertRejected(() -> control.getTraffic(ALL.toBuilder().setService("shop").build()), Status.Code.NOT_FOUND,
                "service shop not found");
        assertThat(queriedNodes).isEmpty();
    }
}
