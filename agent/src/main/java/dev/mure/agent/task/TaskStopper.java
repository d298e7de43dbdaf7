package dev.mure.agent.task;

import dev.mure.agent.logs.HookLogs;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.NetworkAccess;
import dev.mure.agent.runtime.OpenConnections;
import dev.mure.agent.runtime.StopSignal;
import dev.mure.agent.runtime.StopSignal.Disposition;
import dev.mure.agent.task.StopRecord.Phase;
import dev.mure.features.ProtoTime;
import dev.mure.node.Deadline;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.Assignment;
import dev.mure.v1.TaskState;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops a task's container: drains it, runs its hooks, signals it once, and kills it when the assignment's current grace period has
 * passed since the signal. Every signal is recorded before it is sent, so a retry or a restarted agent continues the
 * same stop. Runs on the task's thread.
 */
final class TaskStopper {

    private static final Logger log = LoggerFactory.getLogger(TaskStopper.class);

    /** The maximum time from a container's exit to its event. After that the event is considered lost. */
    private static final Duration EXIT_EVENT_TIMEOUT = Duration.ofSeconds(5);
    /** Short, because a worker takes its first job soon after it has installed its handler. */
    private static final Duration HANDLER_POLL_INTERVAL = Duration.ofMillis(50);

    private final TaskController task;
    private final ContainerRuntime runtime;
    private final NetworkAccess networks;
    private final StopRecords records;
    private final Duration defaultGrace;
    private final BackgroundCalls calls;
    private final PreStopHooks hooks;
    /** The failure of this agent's last attempt to send the signal. */
    private Optional<ContainerRuntimeException.Kind> sendFailure = Optional.empty();

    TaskStopper(TaskController task, ContainerRuntime runtime, NetworkAccess networks, StopRecords records,
            Optional<HookLogs> hookLogs, Duration defaultGrace) {
        this.task = task;
        this.runtime = runtime;
        this.networks = networks;
        this.records = records;
        this.defaultGrace = defaultGrace;
        calls = new BackgroundCalls(task);
        hooks = new PreStopHooks(task, runtime, records, hookLogs, this::gracePeriod);
    }

    /** Returns once the container's exit is observed, or its state has to be queried. */
    void stop() throws ContainerRuntimeException, InterruptedException {
        ContainerRef container = task.container();
        long pid = task.pid();
        switch (records.progress(task.taskId()).filter(progress -> progress.pid() == pid).orElse(null)) {
            case null -> {
                drain(container);
                if (task.isStopPlanned()) {
                    hooks.run(container, HookRecord.none(pid));
                }
            }
            case HookRecord progress -> hooks.run(container, progress);
            case StopRecord _ -> {
                // Only signals remain.
            }
        }
        while (task.isRunning()) {
            // Also shows that the engine responds, before a signal is recorded.
            Optional<StopSignal> signal =
                    calls.callWhile(task::isRunning, () -> runtime.stopSignal(container)).flatMap(found -> found);
            if (signal.isPresent()) {
                advance(container, pid, signal.get());
            } else {
                awaitExitEvent();
            }
        }
    }

    /** Deletes the record of a task that is done. */
    void forget() throws InterruptedException {
        records.remove(task.taskId());
    }

    private Optional<StopRecord> recordOf(long pid) {
        return records.get(task.taskId()).filter(record -> record.pid() == pid);
    }

    private void advance(ContainerRef container, long pid, StopSignal signal)
            throws ContainerRuntimeException, InterruptedException {
        Optional<StopRecord> known = recordOf(pid);
        StopRecord record = known.orElseGet(() -> StopRecord.now(pid, Phase.SENDING));
        Duration grace = gracePeriod();
        if (isKillDue(record, grace)) {
            kill(container, record, grace);
            return;
        }
        if (record.phase() == Phase.SENDING) {
            if (known.isPresent() && wasSent(record, signal)) {
                // An engine that hung may have sent it only now.
                record = sendFailure.isPresent() ? StopRecord.now(pid, Phase.SENT) : record.asSent();
            } else {
                record = sendFirst(record, signal);
            }
            records.put(task.taskId(), record);
        } else if (isSecondSignalDue(record, signal)) {
            log.info("Task {}: repeating the stop signal, which arrived before its handler", task.taskId());
            record = record.asSent();
            records.put(task.taskId(), record);
            send(signal);
        }
        awaitNextStep(record, signal);
    }

    private boolean isKillDue(StopRecord record, Duration grace) {
        boolean expired = record.age().compareTo(grace) >= 0;
        return switch (record.phase()) {
            // An outage of the engine does not use up the grace period, but a signal that it rejects must not block.
            case SENDING -> grace.isZero() || (expired && wasRejected());
            case DROPPED, SENT -> expired;
            case KILLED -> true;
        };
    }

