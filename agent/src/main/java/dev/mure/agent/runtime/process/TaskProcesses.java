package dev.mure.agent.runtime.process;

import dev.mure.agent.runtime.AttachedRun;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts, awaits and stops the processes of tasks, including those that an earlier agent has started. */
final class TaskProcesses implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(TaskProcesses.class);

    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);
    /** Only the rare death of an adopted task's shim has to be polled. */
    private static final Duration ADOPTED_POLL_INTERVAL = Duration.ofSeconds(5);
    private static final Duration COMMAND_POLL_INTERVAL = Duration.ofMillis(5);
    private static final int MAX_COMMAND_POLLS = 400;

    private final Shim shim;
    private final ExitFileWatcher adoptedExits = new ExitFileWatcher(ADOPTED_POLL_INTERVAL);
    /** The shims that this agent started, by task id. */
    private final ConcurrentHashMap<String, Process> children = new ConcurrentHashMap<>();

    TaskProcesses(Shim shim) {
        this.shim = shim;
    }

    /** Launches the task's shim, and returns once that has started the command. */
    void launch(String taskId, TaskDirectory directory, ProcessPlan plan, Path executable, Optional<AttachedRun> run)
            throws IOException, ContainerRuntimeException, InterruptedException {
        Process process = run.isPresent()
                ? shim.launchAttached(directory, plan, executable, run.get().command())
                : shim.launch(directory, plan, executable);
        children.put(taskId, process);
        var _ = process.onExit().thenRun(() -> children.remove(taskId, process));
        if (run.isPresent()) {
            Shim.skipStartedLine(process, taskId);
            run.get().connect(ProcessExec.ofShim(process, run.get().command().hasTerminal()), () -> false);
        } else {
            Shim.awaitStarted(process, taskId);
        }
    }

    /** Blocks until the task has exited, and returns its final state. */
    ContainerState await(String taskId, TaskDirectory directory) throws IOException, InterruptedException {
        while (isRunning(directory)) {
            awaitEnd(taskId, directory, Duration.ofDays(1));
        }
        ContainerState finalState = directory.state();
        if (finalState instanceof ContainerState.Lost) {
            killLeftovers(taskId, directory);
        } else {
            // The shim kills only the command's process group. A successor need not wait for the search for others.
            Thread.ofVirtual().name("task-" + taskId + "-leftovers").start(() -> {
                try {
                    killLeftovers(taskId, directory);
                } catch (IOException | UncheckedIOException | InterruptedException e) {
                    log.debug("Task {}: leftover processes may run until its removal", taskId, e);
                }
            });
        }
        return finalState;
    }

    static void sendStopSignal(TaskDirectory directory)
            throws IOException, ContainerRuntimeException, InterruptedException {
        signal(directory, directory.requirePlan().stopSignal());
    }

    /** Sends the task's stop signal, and kills what is left after the grace period. */
    void stop(String taskId, TaskDirectory directory, Duration grace)
            throws IOException, ContainerRuntimeException, InterruptedException {
        if (isRunning(directory) && !grace.isZero()) {
            sendStopSignal(directory);
            awaitEnd(taskId, directory, grace);
        }
        if (isRunning(directory)) {
            signal(directory, "KILL");
            awaitEnd(taskId, directory, KILL_TIMEOUT);
        }
        if (isRunning(directory)) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE,
                    "task " + taskId + " did not exit after SIGKILL");
        }
        killLeftovers(taskId, directory);
    }

    @Override
    public void close() {
        adoptedExits.close();
    }

    /** Blocks until the task's process has exited or the timeout has expired. */
    private void awaitEnd(String taskId, TaskDirectory directory, Duration timeout)
            throws IOException, InterruptedException {
        Process child = children.get(taskId);
        if (child != null) {
            try {
                child.onExit().get(timeout.toNanos(), TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                log.debug("Task {} still runs after {}", taskId, timeout);
            } catch (ExecutionException e) {
                throw new IllegalStateException(e);
            }
            return;
        }
        adoptedExits.await(directory.path(), () -> isRunning(directory), timeout);
    }

    private static boolean isRunning(TaskDirectory directory) {
        return directory.state() instanceof ContainerState.Running;
    }

    /** Signals the command's process group, which includes every descendant that has not left the group. */
    private static void signal(TaskDirectory directory, String signal) throws IOException, InterruptedException {
        // A shim that an agent launched just before exiting may not have started the command yet.
        for (int polls = 0; directory.command().isEmpty() && isRunning(directory)
                && polls < MAX_COMMAND_POLLS; polls++) {
            Thread.sleep(COMMAND_POLL_INTERVAL);
        }
        Optional<ProcessIdentity> command = directory.command().filter(ProcessIdentity::isAlive);
        if (command.isPresent()) {
            Signals.sendToGroup(signal, command.get().pid());
        }
    }

    /** Kills the processes that remain in the session of a task that has exited. */
    private static void killLeftovers(String taskId, TaskDirectory directory) throws IOException, InterruptedException {
        Optional<ProcessIdentity> command = directory.command().filter(ProcessIdentity::isFromCurrentBoot);
        if (command.isPresent() && !isRunning(directory)) {
            for (long pid : ProcFiles.sessionMembers(command.get().pid(), taskId)) {
                Signals.sendToProcess("KILL", pid);
            }
        }
    }
}
