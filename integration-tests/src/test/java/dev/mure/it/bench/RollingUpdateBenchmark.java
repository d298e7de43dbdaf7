package dev.mure.it.bench;

import com.google.gson.JsonObject;
import dev.mure.it.CommandLineOptions;
import dev.mure.it.Specs;
import dev.mure.it.docker.ContainerEvent;
import dev.mure.it.docker.DockerEngine;
import dev.mure.it.docker.EngineCall;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import dev.mure.v1.RollbackServiceResponse;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Share;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.WatchServiceRequest;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Measures an image update with delay 0, from the response until the last new task is RUNNING, and the rollback of the
 * completed update. The baseline replaces the same containers manually, one at a time. The three alternate, so that
 * changes in the host's speed affect them equally.
 *
 * <p>Also reports the time between consecutive new tasks reaching RUNNING, and the control latency: the time, in the
 * engine's own records, from the start of a new container until the call that stops the next old one arrives. The
 * cluster needs that time to observe, commit, decide and dispatch.
 *
 * <p>{@link RealisticUpdate} is the case with a pull and a health check.
 */
final class RollingUpdateBenchmark implements Benchmark {

    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final String OLD_IMAGE = "redis:3.0.6";
    private static final String NEW_IMAGE = "redis:3.0.7";
    private static final String SERVICE = "measured";

    @Override
    public List<String> options() {
        return List.of("--tasks", "--parallelism", "--runtime", "--rounds", "--warm-up", "--agents", "--saved-logs");
    }

    @Override
    public List<String> flags() {
        return List.of("--realistic", "--no-swarm");
    }