    private static boolean isSecondSignalDue(StopRecord record, StopSignal signal) {
        return record.phase() == Phase.DROPPED && signal.disposition() == Disposition.CAUGHT;
    }

    private boolean wasRejected() {
        return sendFailure.filter(kind -> kind != ContainerRuntimeException.Kind.UNREACHABLE).isPresent();
    }

    private boolean wasSent(StopRecord record, StopSignal signal)
            throws ContainerRuntimeException, InterruptedException {
        return !wasRejected() && calls.callWhile(task::isRunning, () -> signal.wasSent(record.age())).orElse(true);
    }

    private StopRecord sendFirst(StopRecord sending, StopSignal signal)
            throws ContainerRuntimeException, InterruptedException {
        records.put(task.taskId(), sending);
        Disposition before = signal.disposition();
        send(signal);
        boolean dropped = before == Disposition.DROPPED && signal.disposition() == Disposition.DROPPED;
        return StopRecord.now(sending.pid(), dropped ? Phase.DROPPED : Phase.SENT);
    }

    private void send(StopSignal signal) throws ContainerRuntimeException, InterruptedException {
        sendFailure = Optional.empty();
        try {
            var _ = calls.callWhile(task::isRunning, () -> {
                signal.send();
                return true;
            });
        } catch (ContainerRuntimeException e) {
            sendFailure = Optional.of(e.kind());
            throw e;
        }
    }

    private void kill(ContainerRef container, StopRecord record, Duration grace)
            throws ContainerRuntimeException, InterruptedException {
        if (record.phase() != Phase.KILLED) {
            log.info("Task {}: killing it after its grace period of {}", task.taskId(), GoDuration.format(grace));
            records.put(task.taskId(), record.asKilledAfter(grace));
        }
        var _ = calls.callWhile(task::isRunning, () -> {
            runtime.kill(container);
            return true;
        });
        awaitExitEvent();
    }

    /** Returns early at intervals, so that a lost exit event does not cost the whole grace period. */
    private void awaitNextStep(StopRecord record, StopSignal signal) throws InterruptedException {
        Deadline recheck = Deadline.after(EXIT_EVENT_TIMEOUT);
        while (task.isRunning() && !recheck.isExpired() && !isKillDue(record, gracePeriod())
                && !isSecondSignalDue(record, signal)) {
            boolean _ = task.awaitEvent(record.phase() == Phase.DROPPED
                    ? HANDLER_POLL_INTERVAL
                    : recheck.remaining(gracePeriod().minus(record.age())));
        }
    }

    private void awaitExitEvent() throws InterruptedException {
        Deadline deadline = Deadline.after(EXIT_EVENT_TIMEOUT);
        while (task.isRunning()) {
            if (!task.awaitEvent(deadline.remaining())) {
                task.invalidateContainerState();
            }
        }
    }

    /** Waits for the connections that were already routed to the task, unless its grace period is or becomes zero. */
    private void drain(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        Assignment assignment = task.assignment();
        Duration residual = task.residualDrain();
        if (assignment.getEndpointPortsCount() == 0 && assignment.getAddressesCount() == 0 && !residual.isPositive()) {
            return;
        }
        var _ = calls.callWhile(() -> task.isRunning() && !gracePeriod().isZero(), () -> {
            networks.awaitCurrentRoutes();
            Optional<OpenConnections> connections = runtime.openConnections(container);
            if (connections.isPresent()) {
                connections.get().awaitDrained(() -> drainPeriod(residual));
                connections.get().awaitAccepted();
            }
            return true;
        });
    }

    /**
     * Evaluated repeatedly, so that a changed drain period applies immediately. A task that is stopped for being
     * unhealthy is not drained. The shutdown delay counts towards the period.
     *
     * @param residual the minimum
     */
    private Duration drainPeriod(Duration residual) {
        Assignment assignment = task.assignment();
        return assignment.getDesired().getState() == TaskState.TASK_STATE_RUNNING
                ? Duration.ZERO
                : Collections.max(List.of(residual,
                        ProtoTime.toDuration(assignment.getDrainPeriod()).minus(task.shutdownDelay())));
    }

    private Duration gracePeriod() {
        return gracePeriod(task.assignment(), defaultGrace);
    }

    /** Returns the longest time from the end of a task's drain until it is killed. */
    static Duration hooksAndGracePeriod(Assignment assignment, Duration defaultGrace) {
        return gracePeriod(assignment, defaultGrace).multipliedBy(assignment.getSpec().getPreStopCount() > 0 ? 2 : 1);
    }

    static Duration gracePeriod(Assignment assignment, Duration defaultGrace) {
        var spec = assignment.getSpec().getContainer();
        return spec.hasStopGracePeriod() ? ProtoTime.toDuration(spec.getStopGracePeriod()) : defaultGrace;
    }
}
