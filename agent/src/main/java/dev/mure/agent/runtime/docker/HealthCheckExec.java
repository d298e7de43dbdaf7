package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.InspectExecResponse;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.FailedCheck;
import dev.mure.agent.runtime.TimedCall;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.node.Deadline;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Executes a health command as the engine does: with the container's user, directory and environment, but without
 * input, a terminal, or the secret variables that {@link DockerTaskAccess} adds.
 */
record HealthCheckExec(EngineConnection engine, ContainerRef container) {

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(25);

    /** Returns empty if the command exits with 0 in time. Kills it after the timeout, for which the engine has no API. */
    Optional<FailedCheck> run(List<String> commandLine, Duration timeout)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        String id = engine.call("exec " + container.id(), REQUEST_TIMEOUT,
                docker -> docker.execCreateCmd(container.id()).withCmd(commandLine.toArray(String[]::new)).exec()
                        .getId());
        Optional<String> startError = start(id);
        if (startError.isPresent()) {
            return startError.map(FailedCheck::incomplete);
        }
        while (true) {
            InspectExecResponse status = inspect(id);
            if (!Boolean.TRUE.equals(status.isRunning())) {
                long code = Objects.requireNonNullElse(status.getExitCodeLong(), -1L);
                return code == 0 ? Optional.empty() : Optional.of(FailedCheck.exited(code, ""));
            }
            if (deadline.isExpired()) {
                kill(status);
                return Optional.of(FailedCheck.TIMED_OUT);
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    /** Kills the exec if {@link #run} started it. Unlike ours, the checks of the engine have their output attached. */
    void killIfEarlyCheck(String id, List<String> commandLine)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        InspectExecResponse status = inspect(id);
        InspectExecResponse.ProcessConfig process = status.getProcessConfig();
        List<String> executed = new ArrayList<>(List.of(process.getEntryPoint()));
        executed.addAll(Objects.requireNonNullElse(process.getArguments(), List.of()));
        if (executed.equals(commandLine) && Boolean.FALSE.equals(status.isOpenStdout())
                && Boolean.TRUE.equals(status.isRunning())) {
            kill(status);
        }
    }

    private InspectExecResponse inspect(String id)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        return engine.call("inspect exec", REQUEST_TIMEOUT, docker -> docker.inspectExecCmd(id).exec());
    }

    private void kill(InspectExecResponse status) throws InterruptedException {
        ContainerProcesses.killTree(container, Objects.requireNonNullElse(status.getPidLong(), 0L));
    }

    /** Returns the error if the engine cannot start the command, for example because the image lacks its program. */
    private Optional<String> start(String id) throws ContainerRuntimeException, InterruptedException {
        return TimedCall.run("start exec", REQUEST_TIMEOUT, () -> {
            try {
                return engine.upload("start exec", "/exec/" + id + "/start", Map.of("Content-Type", "application/json"),
                        new ByteArrayInputStream("{\"Detach\":true}".getBytes(StandardCharsets.UTF_8)),
                        _ -> Optional.<String>empty());
            } catch (EngineApiException e) {
                return Optional.of(e.reason());
            }
        });
    }
}