    @Override
    public JsonObject run(CommandLineOptions options) throws Exception {
        if (options.has("--realistic")) {
            return RealisticUpdate.run(options.number("--rounds", 3), !options.has("--no-swarm"));
        }
        int tasks = options.number("--tasks", 10);
        int parallelism = options.number("--parallelism", 1);
        Rounds rounds = new Rounds(options.number("--warm-up", 5), options.number("--rounds", 5));
        int agents = options.number("--agents", 3);
        String runtime = options.choice("--runtime", "docker", "process");
        boolean savesLogs = options.choice("--saved-logs", "on", "off").equals("on");
        JsonObject json = new JsonObject();
        json.addProperty("measured",
                "update of " + tasks + " tasks, parallelism " + parallelism + ", runtime " + runtime
                        + ", " + agents + " agents: response -> last new task RUNNING");
        if (runtime.equals("docker")) {
            DockerEngine.unavailableReason().ifPresent(reason -> {
                throw new IllegalArgumentException("--runtime docker: " + reason);
            });
            try (DockerEngine engine = DockerEngine.start();
                    ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(3, agents),
                            new AgentRuntime.Docker(engine.socket()))) {
                json.addProperty("engine", engine.api().version());
                if (!savesLogs) {
                    cluster.cli().run("swarm", "update", "--log-retention", "0").succeeded();
                }
                measure(cluster, tasks, parallelism, rounds, Optional.of(engine), json);
            }
        } else {
            try (ClusterHarness cluster =
                    ClusterHarness.start(ClusterShape.of(3, agents), new AgentRuntime.Processes())) {
                measure(cluster, tasks, parallelism, rounds, Optional.empty(), json);
            }
        }
        return json;
    }

    private static void measure(ClusterHarness cluster, int tasks, int parallelism, Rounds rounds,
            Optional<DockerEngine> engine, JsonObject json) throws IOException {
        Measurements updates = new Measurements();
        Measurements rollbacks = new Measurements();
        Measurements slotTimes = new Measurements();
        Measurements controlLatency = new Measurements();
        Measurements manualGaps = new Measurements();
        Measurements manualUpdates = new Measurements();
        Measurements ratios = new Measurements();
        ServiceSpec.Builder spec = Specs.withMonitor(Specs.service(SERVICE, OLD_IMAGE, tasks), 1).toBuilder();
        spec.getUpdateBuilder().setParallelism(Share.newBuilder().setCount(parallelism));
        spec.setRollback(spec.getUpdate());
        cluster.control().create(spec.build());
        ManagerNode manager = cluster.awaitLeader();
        watchRunning(manager, 0, 1, tasks);
        for (int round = 1 - rounds.warmUp(); round <= rounds.measured(); round++) {
            Instant beforeUpdate = Instant.now();
            List<Duration> update = update(manager, tasks);
            List<Duration> latencies = new ArrayList<>(controlLatencies(engine, beforeUpdate));
            Instant beforeRollback = Instant.now();
            List<Duration> rollback = rollback(manager, tasks);
            latencies.addAll(controlLatencies(engine, beforeRollback));
            Instant beforeManual = Instant.now();
            Optional<Duration> manual =
                    engine.map(docker -> new ManualUpdateBaseline(docker.api()).replace(OLD_IMAGE, NEW_IMAGE, tasks));
            List<Duration> gaps = controlLatencies(engine, beforeManual).stream().limit(tasks).toList();
            BenchMain.progress((round > 0 ? "round " + round : "warm-up") + ": update " + update.getLast().toMillis()
                    + " ms, rollback " + rollback.getLast().toMillis() + " ms"
                    + manual.map(elapsed -> ", manual " + elapsed.toMillis() + " ms").orElse(""));
            if (round > 0) {
                updates.add(update.getLast());
                rollbacks.add(rollback.getLast());
                addGaps(update, slotTimes);
                addGaps(rollback, slotTimes);
                latencies.forEach(controlLatency::add);
                gaps.forEach(manualGaps::add);
                manual.ifPresent(elapsed -> {
                    manualUpdates.add(elapsed);
                    ratios.addRatio(update.getLast(), elapsed);
                });
            }
        }
        updates.describe(json);
        rollbacks.describe(json, "rollback_");
        slotTimes.describe(json, "slot_");
        controlLatency.describe(json, "control_");
        manualGaps.describe(json, "by_hand_gap_");
        manualUpdates.describe(json, "by_hand_");
        if (ratios.count() > 0) {
            json.addProperty("ratio", Measurements.rounded(ratios.median()));
            json.addProperty("ratio_max", Measurements.rounded(ratios.max()));
        }
    }

    private static void addGaps(List<Duration> runningAfter, Measurements slotTimes) {
        for (int i = 1; i < runningAfter.size(); i++) {
            slotTimes.add(runningAfter.get(i).minus(runningAfter.get(i - 1)));
        }
    }

    /**
     * Returns the time from each start of a new container until the call that stops the next old one arrives, assuming
     * parallelism 1. These intervals contain none of the engine's own work.
     */
    private static List<Duration> controlLatencies(Optional<DockerEngine> engine, Instant since) {
        if (engine.isEmpty()) {
            return List.of();
        }
        NavigableSet<Long> starts = engine.get().api().events(since).stream()
                .filter(event -> event.action().equals("start"))
                .map(ContainerEvent::timeNanos)
                .collect(Collectors.toCollection(TreeSet::new));
        return engine.get().calls().stream().filter(EngineCall::isStop).map(EngineCall::timeNanos)
                .flatMap(stop -> Optional.ofNullable(starts.lower(stop)).stream()
                        .map(start -> Duration.ofNanos(stop - start)))
                .toList();
    }

    /**
     * Updates the service and waits for the rollout to complete. Returns, for each new task, the time from the response
     * until the task was seen running.
     */
    private static List<Duration> update(ManagerNode manager, int tasks) throws IOException {
        UpdateServiceResponse response =
                manager.control().update(SERVICE, current -> Specs.withImage(current, NEW_IMAGE));
        List<Duration> runningAfter = watchRunning(manager, response.getIndex(), response.getRevision(), tasks);
        awaitState(manager, RolloutState.ROLLOUT_STATE_COMPLETED);
        return runningAfter;
    }

    /** Like {@link #update}, for the rollback. */
    private static List<Duration> rollback(ManagerNode manager, int tasks) throws IOException {
        RollbackServiceResponse response = manager.control().rollback(SERVICE);
        List<Duration> runningAfter = watchRunning(manager, response.getIndex(), response.getRevision(), tasks);
        awaitState(manager, RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        return runningAfter;
    }

    private static List<Duration> watchRunning(ManagerNode manager, long index, long revision, int tasks)
            throws IOException {
        long startNanos = System.nanoTime();
        List<Duration> runningAfter = new ArrayList<>();
        manager.api().watch(WatchServiceRequest.newBuilder().setService(SERVICE).setMinIndex(index).build(),
                progress -> {
                    Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
                    while (runningAfter.size() < countRunning(progress, revision)) {
                        runningAfter.add(elapsed);
                    }
                    return runningAfter.size() == tasks;
                }, TIMEOUT);
        return runningAfter;
    }

    private static void awaitState(ManagerNode manager, RolloutState state) throws IOException {
        manager.api().watch(WatchServiceRequest.newBuilder().setService(SERVICE).build(),
                progress -> progress.getRollout().getRollout().getState() == state, TIMEOUT);
    }

    private static long countRunning(ServiceProgress progress, long revision) {
        return progress.getTasksList().stream().map(TaskView::getTask).filter(task -> isRunning(task, revision))
                .count();
    }

    private static boolean isRunning(Task task, long revision) {
        return task.getRevision() == revision && task.getStatus().getState() == TaskState.TASK_STATE_RUNNING;
    }

    /** The number of rounds. Warm-up rounds are not measured; they let the JVMs compile the hot code. */
    private record Rounds(int warmUp, int measured) {}
}
