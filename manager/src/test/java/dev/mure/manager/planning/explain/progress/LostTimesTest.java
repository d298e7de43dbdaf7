package dev.mure.manager.planning.explain.progress;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.LostTime;
import dev.mure.v1.Rollout;
import dev.mure.v1.Transaction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a rollout from revision 1 to 2. The tasks got their statuses at the state time 100. */
class LostTimesTest {

    @ParameterizedTest
    @CsvSource(textBlock = """
            STOP_FIRST,   50, SHUTDOWN, killed_after { seconds: 10 }, 10000
            START_FIRST,  50, SHUTDOWN, killed_after { seconds: 10 }, 10000
            STOP_FIRST,  150, SHUTDOWN, killed_after { seconds: 10 },     0
            STOP_FIRST,   50, FAILED,   killed_after { seconds: 10 },     0
            STOP_FIRST,   50, SHUTDOWN, exit_code: 137,                   0
            STOP_FIRST,   50, SHUTDOWN, killed_after { seconds: 1 },      0
            """)
    void countsTheKillsOfTheRolloutWithEitherOrder(String order, long started, String taskState, String container,
            long lostMillis) throws Exception {
        ClusterState state = state("stop_grace_period { seconds: 60 }", 1,
                "state: TASK_STATE_%s container { %s }".formatted(taskState, container));

        assertThat(LostTimes.of(state, rollout(order, started)).map(LostTime::getStopGraceMillis).orElse(0L))
                .isEqualTo(lostMillis);
    }

    @Test
    void countsTheHealthCheckOfATaskThatACompletedRolloutStarted() throws Exception {
        ClusterState state = state("", 2, "state: TASK_STATE_RUNNING container { health_check_wait_millis: 30000 }");

        assertThat(LostTimes.of(state, rollout("START_FIRST", 50)))
                .contains(LostTime.newBuilder().setHealthCheckWaitMillis(30_000).build());
        assertThat(LostTimes.of(state, rollout("START_FIRST", 150))).isEmpty();
        assertThat(LostTimes.of(state, rollout("START_FIRST", 50).toBuilder().clearCompletedAt().build())).isEmpty();
    }

    @Test
    void namesAHookThatHasFailedInTheRollout() throws Exception {
        ClusterState state = state("", 1, "state: TASK_STATE_SHUTDOWN container { failed_hook { number: 2 } }");

        assertThat(LostTimes.of(state, rollout("STOP_FIRST", 50))).map(lost -> lost.getFailedHook().getNumber())
                .contains(2);
        assertThat(LostTimes.of(state, rollout("STOP_FIRST", 150))).isEmpty();
    }

    private static Rollout rollout(String order, long started) throws Exception {
        return TextFormat.parse("""
                service_id: 'web' to_revision: 2 started_clock_millis: %d completed_at {} slots { slot: 1 order: %s }
                """.formatted(started, order), Rollout.class);
    }

    private static ClusterState state(String oldContainer, int taskRevision, String status) throws Exception {
        return Applier.applyAhead(ClusterState.empty(), TextFormat.parse("""
                clock_millis: 100
                mutations { put_revision { service_id: 'web' number: 1 task { container { %s } } } }
                mutations { put_revision { service_id: 'web' number: 2 } }
                mutations { put_service { id: 'web' name: 'web' revision: 2 } }
                mutations { create_task { id: 'task' service_id: 'web' slot: 1 revision: %d
                                          status { clock_millis: 100 running_clock_millis: 100 %s } } }
                """.formatted(oldContainer, taskRevision, status), Transaction.class)).state();
    }
}
