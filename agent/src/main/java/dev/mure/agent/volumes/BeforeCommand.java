package dev.mure.agent.volumes;

import dev.mure.agent.runtime.CommandProcesses;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.RunningCommand;
import dev.mure.agent.runtime.VolumeHost.VolumeUser;
import dev.mure.node.Deadline;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskOutput;
import dev.mure.v1.VolumeOrder;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** Runs the command that precedes a backup in a task, with the task's user, environment and secrets. */
record BeforeCommand(ContainerRuntime runtime, VolumeDirectories volumes, Duration timeout) {

    private static final int MAX_ERROR_CHARS = 1 << 10;
    private static final Set<Integer> NOT_EXECUTABLE = Set.of(126, 127);

    private record Outcome(int exitCode, String lastError) {}

    /** Runs the command in the first of the tasks that has the program, because a sidecar may mount the volume too. */
    void run(VolumeOrder order, List<VolumeUser> tasks, ToolProcess.Check check)
            throws IOException, ContainerRuntimeException, InterruptedException {
        String error = "";
        for (VolumeUser task : tasks) {
            Outcome outcome = execute(task, order.getServe().getBeforeList(), check);
            if (outcome.exitCode() == 0) {
                return;
            }
            error = "the command before the backup exited with code " + outcome.exitCode() + " in " + task.name()
                    + (outcome.lastError().isEmpty() ? "" : ": " + outcome.lastError());
            if (!NOT_EXECUTABLE.contains(outcome.exitCode())) {
                break;
            }
        }
        throw VolumeException.permanent(error);
    }

    private Outcome execute(VolumeUser task, List<String> command, ToolProcess.Check check)
            throws IOException, ContainerRuntimeException, InterruptedException {
        CommandProcesses processes = CommandProcesses.of(volumes.nodeId(), "before-" + UUID.randomUUID());
        Deadline deadline = Deadline.after(timeout);
        boolean exited = false;
        try (RunningCommand running =
                start(task, TaskCommand.newBuilder().addAllCommand(command).addEnv(processes.variable()).build())) {
            Outcome outcome = ToolProcess.await(ToolProcess.background(() -> read(running)), () -> {
                check.run();
                if (deadline.isExpired()) {
                    throw VolumeException.permanent("the command before the backup did not finish within "
                            + GoDuration.format(timeout) + " in " + task.name());
                }
            });
            exited = true;
            return outcome;
        } finally {
            if (!exited) {
                processes.terminate();
            }
        }
    }

    private RunningCommand start(VolumeUser task, TaskCommand command)
            throws ContainerRuntimeException, InterruptedException {
        volumes.pauseLock().lockInterruptibly();
        try {
            return runtime.access().exec(task.container(), command);
        } finally {
            volumes.pauseLock().unlock();
        }
    }

    /** Discards the standard output, which may be a dump. */
    private static Outcome read(RunningCommand running) throws IOException, InterruptedException {
        String errors = "";
        try {
            while (true) {
                TaskOutput output = running.read();
                if (output.hasExitCode()) {
                    String fallback =
                            NOT_EXECUTABLE.contains(output.getExitCode()) ? "not found or not executable" : "";
                    return new Outcome(output.getExitCode(),
                            errors.strip().lines().reduce(fallback, (_, last) -> last));
                }
                if (output.hasTrouble()) {
                    return new Outcome(127, output.getTrouble());
                }
                errors += output.getErrorData().toStringUtf8();
                errors = errors.substring(Math.max(0, errors.length() - MAX_ERROR_CHARS));
            }
        } catch (ContainerRuntimeException e) {
            throw VolumeException.of(e);
        }
    }
}
