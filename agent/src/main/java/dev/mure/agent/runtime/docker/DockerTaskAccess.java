package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.ExecCreateCmd;
import com.github.dockerjava.api.model.ContainerConfig;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.RunningCommand;
import dev.mure.agent.runtime.TaskAccess;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.v1.LogPart;
import dev.mure.v1.TaskCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Reads container logs and executes commands through the engine. */
record DockerTaskAccess(EngineConnection engine, String address) implements TaskAccess {

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);

    @Override
    public void readLog(ContainerRef container, LogPart part, LogSink sink)
            throws ContainerRuntimeException, IOException, InterruptedException {
        new DockerLogReader(engine, container.id(), sink).read(part);
    }

    @Override
    public RunningCommand exec(ContainerRef container, TaskCommand command)
            throws ContainerRuntimeException, InterruptedException {
        try {
            ContainerConfig config = engine.call("inspect " + container.id(), REQUEST_TIMEOUT,
                    docker -> docker.inspectContainerCmd(container.id()).exec().getConfig());
            List<String> commandLine =
                    InitialTerminalSize.commandLine(engine, container.id(), SecretEnvLauncher.wrap(command, config));
            String execId = engine.call("exec " + container.id(), REQUEST_TIMEOUT, docker -> {
                ExecCreateCmd create = docker.execCreateCmd(container.id())
                        .withCmd(commandLine.toArray(new String[0]))
                        .withAttachStdin(command.getInput())
                        .withAttachStdout(true)
                        .withAttachStderr(true)
                        .withTty(command.hasTerminal())
                        .withEnv(command.getEnvList());
                return (command.getUser().isEmpty() ? create : create.withUser(command.getUser()))
                        .withWorkingDir(command.getDir().isEmpty() ? null : command.getDir())
                        .exec()
                        .getId();
            });
            return DockerExec.start(engine, address, execId, command);
        } catch (EngineApiException e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION, e.reason(), e);
        }
    }
}
