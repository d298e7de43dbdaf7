package dev.mure.agent.task;

import dev.mure.agent.logs.HookLogs;
import dev.mure.agent.runtime.CommandProcesses;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.FailedCheck;
import dev.mure.agent.runtime.OutputSanitizer;
import dev.mure.agent.task.HookRecord.Phase;
import dev.mure.node.Deadline;
import dev.mure.node.HookOutcomes;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.FailedHook;
import dev.mure.v1.LifecycleHook;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a task's {@code pre_stop} hooks in order, for at most the current grace period in all. As in Compose, a hook that
 * fails is the last. Each is recorded just before it starts, so a retry or a restarted agent waits for it, and goes on
 * with the next. Runs on the task's thread.
 */
final class PreStopHooks {

    private static final Logger log = LoggerFactory.getLogger(PreStopHooks.class);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    /** The time by which the end of a hook may precede the exit of the container that has caused it. */
    private static final Duration EXIT_DELAY = Duration.ofSeconds(2);
    /** The time by which a hook's last output may follow its death. Short, because the task's stop waits for it. */
    private static final Duration OUTPUT_DELAY = Duration.ofMillis(500);
    private static final int SIGKILL_EXIT_CODE = 128 + 9;

    private final TaskController task;
    private final ContainerRuntime runtime;
    private final StopRecords records;
    private final Optional<HookLogs> hookLogs;
    private final Supplier<Duration> gracePeriod;
    private final BackgroundCalls calls;

    PreStopHooks(TaskController task, ContainerRuntime runtime, StopRecords records, Optional<HookLogs> hookLogs,
            Supplier<Duration> gracePeriod) {
        this.task = task;
        this.runtime = runtime;
        this.records = records;
        this.hookLogs = hookLogs;
        this.gracePeriod = gracePeriod;
        calls = new BackgroundCalls(task);
    }

    /**
     * Returns when the stop signal is due, or the container has exited.
     *
     * @throws ContainerRuntimeException if the engine is unreachable, so that a later attempt must go on
     */
    void run(ContainerRef container, HookRecord recorded) throws ContainerRuntimeException, InterruptedException {
        List<LifecycleHook> hooks = task.assignment().getSpec().getPreStopList();
        HookRecord progress = recorded;
        if (!progress.isOver(hooks.size())) {
            task.reportHooks(Optional.empty());
        }
        while (task.isRunning() && !progress.isOver(hooks.size())) {
            progress = progress.phase() == Phase.BEGUN
                    ? awaitUnobserved(progress)
                    : runNext(container, hooks.get(progress.number()), progress);
            records.put(task.taskId(), progress);
        }
    }

    private HookRecord runNext(ContainerRef container, LifecycleHook hook, HookRecord previous)
            throws ContainerRuntimeException, InterruptedException {
        int number = previous.number() + 1;
        long attemptNanos = System.nanoTime();
        try {
            Optional<HookCommand> command = calls.callWhile(() -> mayContinue(previous), () -> HookCommand
                    .prepare(runtime.access(), container, hook, CommandProcesses.ofHook(task.taskId(), number)));
            return command.isPresent()
                    ? runPrepared(container, command.get(), previous.withNextBegun())
                    : fail(previous, number, timedOut(""));
        } catch (ContainerRuntimeException e) {
            if (e.kind() == ContainerRuntimeException.Kind.UNREACHABLE) {
                throw e;
            }
            // A backup or a move pauses the container for a limited time, in which no command starts.
            if (runtime.volumeHost().filter(host -> host.wasPausedSince(container, attemptNanos)).isPresent()) {
                boolean _ = task.awaitEvent(POLL_INTERVAL);
                return previous.endedAfter(previous.used().plusNanos(System.nanoTime() - attemptNanos));
            }
            awaitExit(previous);
            return fail(previous, number, FailedCheck.incomplete(e.reason()));
        }
    }

    private HookRecord runPrepared(ContainerRef container, HookCommand command, HookRecord begun)
            throws ContainerRuntimeException, InterruptedException {
        records.put(task.taskId(), begun);
        Optional<HookLogs.Writer> output = hookLogs.map(logs -> logs.newWriter(container));
        // If this thread is interrupted, the agent is stopping, and the hook must go on.
        Future<Integer> run = calls.start(() -> command.run(output));
        if (!await(run::isDone, begun)) {
            String lastLine = command.lastLine(); // A shell may print that its child was killed.
            kill(begun);
            awaitLastOutput(run);
            boolean _ = run.cancel(true);
            return fail(begun, begun.number(), timedOut(lastLine));
        }
        int exitCode = BackgroundCalls.resultOf(run);
        if (exitCode == 0) {
            return begun.endedAfter(begun.used());
        }
        if (exitCode == SIGKILL_EXIT_CODE) {
            awaitExit(begun);
        }
        return fail(begun, begun.number(), FailedCheck.exited(exitCode, command.lastLine()));
    }

    private void awaitLastOutput(Future<Integer> run) throws InterruptedException {
        Deadline deadline = Deadline.after(OUTPUT_DELAY);
        while (!run.isDone() && !deadline.isExpired()) {
            boolean _ = task.awaitEvent(deadline.remaining());
        }
    }

    /** Waits for a hook whose output and exit code were lost with an agent, or with the connection to the engine. */
    private HookRecord awaitUnobserved(HookRecord begun) throws InterruptedException {
        CommandProcesses processes = CommandProcesses.ofHook(task.taskId(), begun.number());
        boolean stillRan = processes.count() > 0;
        if (stillRan && !await(() -> processes.count() == 0, begun)) {
            kill(begun);
            return fail(begun, begun.number(), timedOut(""));
        }
        report(begun.number(), new FailedCheck(HookOutcomes.UNKNOWN, "the agent was restarted, or lost the engine"));
        // If it has ended at an unknown time, the agent's absence must not cost the next hooks their turn.
        return begun.endedAfter(stillRan ? begun.used() : begun.usedBefore());
    }

    /** Returns false if the container exits or the hooks' time runs out first. */
    private boolean await(BooleanSupplier condition, HookRecord progress) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            if (!mayContinue(progress)) {
                return false;
            }
            boolean _ = task.awaitEvent(POLL_INTERVAL);
        }
        return true;
    }

    private boolean mayContinue(HookRecord progress) {
        return task.isRunning() && progress.used().compareTo(gracePeriod.get()) < 0;
    }

    /** A hook may stop the program itself, and is then killed with the container. */
    private void awaitExit(HookRecord progress) throws InterruptedException {
        boolean _ = await(Deadline.after(EXIT_DELAY)::isExpired, progress);
    }

    private void kill(HookRecord begun) throws InterruptedException {
        if (task.isRunning()) {
            CommandProcesses.ofHook(task.taskId(), begun.number()).kill();
        }
    }

    private FailedCheck timedOut(String output) {
        return new FailedCheck("timed out after " + GoDuration.format(gracePeriod.get()), output);
    }

    private HookRecord fail(HookRecord progress, int number, FailedCheck failure) {
        report(number, failure);
        return progress.asFailed();
    }

    /** A hook that ends with its container has not failed. */
    private void report(int number, FailedCheck failure) {
        if (task.isRunning()) {
            log.warn("Task {}: pre_stop hook {}: {}", task.taskId(), number, failure.outcome());
            task.reportHooks(Optional.of(FailedHook.newBuilder().setNumber(number).setOutcome(failure.outcome())
                    .setOutput(OutputSanitizer.oneLine(failure.output())).build()));
        }
    }
}
