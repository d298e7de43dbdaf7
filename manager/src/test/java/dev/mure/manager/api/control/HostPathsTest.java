package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.features.FeatureLevel;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.CheckHostPathsRequest;
import dev.mure.v1.CheckHostPathsResponse;
import dev.mure.v1.HostPathCheck;
import dev.mure.v1.Mutation;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PathList;
import io.grpc.Status;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;

class HostPathsTest extends SampleServicesFixture {
    private void addAgent(String name, int level) {
        addNode(name, name);
        manager.state.apply(Mutation.newBuilder()
                .setOpenSession(OpenSession.newBuilder().setNodeId(name).setSessionId("s-" + name).setManagerId("m1")
                        .setDescription(NodeDescription.newBuilder().setHostname(name).setFeatureLevel(level)))
                .build());
    }

    @Test
    void reportsTheEligibleNodesThatLackAPathOrCannotBeQueried() {
        List.of("has", "lacks", "silent").forEach(name -> addAgent(name, FeatureLevel.CURRENT));
        addAgent("older", 10);
        Queue<String> queried = new ConcurrentLinkedQueue<>();
        manager.agents = (nodeId, query, _) -> {
            queried.add(nodeId);
            if (nodeId.equals("silent")) {
                throw Status.DEADLINE_EXCEEDED.asException();
            }
            return AgentResponse.newBuilder().setMissingPaths(
                    nodeId.equals("lacks") ? query.getFindMissingPaths() : PathList.getDefaultInstance()).build();
        };

        CheckHostPathsResponse response = control.checkHostPaths(CheckHostPathsRequest.newBuilder()
                .addChecks(HostPathCheck.newBuilder().setPath("/a"))
                .addChecks(HostPathCheck.newBuilder().setPath("/b").addConstraints("node.id==has")).build());

        assertThat(response.getResults(0).getMissing().getNamesList()).containsExactly("lacks");
        assertThat(response.getResults(0).getUnchecked().getNamesList()).containsExactly("older", "silent");
        assertThat(response.getResults(1).getMissing().getCount() + response.getResults(1).getUnchecked().getCount())
                .isZero();
        assertThat(queried).containsExactlyInAnyOrder("has", "lacks", "silent");
    }

    @Test
    void rejectsAnInvalidCheck() {
        assertRejected(() -> control.checkHostPaths(CheckHostPathsRequest.newBuilder()
                .addChecks(HostPathCheck.newBuilder().setPath("/a").addConstraints("nonsense")).build()),
                Status.Code.INVALID_ARGUMENT, "constraint");
    }
}
