package dev.mure.agent.runtime;

import dev.mure.node.Deadline;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The processes of a command that a user runs in a task. Engines leave them running after the client disconnects and
 * have no API to kill them, so they are identified on the host by an environment variable that they all inherit.
 */
public final class CommandProcesses {

    private static final String VARIABLE = "MURE_EXEC";
    private static final Path PROC = Path.of("/proc");
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(1);

    private final String id;

    private CommandProcesses(String id) {
        this.id = id;
    }

    /** Selects the processes of one command on a node. */
    public static CommandProcesses of(String nodeId, String commandId) {
        return new CommandProcesses(nodeId + '.' + commandId);
    }

    /** Selects the processes of all commands on a node. */
    public static CommandProcesses ofNode(String nodeId) {
        return new CommandProcesses(nodeId + '.');
    }

    /** Selects the processes of a task's stop hook. They are not among {@link #ofNode}, and so outlive their agent. */
    public static CommandProcesses ofHook(String taskId, int number) {
        return new CommandProcesses("pre-stop." + taskId + '.' + number + '.');
    }

    /** Returns the {@code KEY=value} entry for the command's environment. */
    public String variable() {
        return VARIABLE + '=' + id;
    }

    /** Terminates the processes, and kills those that are still running after a grace period. */
    public void terminate() throws InterruptedException {
        List<ProcessHandle> remaining = findRunning();
        remaining.forEach(ProcessHandle::destroy);
        Deadline deadline = Deadline.after(GRACE_PERIOD);
        while (!remaining.isEmpty() && !deadline.isExpired()) {
            Thread.sleep(Duration.ofMillis(20));
            remaining = findRunning();
        }
        remaining.forEach(ProcessHandle::destroyForcibly);
    }

    /** Kills the processes at once. */
    public void kill() throws InterruptedException {
        List<ProcessHandle> running = findRunning();
        for (ProcessHandle process : running) {
            if (process.parent().filter(running::contains).isEmpty()) {
                ProcessTrees.kill(process);
            }
        }
    }

    /** Returns the number of running processes. */
    public int count() {
        return findRunning().size();
    }

    private List<ProcessHandle> findRunning() {
        List<ProcessHandle> running = new ArrayList<>();
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(PROC, "[0-9]*")) {
            for (Path process : processes) {
                if (hasVariable(process)) {
                    Optional<ProcessHandle> handle =
                            ProcessHandle.of(Long.parseLong(process.getFileName().toString()));
                    handle.ifPresent(running::add);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("can't read /proc", e);
        }
        return running;
    }

    private boolean hasVariable(Path process) {
        return ProcessEnvironment.of(process).stream().anyMatch(entry -> entry.startsWith(variable()));
    }
}
