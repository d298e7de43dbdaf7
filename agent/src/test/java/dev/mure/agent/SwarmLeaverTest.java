package dev.mure.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.FakeRuntime;
import dev.mure.agent.runtime.NetworkAccess;
import dev.mure.agent.session.StatusOutbox;
import dev.mure.agent.task.SupervisionSettings;
import dev.mure.agent.task.TaskRegistry;
import dev.mure.v1.Handover;
import dev.mure.v1.LeaveClusterResponse;
import dev.mure.v1.LeaveSwarmRequest;
import dev.mure.v1.LeaveSwarmResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SwarmLeaverTest {
    private static final LeaveSwarmRequest FORCED = LeaveSwarmRequest.newBuilder().setForce(true).build();
    private static final LeaveClusterResponse PENDING = LeaveClusterResponse.newBuilder()
            .setHandover(Handover.newBuilder().setStarted(true).setPossible(true).setRemainingTasks(1)).build();

    @AutoClose
    private final TaskRegistry tasks = new TaskRegistry("node", new FakeRuntime(), NetworkAccess.NONE,
            new StatusOutbox(Duration.ZERO), SupervisionSettings.defaults());
    /** The {@code hand_over} of each request. */
    private final List<Boolean> requests = new CopyOnWriteArrayList<>();

    private void leave(int pendingResponses, Duration timeout) {
        SwarmLeaver leaver = new SwarmLeaver(tasks, request -> {
            requests.add(request.getHandOver());
            return requests.size() <= pendingResponses ? PENDING : LeaveClusterResponse.getDefaultInstance();
        }, () -> "", () -> {}, timeout);
        leaver.startLeaving();
        await().until(leaver::isDrained);
    }

    @Test
    void stopsTheRestAfterTheHandover() {
        leave(1, Duration.ofDays(1));
        assertThat(requests).containsExactly(true, true, false);
    }

    @Test
    void stopsTheRestWhenTheHandoverTimesOut() {
        leave(Integer.MAX_VALUE, Duration.ofMillis(100));
        assertThat(requests).endsWith(false);
    }

    @Test
    void doesNotWaitForAnOlderLeader() {
        leave(0, Duration.ofDays(1));
        assertThat(requests).containsExactly(true, false);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void staysWithTheOnlyCopyOfDataUnlessThatIsDiscarded(boolean force) throws Exception {
        SwarmLeaver leaver = new SwarmLeaver(tasks, request -> {
            requests.add(request.getHandOver());
            return LeaveClusterResponse.newBuilder().setRefusal(request.getKeepData() ? "only copy" : "").build();
        }, () -> "", () -> {}, Duration.ZERO);
        leaver.markLeft();

        assertThatThrownBy(() -> leaver.leave(LeaveSwarmRequest.getDefaultInstance())).hasMessage("only copy");
        assertThat(requests).hasSize(1);

        var _ = leaver.leave(LeaveSwarmRequest.newBuilder().setForce(force).setDiscardData(!force).build());
        await().until(leaver::isDrained);
    }

    @Test
    void tasksThatDoNotStopAreReportedAndLeftOnlyByForce() throws Exception {
        SwarmLeaver leaver = new SwarmLeaver(tasks, _ -> LeaveClusterResponse.newBuilder().setTasks(1).build(),
                () -> "the engine is down", () -> {}, Duration.ZERO);

        assertThat(leaver.leave(LeaveSwarmRequest.getDefaultInstance()).getOverdue())
                .isEqualTo("this node's tasks have not stopped: the engine is down");
        assertThat(leaver.isDrained()).isFalse();

        leaver.markLeft();
        await().until(() -> leaver.leave(FORCED).getWarningsList().toString().contains("containers may remain"));
        await().until(leaver::isDrained);
    }

    @Test
    void waitsForTheTimeThatTheManagersAllowTheSlowestTask() throws Exception {
        SwarmLeaver leaver = new SwarmLeaver(tasks, request -> {
            requests.add(request.getHandOver());
            return LeaveClusterResponse.newBuilder().setTasks(1).setMaxStopMillis(3_600_000).build();
        }, () -> "the engine is down", () -> {}, Duration.ZERO);
        leaver.markLeft();

        LeaveSwarmResponse _ = leaver.leave(FORCED);
        await().until(() -> requests.size() > 5);

        assertThat(leaver.isDrained()).isFalse();
    }
}
