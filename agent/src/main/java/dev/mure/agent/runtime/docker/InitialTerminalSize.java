package dev.mure.agent.runtime.docker;

import com.github.dockerjava.transport.DockerHttpClient.Request.Method;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.ApiVersion;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TerminalSize;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Ensures that a command's terminal has the right size from the start. Older engines can only resize it afterwards,
 * which is too late for most commands, so the container's shell sets the size and then execs the command. In a
 * container without a shell the size is still set late.
 */
final class InitialTerminalSize {

    private static final ApiVersion MIN_API_VERSION = new ApiVersion(1, 42);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(20);
    private static final String SHELL = "/bin/sh";
    private static final String RESIZE_AND_EXEC = "stty rows \"$1\" cols \"$2\" 2>/dev/null; shift 2; exec \"$@\"";

    private InitialTerminalSize() {}

    /** True if the engine accepts the size in the exec start request. */
    static boolean isSupportedBy(Optional<ApiVersion> version) {
        return version.filter(apiVersion -> apiVersion.isAtLeast(MIN_API_VERSION)).isPresent();
    }

    /** Returns the command line to execute, wrapped in a shell if necessary. */
    static List<String> commandLine(EngineConnection engine, String containerId, TaskCommand command)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        TerminalSize size = command.getTerminal();
        if (size.getRows() == 0 || isSupportedBy(engine.call("version", REQUEST_TIMEOUT, _ -> engine.version()))
                || !hasShell(engine, containerId)) {
            return command.getCommandList();
        }
        List<String> commandLine = new ArrayList<>(List.of(SHELL, "-c", RESIZE_AND_EXEC, SHELL,
                Integer.toString(size.getRows()), Integer.toString(size.getColumns())));
        commandLine.addAll(command.getCommandList());
        return commandLine;
    }

    private static boolean hasShell(EngineConnection engine, String containerId)
            throws ContainerRuntimeException, InterruptedException {
        try {
            return engine.stream("check for a shell", Method.GET,
                    "/containers/" + containerId + "/archive?path=" + SHELL,
                    _ -> true);
        } catch (EngineApiException e) {
            return false;
        }
    }
}
