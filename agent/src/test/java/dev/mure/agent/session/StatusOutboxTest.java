package dev.mure.agent.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.task.ReportPriority;
import dev.mure.v1.StatusReport;
import dev.mure.v1.TaskObservation;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.VolumeResult;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class StatusOutboxTest {

    private static final Duration NO_WAIT = Duration.ZERO;
    private static final Duration LONG = Duration.ofDays(1);

    private final StatusOutbox outbox = new StatusOutbox(LONG);

    @Test
    void sendsNothingWhenEmpty() throws Exception {
        assertThat(outbox.awaitReport(NO_WAIT)).isEmpty();
        assertThat(outbox.unacknowledgedFor()).isZero();
    }

    @Test
    void sendsOnlyTheMostAdvancedStateOfATask() throws Exception {
        report("a", TaskState.TASK_STATE_READY);
        report("a", TaskState.TASK_STATE_FAILED);
        report("a", TaskState.TASK_STATE_RUNNING);
        assertThat(format(outbox.awaitReport(NO_WAIT))).isEqualTo("1: a FAILED");
    }

    @Test
    void resendsTheResultOfAVolumeOrderUntilItIsAcknowledged() throws Exception {
        VolumeResult result = VolumeResult.newBuilder().setOrderId("pull-1").build();
        outbox.report(result);
        assertThat(outbox.awaitReport(NO_WAIT).orElseThrow().getVolumeResultsList()).containsExactly(result);
        outbox.reset();
        assertThat(outbox.awaitReport(NO_WAIT).orElseThrow().getVolumeResultsList()).containsExactly(result);
        outbox.acknowledge(1);
        assertThat(outbox.awaitReport(NO_WAIT)).isEmpty();
    }

    @Test
    void onlyOneReportIsInFlight() throws Exception {
        report("a", TaskState.TASK_STATE_RUNNING);
        assertThat(format(outbox.awaitReport(NO_WAIT))).isEqualTo("1: a RUNNING");
        report("b", TaskState.TASK_STATE_RUNNING);
        assertThat(outbox.awaitReport(NO_WAIT)).isEmpty();
        assertThat(outbox.unacknowledgedFor()).isPositive();
        outbox.acknowledge(7);
        assertThat(outbox.awaitReport(NO_WAIT)).isEmpty();
        outbox.acknowledge(1);
        assertThat(format(outbox.awaitReport(NO_WAIT))).isEqualTo("2: b RUNNING");
        outbox.acknowledge(2);
        assertThat(outbox.awaitReport(NO_WAIT)).isEmpty();
    }

    @Test
    void resendsAStatusThatChangedWhileInFlight() throws Exception {
        report("a", TaskState.TASK_STATE_READY);
        report("b", TaskState.TASK_STATE_READY);
        assertThat(format(outbox.awaitReport(NO_WAIT))).isEqualTo("1: a READY, b READY");
        report("a", TaskState.TASK_STATE_RUNNING);
        outbox.acknowledge(1);
        assertThat(format(outbox.awaitReport(NO_WAIT))).isEqualTo("2: a RUNNING");
    }

    @Test
    void aNewStreamResendsAllUnacknowledgedStatuses() throws Exception {
        report("a", TaskState.TASK_STATE_COMPLETE);
        assertThat(outbox.awaitReport(NO_WAIT)).isPresent();
        report("b", TaskState.TASK_STATE_RUNNING);
        outbox.reset();
        assertThat(format(outbox.awaitReport(NO_WAIT))).isEqualTo("1: a COMPLETE, b RUNNING");
    }

    @Test
    void deferredStatusesPiggybackOnAnImmediateOne() throws Exception {
        reportDeferred("a", TaskState.TASK_STATE_PREPARING);
        assertThat(outbox.awaitReport(NO_WAIT)).isEmpty();
        reportDeferred("b", TaskState.TASK_STATE_STARTING);
        assertThat(outbox.awaitReport(NO_WAIT)).isEmpty();
        report("c", TaskState.TASK_STATE_RUNNING);
        assertThat(format(outbox.awaitReport(NO_WAIT))).isEqualTo("1: a PREPARING, b STARTING, c RUNNING");
    }

    @Test
    void aDeferredStatusThatReplacesAnImmediateOneIsSentImmediately() throws Exception {
        report("a", TaskState.TASK_STATE_RUNNING);
        reportDeferred("a", TaskState.TASK_STATE_SHUTDOWN);
        assertThat(format(outbox.awaitReport(NO_WAIT))).isEqualTo("1: a SHUTDOWN");
    }

    @Test
    void aStatusInFlightDoesNotExpediteADeferredOne() throws Exception {
        report("a", TaskState.TASK_STATE_READY);
        assertThat(outbox.awaitReport(NO_WAIT)).isPresent();
        reportDeferred("a", TaskState.TASK_STATE_STARTING);
        outbox.acknowledge(1);
        assertThat(outbox.awaitReport(NO_WAIT)).isEmpty();
    }

    @Test
    void sendsADeferredStatusAfterTheLingerTime() throws Exception {
        StatusOutbox shortLinger = new StatusOutbox(Duration.ofMillis(1));
        shortLinger.report("a", TaskStatus.newBuilder().setState(TaskState.TASK_STATE_PREPARING).build(),
                ReportPriority.DEFERRED);
        assertThat(format(shortLinger.awaitReport(LONG))).isEqualTo("1: a PREPARING");
    }

    @Test
    void limitsTheSizeOfAReport() throws Exception {
        for (int i = 0; i < 1_500; i++) {
            report("t" + i, TaskState.TASK_STATE_RUNNING);
        }
        assertThat(outbox.awaitReport(NO_WAIT)).get().extracting(StatusReport::getObservationsCount).isEqualTo(1_000);
        outbox.acknowledge(1);
        assertThat(outbox.awaitReport(NO_WAIT)).get().extracting(StatusReport::getObservationsCount).isEqualTo(500);
    }

    private void report(String taskId, TaskState state) {
        outbox.report(taskId, TaskStatus.newBuilder().setState(state).build(), ReportPriority.IMMEDIATE);
    }

    private void reportDeferred(String taskId, TaskState state) {
        outbox.report(taskId, TaskStatus.newBuilder().setState(state).build(), ReportPriority.DEFERRED);
    }

    private static String format(Optional<StatusReport> report) {
        return report.map(sent -> sent.getSequence() + ": " + String.join(", ",
                sent.getObservationsList().stream().map(StatusOutboxTest::format).toList())).orElse("nothing");
    }

    private static String format(TaskObservation observation) {
        return observation.getTaskId() + " "
                + observation.getStatus().getState().name().substring("TASK_STATE_".length());
    }
}
