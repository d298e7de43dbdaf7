package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.RunningCommand;
import dev.mure.agent.runtime.TaskAccess;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.ProcessConfig;
import dev.mure.v1.LogPart;
import dev.mure.v1.SavedLog;
import dev.mure.v1.TaskCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads container logs and executes commands through the engine. */
record DockerTaskAccess(EngineConnection engine, String address) implements TaskAccess {

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);

    @Override
    public void readLog(ContainerRef container, LogPart part, LogSink sink)
            throws ContainerRuntimeException, IOException, InterruptedException {
        new DockerLogReader(engine, container.id(), part, sink).read();
    }

    @Override
    public Optional<SavedLog> identifyLog(ContainerRef container)
            throws ContainerRuntimeException, InterruptedException {
        try {
            Map<String, String> labels = engine.query(REQUEST_TIMEOUT).labelsOf(container.id());
            return Optional.ofNullable(labels.get(ContainerLabels.SERVICE_ID))
                    .map(serviceId -> SavedLog.newBuilder().setTaskId(container.taskId()).setServiceId(serviceId)
                            .setRevision(Long.parseLong(labels.getOrDefault(ContainerLabels.REVISION, "0")))
                            .setSlot(Integer.parseInt(labels.getOrDefault(ContainerLabels.SLOT, "0"))).build());
        } catch (EngineApiException | NumberFormatException e) {
            return Optional.empty();
        }
    }

    @Override
    public PreparedCommand prepare(ContainerRef container, TaskCommand command, boolean privileged)
            throws ContainerRuntimeException, InterruptedException {
        try {
            ProcessConfig config = engine.query(REQUEST_TIMEOUT).container(container.id()).config();
            List<String> commandLine =
                    InitialTerminalSize.commandLine(engine, container.id(), SecretEnvLauncher.wrap(command, config));
            String execId = engine.create("exec " + container.id(), REQUEST_TIMEOUT,
                    "/containers/" + container.id() + "/exec", execRequest(commandLine, command, privileged));
            return () -> start(execId, command);
        } catch (EngineApiException e) {
            throw refusal(e);
        }
    }

    /** The request of docker-java has no detach keys. The engine replaces an empty user or directory with the task's. */
    private static Map<String, Object> execRequest(List<String> commandLine, TaskCommand command, boolean privileged) {
        return Map.of(
                "Cmd", commandLine,
                "AttachStdin", command.getInput(),
                "AttachStdout", true,
                "AttachStderr", true,
                "Tty", command.hasTerminal(),
                "DetachKeys", DockerExec.DETACH_KEYS,
                "Privileged", privileged,
                "Env", List.copyOf(command.getEnvList()),
                "User", command.getUser(),
                "WorkingDir", command.getDir());
    }

    private RunningCommand start(String execId, TaskCommand command)
            throws ContainerRuntimeException, InterruptedException {
        try {
            return DockerExec.start(engine, address, execId, command);
        } catch (EngineApiException e) {
            throw refusal(e);
        }
    }

    private static ContainerRuntimeException refusal(EngineApiException e) {
        return new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION, e.reason(), e);
    }
}
