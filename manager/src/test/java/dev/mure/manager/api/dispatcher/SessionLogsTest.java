package dev.mure.manager.api.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Heartbeat;
import dev.mure.v1.ServiceIds;
import org.junit.jupiter.api.Test;

class SessionLogsTest {

    /** A save that was queued before the removal restores what the agent last reported, so it reports no change. */
    @Test
    void namesARemovedServiceUntilTheAgentReportsThatItsLogsAreGone() {
        SessionLogs logs = new SessionLogs();
        ClusterState state = ClusterState.empty();
        ServiceIds removed = ServiceIds.newBuilder().addIds("removed").build();
        Heartbeat unchanged = Heartbeat.getDefaultInstance();

        assertThat(logs.findObsolete(reporting(removed), state)).contains(removed);
        assertThat(logs.findObsolete(unchanged, state)).contains(removed);

        assertThat(logs.findObsolete(reporting(ServiceIds.getDefaultInstance()), state)).isEmpty();
        assertThat(logs.findObsolete(unchanged, state)).isEmpty();
    }

    private static Heartbeat reporting(ServiceIds ids) {
        return Heartbeat.newBuilder().setSavedLogs(ids).build();
    }
}
