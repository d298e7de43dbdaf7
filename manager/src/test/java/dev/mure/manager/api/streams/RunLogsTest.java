package dev.mure.manager.api.streams;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Timestamp;
import dev.mure.manager.planning.Scenario;
import dev.mure.v1.LogContext;
import dev.mure.v1.LogGap;
import dev.mure.v1.Mutation;
import dev.mure.v1.ReadLogsRequest;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.SavedLog;
import dev.mure.v1.SavedLogsListed;
import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.ScheduledRun;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Selects among the saved logs of a job whose run N has started at hour N. Its node's clock is 5 s behind. */
class RunLogsTest {

    private final Scenario job = Scenario.nodes(1).createJob("v1", 1, 1, RestartPolicy.Condition.NONE).settle();

    @BeforeEach
    void schedule() {
        ScheduleStatus.Builder status = ScheduleStatus.newBuilder();
        for (int run = 1; run <= 3; run++) {
            status.addRunsBuilder().setNumber(run).setState(ScheduledRun.State.SUCCEEDED).setStartedAt(at(run, 0));
        }
        job.commit(Mutation.newBuilder().setPutService(job.service().toBuilder().setScheduleStatus(status)));
    }

    private static Timestamp at(int hour, int seconds) {
        return Timestamp.newBuilder().setSeconds(3_600L * hour + seconds).build();
    }

    private SavedLog.Builder unrecorded(String taskId, int hour) {
        return SavedLog.newBuilder().setServiceId(job.service().getId()).setTaskId(taskId).setRevision(1)
                .setFirstLineAt(at(hour, -5));
    }

    private SavedLog.Builder recorded(String taskId, int run) {
        return unrecorded(taskId, run).setScheduledRun(run);
    }

    private LogSelection selection(ReadLogsRequest.Builder request) {
        return new LogSelection(request.build(), _ -> List.of(job.service().getId()), Optional.empty());
    }

    private SavedLogListing select(ReadLogsRequest.Builder request, SavedLogsListed.Builder listed) {
        return SavedLogListing.select(job.state(), selection(request),
                Map.of(job.state().nodes().iterator().next(), listed.build()), Set.of());
    }

    private static ReadLogsRequest.Builder run(int number) {
        return ReadLogsRequest.newBuilder().setRun(number);
    }

    private static List<String> tasks(SavedLogListing listing) {
        return listing.logs().stream().map(log -> log.task().getId()).toList();
    }

    @Test
    void aRunHasItsOwnTasksWhateverTheirTimes() {
        SavedLogsListed.Builder listed = SavedLogsListed.newBuilder().addLogs(recorded("one", 1))
                .addLogs(recorded("two", 2)).addLogs(recorded("retry", 2)).addLogs(recorded("three", 3));

        assertThat(tasks(select(run(2), listed))).containsExactly("two", "retry");
        assertThat(select(run(2), listed).problems()).isEmpty();
        assertThat(selection(run(2)).mayGrow(job.state())).isFalse();
    }

    @Test
    void runZeroIsTheLastRunBeforeTheSchedule() {
        SavedLogsListed.Builder listed = SavedLogsListed.newBuilder().addLogs(recorded("earlier", 0).setRevision(7))
                .addLogs(recorded("adopted", 0).setRevision(8)).addLogs(recorded("one", 1).setRevision(9));

        assertThat(tasks(select(run(0), listed))).containsExactly("adopted");
    }

    @Test
    void logsOfAnOlderAgentAreSelectedByTimeWithANote() {
        SavedLogsListed.Builder listed = SavedLogsListed.newBuilder().addLogs(unrecorded("old", 2))
                .addLogs(recorded("three", 3));

        assertThat(tasks(select(run(1), listed))).containsExactly("old");
        assertThat(select(run(1), listed).problems()).singleElement().asString().contains("selected by time");
        assertThat(select(run(2), listed).problems()).singleElement().asString().contains("may be missing");
        assertThat(tasks(select(run(3), listed))).containsExactly("three");
        assertThat(select(run(3), listed).problems()).isEmpty();
    }

    @Test
    void aDeletedLogIsReportedAlthoughItsNodeHadSavedItBeforeTheRunStarted() {
        SavedLogsListed.Builder listed = SavedLogsListed.newBuilder()
                .addGaps(LogGap.newBuilder().setServiceId(job.service().getId()).setBefore(at(2, -3)));

        assertThat(select(run(2), listed).problems()).singleElement().asString().contains("may be missing");
        assertThat(select(run(3), listed).problems()).isEmpty();
    }

    @Test
    void aContextReadsOneSavedLogOfItsService() {
        SavedLogsListed.Builder listed = SavedLogsListed.newBuilder().addLogs(recorded("one", 1))
                .addLogs(recorded("two", 2)).addLogs(recorded("foreign", 2).setServiceId("other"));
        ReadLogsRequest.Builder context = ReadLogsRequest.newBuilder();

        assertThat(tasks(select(context.setContext(LogContext.newBuilder().setTaskId("two")), listed)))
                .containsExactly("two");
        assertThat(select(context.setContext(LogContext.newBuilder().setTaskId("foreign")), listed))
                .isEqualTo(new SavedLogListing(List.of(), Set.of(SavedLogListing.LINE_IS_GONE)));
    }
}
