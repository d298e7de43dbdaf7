package dev.mure.manager.api.control.object;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.operations.object.MoveScenario;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.GetVolumeMoveRequest;
import dev.mure.v1.GetVolumeMoveResponse;
import dev.mure.v1.MoveVolumeRequest;
import dev.mure.v1.PlanVolumeMoveResponse;
import dev.mure.v1.TransferProgress;
import dev.mure.v1.VolumeCopy;
import dev.mure.v1.VolumeMeasured;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class VolumeMoveCallsTest {

    private static final AgentQueries SILENT = (_, _, _) -> {
        throw Status.DEADLINE_EXCEEDED.withDescription("no response").asException();
    };

    private final MoveScenario cluster = new MoveScenario();

    private PlanVolumeMoveResponse plan(String node, AgentQueries agents) throws Exception {
        return new VolumeMoveCalls(cluster.web::state, () -> "id", agents)
                .plan(MoveVolumeRequest.newBuilder().setName("data").setNode(node).build(), cluster.web.state());
    }

    private GetVolumeMoveResponse get(String id, AgentQueries agents) throws Exception {
        return new VolumeMoveCalls(cluster.web::state, () -> "id", agents)
                .get(GetVolumeMoveRequest.newBuilder().setMoveId(id).build(), cluster.web.state());
    }

    @Test
    void aPlanHasTheSourcesSizeAndTheTargetsSpace() throws Exception {
        VolumeMeasured source = VolumeMeasured.newBuilder().setExists(true).setSizeBytes(3_000_000_000L)
                .setChangingBytes(1_000_000_000).setFreeBytes(1).build();
        PlanVolumeMoveResponse plan = plan("n2", (node, _, _) -> AgentResponse.newBuilder()
                .setVolumeMeasured(node.equals("n1") ? source : VolumeMeasured.newBuilder().setFreeBytes(7).build())
                .build());

        assertThat(plan.getMeasured()).isEqualTo(source.toBuilder().setFreeBytes(7).build());
        assertThat(plan.getDowntime().getSeconds()).isEqualTo(6);
        assertThat(plan.getUsersList()).containsExactly("web.1");
    }

    @Test
    void aPlanNamesTheDataThatItWouldDisplace() throws Exception {
        VolumeMeasured data = VolumeMeasured.newBuilder().setExists(true).setFiles(3).build();

        PlanVolumeMoveResponse plan =
                plan("n2", (_, _, _) -> AgentResponse.newBuilder().setVolumeMeasured(data).build());

        assertThat(plan.getDisplacedList())
                .containsExactly(VolumeCopy.newBuilder().setVolume("data").setMeasured(data).build());
    }

    @Test
    void aPlanNamesTheNodeThatCannotMeasure() {
        assertThatThrownBy(() -> plan("n2", SILENT)).hasMessage("cannot measure volume data on n1: no response");
        assertThatThrownBy(() -> plan("n2",
                (_, _, _) -> AgentResponse.newBuilder().setVolumeMeasured(VolumeMeasured.getDefaultInstance()).build()))
                .hasMessage("volume data is missing on n1");
    }

    @Test
    void aPlanWaitsForAnAgentThatReconnects() throws Exception {
        VolumeMeasured data = VolumeMeasured.newBuilder().setExists(true).setSizeBytes(5).build();
        AtomicInteger queries = new AtomicInteger();

        PlanVolumeMoveResponse plan = plan("n2", (node, _, _) -> {
            if (queries.incrementAndGet() == 1) {
                throw AgentQueries.noSession(node).asException();
            }
            return AgentResponse.newBuilder().setVolumeMeasured(data).build();
        });

        assertThat(plan.getMeasured()).isEqualTo(data);
    }

    @Test
    void aPlanMeasuresNothingIfTheDataIsThereOrOnItsWay() throws Exception {
        assertThat(plan("n1", SILENT).hasMove()).isFalse();
        cluster.moveTo("n2");
        assertThat(plan("", SILENT).getMove().getId()).isEqualTo("m1");
    }

    @Test
    void progressComesFromTheTargetIfItResponds() throws Exception {
        cluster.moveTo("n2");
        AgentQueries agents = (node, _, _) -> AgentResponse.newBuilder()
                .setTransferProgress(TransferProgress.newBuilder().setDoneBytes(node.equals("n2") ? 5 : 0)).build();

        assertThat(get("m1", agents).getProgress().getDoneBytes()).isEqualTo(5);
        assertThat(get("m1", SILENT).getMove().getActivity()).isEqualTo("copying to n2, pass 1");
        assertThatThrownBy(() -> get("m2", agents)).hasMessage("no such move: m2");
    }

    @Test
    void aHungAgentLeavesTimeToNameIt() {
        assertThatThrownBy(() -> plan("n2", (node, query, timeout) -> {
            assertThat(timeout).isLessThan(LeaderForwarding.timeLeft());
            return SILENT.query(node, query, timeout);
        })).hasMessageContaining("on n1: no response");
    }
}
