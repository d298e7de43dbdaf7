package dev.mure.cli.command.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Duration;
import com.google.protobuf.Timestamp;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.SampleViews;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.ListServicesResponse;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.PlanUpdateResponse;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.Schedule;
import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse.Effect;
import java.io.IOException;
import java.time.Instant;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the flags of a schedule, and how the commands show a scheduled job. */
class ServiceScheduleTest extends ServiceUpdateFixture {

    private static final Schedule NIGHTLY =
            Schedule.newBuilder().setCron("17 3 * * *").setTimeZone("Europe/Berlin").build();
    private static final ServiceSpec JOB = CURRENT.toBuilder().clearUpdate().clearRollback()
            .setReplicatedJob(ReplicatedJobMode.newBuilder().setTotalCompletions(1)).setSchedule(NIGHTLY).build();

    private static Timestamp january(String dayAndTime) {
        return Timestamp.newBuilder().setSeconds(Instant.parse("2027-01-" + dayAndTime + "Z").getEpochSecond()).build();
    }

    private static ScheduledRun.Builder run(long number, ScheduledRun.State state, String start, String end) {
        return ScheduledRun.newBuilder().setNumber(number).setState(state).setStartedAt(january(start))
                .setEndedAt(january(end));
    }

    private static ServiceView idleJob() {
        ScheduleStatus.Builder status = ScheduleStatus.newBuilder()
                .setNextDue(january("06T02:17:00"))
                .addRuns(run(1, ScheduledRun.State.SUCCEEDED, "01T11:00:00", "01T11:00:05"))
                .addRuns(run(2, ScheduledRun.State.FAILED, "02T02:17:00", "02T02:18:30").setDue(january("02T02:17:00"))
                        .setError("task: non-zero exit (1) on n1"))
                .addRuns(run(3, ScheduledRun.State.SUCCEEDED, "05T08:00:00", "05T08:00:07")
                        .setMissedSince(january("03T02:17:00")).setDue(january("05T02:17:00")));
        return SampleViews.redis().toBuilder().setSpec(JOB).setRunningTasks(0).setDesiredTasks(0)
                .setScheduleStatus(status).build();
    }

