package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.ExecCreateCmd;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.RunningCommand;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.TaskAccess;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.Refused;
import dev.mure.v1.LogPart;
import dev.mure.v1.TaskCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Reads container logs and executes commands through the engine. */
record DockerTaskAccess(EngineConnection engine, String address) implements TaskAccess {

    private static final Duration ASK_LIMIT = Duration.ofSeconds(20);

    @Override
    public void readLog(ContainerRef container, LogPart part, LogSink sink)
            throws ContainerRuntimeException, IOException, InterruptedException {
        new DockerLogReader(engine, container.id(), sink).read(part);
    }

    @Override
    public RunningCommand run(ContainerRef container, TaskCommand command)
            throws ContainerRuntimeException, InterruptedException {
        try {
            List<String> words = InitialTerminalSize.words(engine, container.id(), command);
            String id = engine.call("exec " + container.id(), ASK_LIMIT, docker -> {
                ExecCreateCmd create = docker.execCreateCmd(container.id())
                        .withCmd(words.toArray(new String[0]))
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
            return DockerExec.start(engine, address, id, command);
        } catch (Refused e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION, e.reason(), e);
        }
    }
}
