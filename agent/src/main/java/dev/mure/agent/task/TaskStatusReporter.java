package dev.mure.agent.task;

import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.OutputSanitizer;
import dev.mure.agent.runtime.TimedCall;
import dev.mure.agent.task.TaskAction.Report;
import dev.mure.features.ProtoTime;
import dev.mure.node.Architecture;
import dev.mure.node.Platform;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.FailedHook;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds and reports the statuses of one task. Call it under the task's lock, except {@link #flushPendingFailure}. */
final class TaskStatusReporter {

    private static final Logger log = LoggerFactory.getLogger(TaskStatusReporter.class);

    /** Longer error messages are truncated, because they are replicated to every manager. */
    private static final int MAX_ERROR_CHARS = 1_000;
    private static final int SIGKILL_EXIT_CODE = 128 + 9;

    /** A failure status that is waiting for the last output lines of its container. */
    private record PendingFailure(TaskStatus status, ContainerRef container) {}

    private final String taskId;
    private final ContainerRuntime runtime;
    private final StatusSink statuses;
    private final Predicate<String> hasSuccessor;
    private final StopRecords stops;
    private final Duration outputTimeout;
    private Optional<TaskStatus> lastStatus = Optional.empty();
    private boolean hooksBegun;
    private Optional<FailedHook> failedHook = Optional.empty();
    /** Accessed only by the task's thread. */
    private Optional<PendingFailure> pendingFailure = Optional.empty();

    /**
     * @param hasSuccessor tests whether another task on this node starts when the given task has terminated; must not
     *     block
     */
    TaskStatusReporter(String taskId, ContainerRuntime runtime, StatusSink statuses, Predicate<String> hasSuccessor,
            StopRecords stops, Duration outputTimeout) {
        this.stops = stops;
        this.taskId = taskId;
        this.runtime = runtime;
        this.statuses = statuses;
        this.hasSuccessor = hasSuccessor;
        this.outputTimeout = outputTimeout;
    }

    /**
     * Reports the task's current status. The failure of a container that ran is deferred until
     * {@link #flushPendingFailure}.
     */
    void report(Report report, ContainerState state, Optional<ExistingContainer> container, TaskProbes probes,
            boolean hasVolume) {
        TaskStatus.Builder status = TaskStatus.newBuilder()
                .setState(report.state())
                .setMessage(report.message())
                .setError(truncate(report.error().text()))
                .setFailure(report.failure())
                .setRegistryTrouble(report.registryUnavailable());
        report.error().toReason().ifPresent(status::setErrorReason);
        container.ifPresent(existing -> status.setContainer(describe(existing, state, probes)));
        if (report.state() == TaskState.TASK_STATE_STARTING) {
            probes.lastCheck().ifPresent(check -> status.getContainerBuilder().setLastCheck(check));
        }
        if (hooksBegun) {
            status.getContainerBuilder().setHooksBegun(true);
            failedHook.ifPresent(status.getContainerBuilder()::setFailedHook);
        }
        // The program may have exited by itself just before the kill.
        if (state instanceof ContainerState.Exited exit && exit.code() == SIGKILL_EXIT_CODE) {
            stops.get(taskId).filter(stop -> stop.phase() == StopRecord.Phase.KILLED).ifPresent(stop -> {
                status.setMessage("killed after its grace period of " + GoDuration.format(stop.expiredGrace()));
                status.getContainerBuilder().setKilledAfter(ProtoTime.toProto(stop.expiredGrace()));
            });
        }
        TaskStatus current = status.build();
        lastStatus = Optional.of(current);
        if (report.state() == TaskState.TASK_STATE_FAILED && hasRun(state) && container.isPresent()) {
            pendingFailure = Optional.of(new PendingFailure(current, container.get().container()));
        } else {
            statuses.report(taskId, current, ReportPriority.of(report.state(), hasSuccessor.test(taskId), hasVolume));
        }
    }

    /** Adds to all later statuses that the stop hooks have begun, and how they have failed. */
    void noteHooks(Optional<FailedHook> failure) {
        hooksBegun = true;
        failedHook = failure.or(() -> failedHook);
    }

    /** Takes over what an earlier agent has reported of the stop hooks. */
    void adoptHooks(ContainerStatus reported) {
        hooksBegun |= reported.getHooksBegun();
        if (failedHook.isEmpty() && reported.hasFailedHook()) {
            failedHook = Optional.of(reported.getFailedHook());
        }
    }

    /**
     * Resends the last status, which the managers have lost.
     *
     * @param observed the state to report if only an earlier agent has reported a status
     */
    void resend(TaskState observed) {
        statuses.report(taskId, lastStatus.orElseGet(
                () -> TaskStatus.newBuilder().setState(observed).setMessage("reported before").build()),
                ReportPriority.IMMEDIATE);
    }

