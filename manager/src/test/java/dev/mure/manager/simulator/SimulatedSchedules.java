package dev.mure.manager.simulator;

import com.google.protobuf.Timestamp;
import com.google.protobuf.util.Timestamps;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mutation;
import dev.mure.v1.Schedule;
import dev.mure.v1.ScheduleStatus;
import dev.mure.v1.ScheduledRun;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.SetScheduleStatus;
import dev.mure.v1.Task;
import dev.mure.v1.Transaction;
import dev.mure.v1.UpdateServiceRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;

/**
 * Gives every other job a schedule, and simulates wall clocks that are stepped in both directions and differ between
 * leaders. Checks that a due time starts at most one run and never early, that a run gets its first task only when the
 * previous run has stopped, and that no due time is left waiting.
 */
final class SimulatedSchedules {

    private static final long START_MILLIS = 1_700_000_000_000L;
    private static final List<String> EXPRESSIONS = List.of("* * * * *", "* * * * *", "*/2 * * * *", "30 2 * * *");
    /** The clock jumps between a few offsets, so that it often passes the same due time twice. */
    private static final List<Duration> OFFSETS = List.of(Duration.ofHours(-5), Duration.ZERO, Duration.ofSeconds(70),
            Duration.ofMinutes(3), Duration.ofHours(5), Duration.ofDays(400));
    private static final int STEPS_PER_JOB = 12;
    private static final int STEP_PERIOD_MILLIS = 15_000;

    private record DueTime(String serviceId, long seconds) {}

    private final Simulation simulation;
    private final Random random;
    private final Map<DueTime, ScheduledRun> startedRuns = new HashMap<>();
    private final Set<String> runsWithTasks = new HashSet<>();
    private long offsetMillis;
    private OptionalLong frozenMillis = OptionalLong.empty();

    /** Uses its own random source, so that other histories do not depend on it. */
    SimulatedSchedules(Simulation simulation, long seed) {
        this.simulation = simulation;
        this.random = new Random(seed * 31 + 17);
    }

    /** Returns the wall time of the leader of a term. Leaders disagree by up to two minutes. */
    Timestamp wallTime(long term) {
        long skewMillis = term % 4 * 40_000;
        return Timestamps.fromMillis(
                frozenMillis.orElse(START_MILLIS + simulation.timeline().now() + offsetMillis - skewMillis));
    }

    /** Stops the wall clock at a full minute, so that no more runs become due and the history can converge. */
    void freezeClock() {
        frozenMillis = OptionalLong.of(Timestamps.toMillis(wallTime(0)) / 60_000 * 60_000);
        simulation.withLeader(SimulatedLeader::checkWallClock);
    }

    private void stepClock() {
        setOffset(OFFSETS.get(random.nextInt(OFFSETS.size())).toMillis());
    }

    /** Sets the clock back and corrects it again, so that it passes the latest due times a second time. */
    private void repeatRecentTimes() {
        long stepMillis = OFFSETS.get(random.nextInt(OFFSETS.size())).abs().toMillis();
        simulation.timeline().after(1, () -> setOffset(offsetMillis - stepMillis));
        simulation.timeline().after(2 + random.nextInt(200), () -> setOffset(offsetMillis + stepMillis));
    }

    private void setOffset(long millis) {
        offsetMillis = millis;
        simulation.withLeader(SimulatedLeader::checkWallClock);
    }

    void randomize(Service.Builder service) {
        if (service.hasJob() && random.nextBoolean()) {
            service.setSchedule(randomSchedule()).setScheduleStatus(ScheduleStatus.getDefaultInstance());
            for (int i = 0; i < STEPS_PER_JOB; i++) {
                simulation.timeline().after(random.nextInt(STEP_PERIOD_MILLIS), this::stepClock);
            }
        }
    }

    private Schedule randomSchedule() {
        return Schedule.newBuilder().setCron(EXPRESSIONS.get(random.nextInt(EXPRESSIONS.size())))
                .setTimeZone(random.nextBoolean() ? "" : "Europe/Berlin").build();
    }

