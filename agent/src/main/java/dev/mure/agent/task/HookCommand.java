package dev.mure.agent.task;

import dev.mure.agent.runtime.CommandProcesses;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.OutputSanitizer;
import dev.mure.agent.runtime.RunningCommand;
import dev.mure.agent.runtime.TaskAccess;
import dev.mure.agent.runtime.TaskAccess.PreparedCommand;
import dev.mure.v1.LifecycleHook;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskOutput;
import java.io.IOException;
import java.util.List;

/** One run of a hook, of whose output only the end is kept. Thread-safe. */
final class HookCommand {

    private static final int MAX_TAIL_CHARS = 4 << 10;

    private final PreparedCommand command;
    private String tail = "";

    private HookCommand(PreparedCommand command) {
        this.command = command;
    }

    static HookCommand prepare(TaskAccess access, ContainerRef container, LifecycleHook hook,
            CommandProcesses processes) throws ContainerRuntimeException, InterruptedException {
        TaskCommand command = TaskCommand.newBuilder().addAllCommand(hook.getCommandList()).setUser(hook.getUser())
                .setDir(hook.getDir()).addAllEnv(hook.getEnvList()).addEnv(processes.variable()).build();
        return new HookCommand(access.prepare(container, command, hook.getPrivileged()));
    }

    /**
     * Starts the hook, and returns its exit code.
     *
     * @throws ContainerRuntimeException of the kind {@code UNREACHABLE} if the hook may have begun
     */
    int run() throws ContainerRuntimeException, InterruptedException {
        RunningCommand running = command.start();
        try (running) {
            while (true) {
                TaskOutput output = running.read();
                if (output.hasExitCode()) {
                    return output.getExitCode();
                }
                append(output.getData().concat(output.getErrorData()).toStringUtf8());
            }
        } catch (IOException | ContainerRuntimeException e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE,
                    "lost the connection to a stop hook: " + e.getMessage(), e);
        }
    }

    private synchronized void append(String text) {
        String joined = tail + text;
        tail = joined.substring(Math.max(0, joined.length() - MAX_TAIL_CHARS));
    }

    /** Returns the last line so far, because programs print their error last. */
    synchronized String lastLine() {
        List<String> lines = OutputSanitizer.lastLines(tail.lines().toList());
        return lines.isEmpty() ? "" : lines.getLast();
    }
}