    /** The client checks the leader's version before it sends a schedule. */
    @BeforeEach
    void stubSwarmStatus() {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.getDefaultInstance());
    }

    @Test
    void aScheduleMakesTheNewServiceAJob() throws IOException {
        manager.respond("CreateService", CreateServiceResponse.newBuilder().setId("id").build());

        CliRun run = mure("service", "create", "-d", "--name", "report", "--schedule", "17 3 * * *",
                "--schedule-timezone", "Europe/Berlin", "report:1");

        assertThat(run.exitCode()).as(run.err()).isEqualTo(ExitCode.OK);
        ServiceSpec spec = CreateServiceRequest.parseFrom(manager.bodies("CreateService").getFirst()).getSpec();
        assertThat(spec.getSchedule()).isEqualTo(NIGHTLY);
        assertThat(spec.hasReplicatedJob()).isTrue();
    }

    @Test
    void anUpdateKeepsTheTimeZoneAndNoneRemovesTheSchedule() throws IOException {
        stubUpdate(JOB, Effect.SPEC_CHANGED);

        assertThat(mure("service", "update", "-d", "--schedule", "0 4 * * *", "redis").err()).isEmpty();
        mure("service", "update", "-d", "--schedule", "none", "redis");

        assertThat(UpdateServiceRequest.parseFrom(manager.bodies("UpdateService").getFirst()).getSpec().getSchedule())
                .isEqualTo(NIGHTLY.toBuilder().setCron("0 4 * * *").build());
        assertThat(UpdateServiceRequest.parseFrom(manager.bodies("UpdateService").getLast()).getSpec())
                .isEqualTo(JOB.toBuilder().clearSchedule().build());
    }

    @Test
    void anUpdateCanChangeOnlyTheTimeZoneOrTheConcurrency() throws IOException {
        stubUpdate(JOB, Effect.SPEC_CHANGED);

        CliRun run = mure("service", "update", "-d", "--schedule-timezone", "UTC", "--max-concurrent", "2", "redis");

        assertThat(run.err()).isEmpty();
        ServiceSpec sent = UpdateServiceRequest.parseFrom(manager.bodies("UpdateService").getFirst()).getSpec();
        assertThat(sent.getSchedule()).isEqualTo(NIGHTLY.toBuilder().setTimeZone("UTC").build());
        assertThat(sent.getReplicatedJob().getMaxConcurrent()).isEqualTo(2);
    }

    @Test
    void aTimeoutNeedsAJobAndZeroRemovesIt() throws IOException {
        ServiceSpec limited = JOB.toBuilder().setJobTimeout(Duration.newBuilder().setSeconds(60)).build();
        stubUpdate(limited, Effect.SPEC_CHANGED);

        mure("service", "update", "-d", "--job-timeout", "1h30m", "redis");
        mure("service", "update", "-d", "--job-timeout", "0", "redis");

        assertThat(UpdateServiceRequest.parseFrom(manager.bodies("UpdateService").getFirst()).getSpec().getJobTimeout()
                .getSeconds()).isEqualTo(5400);
        assertThat(UpdateServiceRequest.parseFrom(manager.bodies("UpdateService").getLast()).getSpec()).isEqualTo(JOB);
        assertThat(mure("service", "inspect", "--pretty", "redis").out()).contains("\n Job timeout:\t1m0s\n");
        assertThat(mure("service", "create", "--job-timeout", "1h", "report:1").err())
                .contains("job-timeout can only be used with replicated-job or global-job mode");
    }

    @Test
    void psSaysWhyTheNextRunIsInThePast() {
        ServiceView.Builder job = idleJob().toBuilder();
        Instant dayAfter = Instant.parse("2027-01-07T00:00:00Z");
        assertThat(new ScheduleReport(job.build()).print(Instant.parse("2027-01-06T02:17:30Z")))
                .contains("next run 2027-01-06 03:17 Europe/Berlin\nRUN");
        assertThat(new ScheduleReport(job.build()).print(dayAfter))
                .contains("Europe/Berlin\nThat time has passed on this machine. The cluster has no leader");

        job.getScheduleStatusBuilder().addRunsBuilder().setNumber(4).setState(ScheduledRun.State.RUNNING);

        assertThat(new ScheduleReport(job.build()).print(dayAfter))
                .contains("03:17 Europe/Berlin, but not before the run in progress has ended\nRUN");
    }

    @Test
    void aPlanStatesWhetherARunWouldStart() {
        stubUpdate(JOB, Effect.NEW_REVISION);
        manager.respond("PlanUpdate", PlanUpdateResponse.newBuilder().setEffect(Effect.NEW_REVISION).build());

        assertThat(mure("service", "update", "--plan", "--image", "redis:8", "redis"))
                .isEqualTo(new CliRun(ExitCode.OK, "The job would change; no run would start for it.\n", ""));
        assertThat(mure("service", "update", "--plan", "--force", "redis"))
                .isEqualTo(new CliRun(ExitCode.OK, "The job would run now.\n", ""));
    }

    @Test
    void aTimeZoneNeedsASchedule() {
        CliRun run = mure("service", "create", "--schedule-timezone", "UTC", "report:1");

        assertThat(run.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(run.err()).contains("add --schedule");
    }

    @Test
    void psShowsTheNextTimeAndTheLastRunsInTheZoneOfTheSchedule() {
        manager.respond("ListTasks", ListTasksResponse.getDefaultInstance())
                .respond("GetService", GetServiceResponse.newBuilder().setService(idleJob()).build());

        assertThat(
                mure("service", "ps", "redis").out().lines().skip(2).map(line -> line.strip().replaceAll("  +", "|")))
                .containsExactly(
                        "redis runs on schedule 17 3 * * * (Europe/Berlin): next run 2027-01-06 03:17 Europe/Berlin",
                        "RUN|STARTED|DURATION|RESULT|TRIGGER|ERROR",
                        "3|2027-01-05 09:00|7s|Succeeded|late, for all times from 2027-01-03 03:17 to 2027-01-05 03:17",
                        "2|2027-01-02 03:17|1m30s|Failed|schedule|\"task: non-zero exit (1) on n1\"",
                        "1|2027-01-01 12:00|5s|Succeeded|manual");
        assertThat(mure("service", "ps", "-q", "redis").out()).isEmpty();
    }

    @Test
    void lsShowsTheNextTimeInsteadOfMissingCompletions() {
        manager.respond("ListServices", ListServicesResponse.newBuilder().addServices(idleJob()).build());

        assertThat(mure("service", "ls", "--format", "{{.Replicas}}").out())
                .isEqualTo("0/0 (next run 2027-01-06 03:17 Europe/Berlin)\n");
    }

    @Test
    void inspectShowsTheSchedule() {
        manager.respond("GetService", GetServiceResponse.newBuilder().setService(idleJob()).build());

        assertThat(mure("service", "inspect", "--pretty", "redis").out())
                .contains(" Schedule:\t17 3 * * * (Europe/Berlin), next run 2027-01-06 03:17");
        assertThat(mure("service", "inspect", "-f", "{{.Spec.Schedule.Cron}}", "redis").out())
                .isEqualTo("17 3 * * *\n");
    }
}
