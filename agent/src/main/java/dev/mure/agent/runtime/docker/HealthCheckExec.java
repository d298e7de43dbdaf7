package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.FailedCheck;
import dev.mure.agent.runtime.TimedCall;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.InspectedExec;
import dev.mure.node.Deadline;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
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
        String id = engine.create("exec " + container.id(), REQUEST_TIMEOUT, "/containers/" + container.id() + "/exec",
                Map.of("Cmd", commandLine));
        Optional<String> startError = start(id);
        if (startError.isPresent()) {
            return startError.map(FailedCheck::incomplete);
        }
        while (true) {
            InspectedExec status = engine.query(REQUEST_TIMEOUT).exec(id);
            if (!status.running()) {
                long code = status.exitCode().orElse(-1);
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
        InspectedExec status = engine.query(REQUEST_TIMEOUT).exec(id);
        if (status.commandLine().equals(commandLine) && status.detached() && status.running()) {
            kill(status);
        }
    }

    private void kill(InspectedExec status) throws InterruptedException {
        ContainerProcesses.killTree(container, status.pid());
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
