package dev.mure.client.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.LogRange;
import dev.mure.v1.LogSource;
import dev.mure.v1.ReadLog;
import dev.mure.v1.ReadLogsRequest;
import dev.mure.v1.ReadLogsResponse;
import org.junit.jupiter.api.Test;

class LogResumptionTest {

    private static LogResumption reading(boolean follow, String... tasks) {
        LogResumption log = new LogResumption(
                ReadLogsRequest.newBuilder().setRange(LogRange.newBuilder().setFollow(follow).setTail(0)).build());
        for (String task : tasks) {
            assertThat(log.advance(
                    ReadLogsResponse.newBuilder().setSource(LogSource.newBuilder().setTaskId(task)).build())).isTrue();
        }
        return log;
    }

    private static void catchUp(LogResumption log, String task) {
        ReadLogsResponse.Builder response = ReadLogsResponse.newBuilder();
        response.getLogBuilder().setTaskId(task).getLogBuilder().getCaughtUpBuilder().setNumber(1);
        assertThat(log.advance(response.build())).isTrue();
    }

    @Test
    void theTailDoesNotCutOffATaskThatStartsDuringAFailover() {
        LogResumption log = reading(true, "a", "b");
        assertThat(log.request().getRange().hasTail()).isTrue();
        assertThat(log.request().getRange().getTail()).isZero();

        catchUp(log, "a");
        assertThat(log.request().getRange().getTail()).isEqualTo(10_000);

        catchUp(log, "b");
        assertThat(log.request().getRange().hasTail()).isFalse();
        assertThat(log.request().getReceivedList()).extracting(ReadLog::getTaskId).containsExactly("a", "b");
    }

    @Test
    void aLogThatIsNotFollowedKeepsItsTail() {
        LogResumption log = reading(false, "a");
        catchUp(log, "a");

        assertThat(log.request().getRange()).isEqualTo(LogRange.newBuilder().setTail(0).build());
    }
}
