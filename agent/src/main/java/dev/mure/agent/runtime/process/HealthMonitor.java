package dev.mure.agent.runtime.process;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.FailedCheck;
import dev.mure.agent.runtime.health.HealthCheckResult;
import dev.mure.agent.runtime.health.HealthCheckState;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the health checks of one task while a thread waits in {@link #await}. Only one thread may wait at a time; any
 * thread may read the health.
 */
final class HealthMonitor {

    private static final Logger log = LoggerFactory.getLogger(HealthMonitor.class);

    private static final int OUTPUT_LINES = 20;

    private final TaskDirectory directory;
    private final ProcessPlan plan;
    private final ProcessLauncher launcher;

    private volatile HealthCheckState checkState;
    private volatile Optional<FailedCheck> lastFailure = Optional.empty();
    // Accessed only by the waiting thread.
    private long dueNanos;
    /** The scheduled time between the previous check, or the task's start, and the check that is due. */
    private long delayNanos;

    /** Creates the monitor without running a check. */
    HealthMonitor(TaskDirectory directory, ProcessPlan plan, ProcessLauncher launcher) throws IOException {
        this.directory = directory;
        this.plan = plan;
        this.launcher = launcher;
        this.checkState = new HealthCheckState(directory.health(plan.health()), 0);
        // The first check is scheduled from the task's start, so a restarted agent runs an overdue check immediately.
        long ageNanos = directory.ageNanos();
        this.delayNanos = checkState.delayNanos(ageNanos, plan.health());
        this.dueNanos = System.nanoTime() + Math.max(0, delayNanos - ageNanos);
    }

    ContainerHealth health() {
        return checkState.health();
    }

    Optional<FailedCheck> lastFailure() {
        return lastFailure;
    }

    /** Runs checks until the health differs from {@code seen}. Returns empty if the task is not running. */
    Optional<ContainerHealth> await(ContainerHealth seen) throws IOException, InterruptedException {
        while (directory.state() instanceof ContainerState.Running) {
            ContainerHealth current = checkState.health();
            if (!current.equals(seen)) {
                return Optional.of(current);
            }
            TimeUnit.NANOSECONDS.sleep(dueNanos - System.nanoTime());
            check();
        }
        return Optional.empty();
    }

    private void check() throws IOException, InterruptedException {
        long ageNanos = directory.ageNanos();
        HealthCheckResult result = runCheckCommand();
        // Ignore the result if the task has exited, because the exit may have made the check fail.
        if (!(directory.state() instanceof ContainerState.Running)) {
            return;
        }
        lastFailure = result.failure();
        if (result.succeeded() && checkState.health() instanceof ContainerHealth.Starting) {
            checkState = new HealthCheckState(new ContainerHealth.Healthy(Duration.ofNanos(delayNanos)), 0);
        } else {
            checkState = checkState.after(result, ageNanos, plan.health());
        }
        directory.recordHealth(checkState.health());
        delayNanos = checkState.delayNanos(directory.ageNanos(), plan.health());
        dueNanos = System.nanoTime() + delayNanos;
        log.debug("Task {}: check {} -> {}", plan.taskId(), result, checkState);
    }

    /** Runs the check in the task's environment and working directory, like every other process of the task. */
    private HealthCheckResult runCheckCommand() throws IOException, InterruptedException {
        OutputLog output = directory.checkOutput();
        List<String> command = new ArrayList<>();
        try {
            command.add(plan.resolveExecutable(plan.health().test()).toString());
        } catch (ContainerRuntimeException e) {
            return HealthCheckResult.failed(FailedCheck.incomplete(e.reason()), e.reason());
        }
        command.addAll(plan.health().test().subList(1, plan.health().test().size()));
        ProcessBuilder builder = launcher.builder(plan, command)
                .redirectInput(ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()))
                .redirectErrorStream(true)
                .redirectOutput(output.file().toFile());
        Process process = builder.start();
        try {
            if (process.waitFor(plan.health().timeout(), TimeUnit.NANOSECONDS)) {
                String printed = String.join("\n", output.tail(OUTPUT_LINES));
                return process.exitValue() == 0
                        ? HealthCheckResult.passed(printed)
                        : HealthCheckResult.failed(FailedCheck.exited(process.exitValue(), printed), printed);
            }
            return HealthCheckResult.failed(FailedCheck.TIMED_OUT, "Health check exceeded timeout ("
                    + Duration.ofNanos(plan.health().timeout()).toMillis() + " ms)");
        } finally {
            if (process.isAlive()) {
                killGroup(process.pid());
            }
        }
    }

    /** Kills the group even if this thread has been interrupted, and preserves the interrupt status. */
    private static void killGroup(long group) throws IOException {
        boolean interrupted = Thread.interrupted();
        try {
            Signals.sendToGroup("KILL", group);
        } catch (InterruptedException e) {
            interrupted = true;
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