    /** Changes a scheduled job with the real decision, which maintains its status. */
    List<Mutation> randomUpdate(ClusterState state, Service job, long nowMillis) {
        ServiceSpec.Builder spec = new ServiceViews(state).spec(job).toBuilder();
        switch (random.nextInt(6)) {
            case 0 -> spec.getTaskBuilder().setForceUpdate(spec.getTask().getForceUpdate() + 1);
            case 1 -> spec.setSchedule(randomSchedule());
            case 2 -> spec.clearSchedule();
            case 3 -> scale(spec);
            default -> spec.getTaskBuilder().getContainerBuilder()
                    .setImage(SimulatedImage.COMPLETES.tagged(random.nextInt(1000)));
        }
        UpdateServiceRequest request = UpdateServiceRequest.newBuilder().setService(job.getId())
                .setSpecVersion(job.getSpecVersion()).setSpec(spec).build();
        try {
            return new UpdateService(request, ResolvedImage.NONE).decide(state, nowMillis).mutations();
        } catch (RejectedException rejection) {
            simulation.trace().log(() -> "rejected: " + rejection.getMessage());
            return List.of();
        }
    }

    private void scale(ServiceSpec.Builder spec) {
        if (spec.hasReplicatedJob()) {
            spec.getReplicatedJobBuilder().setTotalCompletions(random.nextInt(4));
        }
    }

    void onApplied(ClusterState before, ClusterState after, Transaction transaction) {
        // One transaction can create a run's first task, end that run as stalled, and start the next.
        Set<String> createdLater = new HashSet<>();
        transaction.getMutationsList().forEach(mutation -> createdLater.add(mutation.getCreateTask().getId()));
        for (Mutation mutation : transaction.getMutationsList()) {
            createdLater.remove(mutation.getCreateTask().getId());
            if (mutation.hasSetScheduleStatus()) {
                SetScheduleStatus set = mutation.getSetScheduleStatus();
                checkRuns(set.getServiceId(), set.getStatus());
                if (endsRun(before, set)) {
                    repeatRecentTimes();
                }
            } else if (mutation.getCreateTask().getScheduledRun() > 0) {
                checkFirstTask(after, mutation.getCreateTask(), createdLater);
            }
        }
        // A job that starts an ordinary run has no schedule to remember.
        startedRuns.keySet().removeIf(due -> after.service(due.serviceId).filter(Service::hasScheduleStatus).isEmpty());
    }

    private static boolean endsRun(ClusterState before, SetScheduleStatus set) {
        return !ObservedRelease.isRunning(set.getStatus()) && before.service(set.getServiceId())
                .filter(job -> ObservedRelease.isRunning(job.getScheduleStatus())).isPresent();
    }

    private void checkRuns(String serviceId, ScheduleStatus status) {
        Invariant.RUNS_DO_NOT_OVERLAP.check(status.getRunsList().stream().filter(run -> !run.hasEndedAt()).count() <= 1,
                "two runs are in progress", status);
        for (ScheduledRun run : status.getRunsList().stream().filter(ScheduledRun::hasDue).toList()) {
            Invariant.ONE_RUN_PER_DUE_TIME.check(run.getStartedAt().getSeconds() >= run.getDue().getSeconds(),
                    "a run starts early", run);
            DueTime due = new DueTime(serviceId, run.getDue().getSeconds());
            ScheduledRun first = startedRuns.computeIfAbsent(due, _ -> run);
            Invariant.ONE_RUN_PER_DUE_TIME.check(first.getNumber() == run.getNumber(), "a due time starts a second run",
                    run);
        }
    }

    private void checkFirstTask(ClusterState state, Task task, Set<String> createdLater) {
        long ordinaryRun = ObservedRelease.run(state, task.getServiceId(), task.getRevision());
        if (runsWithTasks.add(task.getServiceId() + "/" + ordinaryRun + "/" + task.getScheduledRun())) {
            List<Task> earlier = state.tasksOfService(task.getServiceId()).stream()
                    .filter(other -> !createdLater.contains(other.getId())
                            && other.getScheduledRun() != task.getScheduledRun() && TaskStates.occupiesNode(other)
                            && state.node(other.getNodeId()).isPresent())
                    .toList();
            Invariant.RUNS_DO_NOT_OVERLAP.check(earlier.isEmpty(), "an earlier run still has tasks", task, earlier);
        }
    }

    /** Adds the problems that remain at quiescence in a job that waits for its next run. */
    void inspectIdle(ClusterState state, Service job, List<String> problems) {
        if (state.tasksOfService(job.getId()).stream().anyMatch(TaskStates::isDesired)) {
            problems.add("idle job " + job.getId() + " has desired tasks");
        }
        ScheduleStatus status = job.getScheduleStatus();
        boolean expectsRuns = job.hasSchedule() && (job.hasGlobal() || job.getReplicated().getReplicas() > 0);
        if (expectsRuns && Timestamps.compare(status.getNextDue(), wallTime(0)) <= 0) {
            problems.add("idle job " + job.getId() + " is overdue");
        }
    }
}
