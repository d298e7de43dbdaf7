package dev.mure.agent.runtime.docker;

import com.github.dockerjava.transport.DockerHttpClient.Request.Method;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.ApiVersion;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.Refused;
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

    private static final ApiVersion SINCE = new ApiVersion(1, 42);
    private static final Duration ASK_LIMIT = Duration.ofSeconds(20);
    private static final String SHELL = "/bin/sh";
    private static final String SET_AND_BECOME = "stty rows \"$1\" cols \"$2\" 2>/dev/null; shift 2; exec \"$@\"";

    private InitialTerminalSize() {}

    /** True if the engine accepts the size in the exec start request. */
    static boolean isKnownTo(Optional<ApiVersion> version) {
        return version.filter(spoken -> spoken.has(SINCE)).isPresent();
    }

    /** Returns the command line to execute, wrapped in a shell if necessary. */
    static List<String> words(EngineConnection engine, String container, TaskCommand command)
            throws Refused, ContainerRuntimeException, InterruptedException {
        TerminalSize size = command.getTerminal();
        if (size.getRows() == 0 || isKnownTo(engine.call("version", ASK_LIMIT, _ -> engine.version()))
                || !hasShell(engine, container)) {
            return command.getCommandList();
        }
        List<String> words = new ArrayList<>(List.of(SHELL, "-c", SET_AND_BECOME, SHELL,
                Integer.toString(size.getRows()), Integer.toString(size.getColumns())));
        words.addAll(command.getCommandList());
        return words;
    }

    private static boolean hasShell(EngineConnection engine, String container)
            throws ContainerRuntimeException, InterruptedException {
        try {
            return engine.stream("look for a shell", Method.GET, "/containers/" + container + "/archive?path=" + SHELL,
                    _ -> true);
        } catch (Refused e) {
            return false;
        }
    }
}
