package dev.mure.agent.task;

import com.google.protobuf.ByteString;
import dev.mure.agent.logs.HookLogs;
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
import java.util.Optional;

/** One run of a hook, which passes its output on and keeps the end of it. Thread-safe. */
final class HookCommand {

    private static final int MAX_TAIL_BYTES = 4 << 10;

    private final PreparedCommand command;
    /** Not decoded, because a read may end within a character. */
    private ByteString tail = ByteString.EMPTY;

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
     * @param log receives the output, and is finished when this method ends
     * @throws ContainerRuntimeException of the kind {@code UNREACHABLE} if the hook may have begun
     */
    int run(Optional<HookLogs.Writer> log) throws ContainerRuntimeException, InterruptedException {
        try {
            return readToEnd(log);
        } finally {
            if (log.isPresent()) {
                log.get().finish();
            }
        }
    }

    private int readToEnd(Optional<HookLogs.Writer> log) throws ContainerRuntimeException, InterruptedException {
        RunningCommand running = command.start();
        try (running) {
            while (true) {
                TaskOutput output = running.read();
                if (output.hasExitCode()) {
                    return output.getExitCode();
                }
                append(output.getData().concat(output.getErrorData()));
                if (log.isPresent()) {
                    log.get().write(output);
                }
            }
        } catch (IOException | ContainerRuntimeException e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.UNREACHABLE,
                    "lost the connection to a stop hook: " + e.getMessage(), e);
        }
    }

    private synchronized void append(ByteString data) {
        ByteString joined = tail.concat(data);
        tail = joined.substring(Math.max(0, joined.size() - MAX_TAIL_BYTES));
    }

    /** Returns the last line so far, because programs print their error last. */
    synchronized String lastLine() {
        List<String> lines = OutputSanitizer.lastLines(tail.toStringUtf8().lines().toList());
        return lines.isEmpty() ? "" : lines.getLast();
    }
}
