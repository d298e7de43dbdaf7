package dev.mure.agent.runtime.process;

import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks one running task while somebody waits for the outcome. One thread at a time waits; any may ask. */
final class HealthMonitor {

    private static final Logger log = LoggerFactory.getLogger(HealthMonitor.class);

    private static final int OUTPUT_LINES = 20;

    private final TaskDirectory directory;
    private final ProcessPlan plan;
    private final List<String> detached;

    private volatile HealthCheckState progress;
    // Only the waiting thread.
    private long dueNanos;

    /**
     * Checks nothing yet.
     *
     * @param detached
     *            the beginning of a command line that runs the rest in a session of its own
     */
    HealthMonitor(TaskDirectory directory, ProcessPlan plan, List<String> detached) throws IOException {
        this.directory = directory;
        this.plan = plan;
        this.detached = detached;
        this.progress = new HealthCheckState(directory.health(plan.health()), 0);
        // Also by a restarted agent: what is overdue is done at once.
        long age = directory.ageNanos();
        this.dueNanos = System.nanoTime() + Math.max(0, progress.pause(age, plan.health()) - age);
    }

    ContainerHealth health() {
        return progress.health();
    }

    /** Checks until the outcome is another one; empty when the task does not run. */
    Optional<ContainerHealth> await(ContainerHealth seen) throws IOException, InterruptedException {
        while (directory.state() instanceof ContainerState.Running) {
            ContainerHealth now = progress.health();
            if (!now.equals(seen)) {
                return Optional.of(now);
            }
            TimeUnit.NANOSECONDS.sleep(dueNanos - System.nanoTime());
            check();
        }
        return Optional.empty();
    }

    private void check() throws IOException, InterruptedException {
        long age = directory.ageNanos();
        HealthCheckResult result = run();
        // A check that failed because the task has just ended says nothing.
        if (!(directory.state() instanceof ContainerState.Running)) {
            return;
        }
        progress = progress.after(result, age, plan.health());
        directory.note(progress.health());
        dueNanos = System.nanoTime() + progress.pause(directory.ageNanos(), plan.health());
        log.debug("Task {}: check {} -> {}", plan.taskId(), result, progress);
    }

    /** In the task's environment and directory, as everything else that the task does. */
    private HealthCheckResult run() throws IOException, InterruptedException {
        OutputLog output = directory.checkOutput();
        List<String> command = new ArrayList<>(detached);
        try {
            command.add(plan.program(plan.health().test()).toString());
        } catch (ContainerRuntimeException e) {
            return new HealthCheckResult(false, e.reason());
        }
        command.addAll(plan.health().test().subList(1, plan.health().test().size()));
        ProcessBuilder builder = new ProcessBuilder(command).directory(plan.folder().toFile())
                .redirectInput(ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()))
                .redirectErrorStream(true)
                .redirectOutput(output.file().toFile());
        builder.environment().clear();
        builder.environment().putAll(plan.environment());
        Process process = builder.start();
        try {
            if (process.waitFor(plan.health().timeout(), TimeUnit.NANOSECONDS)) {
                return new HealthCheckResult(process.exitValue() == 0, String.join("\n", output.tail(OUTPUT_LINES)));
            }
            return new HealthCheckResult(false, "Health check exceeded timeout ("
                    + Duration.ofNanos(plan.health().timeout()).toMillis() + " ms)");
        } finally {
            if (process.isAlive()) {
                killGroup(process.pid());
            }
        }
    }

    /** Whatever happens to this thread meanwhile. */
    private static void killGroup(long group) throws IOException {
        boolean interrupted = Thread.interrupted();
        try {
            Signals.toGroup("KILL", group);
        } catch (InterruptedException e) {
            interrupted = true;
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