    /**
     * Reports a pending failure with the container's last output lines. Call it on the task's thread, without the lock,
     * and after the termination was announced, because a successor that waits to start does not need the output.
     */
    void flushPendingFailure() throws InterruptedException {
        if (pendingFailure.isEmpty()) {
            return;
        }
        PendingFailure failure = pendingFailure.get();
        TaskStatus.Builder status = failure.status.toBuilder().addAllLastOutput(lastOutput(failure.container));
        if (status.getErrorReason().getCode() == Code.NON_ZERO_EXIT
                && ExecFormatError.isIn(status.getLastOutputList())) {
            status.getErrorReasonBuilder().setCode(Code.EXEC_FORMAT_ERROR);
            status.setError(truncate(status.getError() + ": " + ExecFormatError.describe(runtime, failure.container)));
        }
        statuses.report(taskId, status.build(), ReportPriority.IMMEDIATE);
        pendingFailure = Optional.empty();
    }

    private List<String> lastOutput(ContainerRef exited) throws InterruptedException {
        try {
            return OutputSanitizer.lastLines(TimedCall.run("output of " + taskId, outputTimeout,
                    () -> runtime.logs(exited, OutputSanitizer.MAX_LINES)));
        } catch (ContainerRuntimeException | RuntimeException e) {
            log.debug("Task {}: reported without its last lines", taskId, e);
            return List.of();
        }
    }

    /** Truncates an error message to the maximum length. */
    static String truncate(String error) {
        return OutputSanitizer.truncate(error, MAX_ERROR_CHARS);
    }

    private static boolean hasRun(ContainerState container) {
        return container instanceof ContainerState.Exited || container instanceof ContainerState.Lost;
    }

    private static ContainerStatus describe(ExistingContainer existing, ContainerState state, TaskProbes probes) {
        ContainerStatus.Builder status = ContainerStatus.newBuilder().setId(existing.container().id());
        existing.imageDigest().ifPresent(status::setImageDigest);
        status.addAllImageVolumes(existing.imageVolumes()).setProvisionalHealth(probes.provisional())
                .setNotListening(probes.listener().notListening())
                .setListenDelayMillis(probes.listener().listenDelayMillis());
        if (existing.health() instanceof ContainerHealth.Healthy(Duration checkWait)) {
            status.setHealthCheckWaitMillis(checkWait.toMillis());
        }
        switch (state) {
            case ContainerState.Running(long pid) -> {
                status.setStarted(true).setPid(pid).addAllPorts(existing.ports())
                        .addAllOpenPorts(probes.ports().open()).addAllClosedPorts(probes.ports().closed())
                        .setProbeWarning(truncate(probes.warning()));
                probes.describeRunning(status);
            }
            case ContainerState.Exited(int code, _, _) -> status.setStarted(true).setExitCode(code);
            case ContainerState.Lost _ -> status.setStarted(true);
            case ContainerState.Unknown _,ContainerState.Absent _,ContainerState.Created _ -> {
                // No further details.
            }
        }
        return status.build();
    }

    /**
     * Explains why the kernel could not execute a task's program. The engine reports only an exit code; the OCI runtime
     * writes the cause to the container's log.
     */
    private static final class ExecFormatError {

        private static final String MESSAGE = "exec format error";
        private static final Pattern RUNTIME_LINE = Pattern.compile(String.join("|",
                // runc 1.1 and newer, and older ones
                "exec .+: exec format error",
                "standard_init_linux\\.go:\\d+: exec user process caused:? \"?exec format error\"?",
                // crun, as text and as JSON
                "exec container process .+: Exec format error",
                "\\{\"msg\":\"exec container process .+: Exec format error\".*",
                // With --init, the engine's init executes the program: Docker's, and Podman's
                "\\[FATAL tini \\(\\d+\\)] exec .+ failed: Exec format error",
                "ERROR \\(catatonit:\\d+\\): failed to exec pid1: Exec format error"));
        private static final Duration TIMEOUT = Duration.ofSeconds(2);

        private ExecFormatError() {}

        /** Requires the runtime's line to be the only one: otherwise the program ran, and the output is its own. */
        static boolean isIn(List<String> output) {
            return output.size() == 1 && RUNTIME_LINE.matcher(output.getFirst().strip()).matches();
        }

        static String describe(ContainerRuntime runtime, ContainerRef container) throws InterruptedException {
            Optional<ImageDetails> image;
            try {
                image = runtime.describeImageOf(container, TIMEOUT);
            } catch (ContainerRuntimeException | RuntimeException e) {
                image = Optional.empty();
            }
            String nodePlatform = Platform.os() + '/' + Architecture.normalize(Platform.architecture());
            return MESSAGE + ": " + image.stream()
                    .flatMap(details -> details.getPlatformsList().stream())
                    .map(platform -> platform.getOs() + '/' + Architecture.normalize(platform.getArchitecture()))
                    .map(imagePlatform -> imagePlatform.equals(nodePlatform)
                            ? "image and node are both " + nodePlatform + ", but the program is not built for that"
                            : "the image is for " + imagePlatform + ", the node is " + nodePlatform)
                    .findFirst()
                    .orElse("the node is " + nodePlatform);
        }
    }
}
