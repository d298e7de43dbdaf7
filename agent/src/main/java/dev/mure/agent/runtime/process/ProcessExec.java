package dev.mure.agent.runtime.process;

import com.google.protobuf.ByteString;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.FailedCommand;
import dev.mure.agent.runtime.RunningCommand;
import dev.mure.node.CommandResult;
import dev.mure.v1.TaskCommand;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import dev.mure.v1.TerminalSize;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An exec command for a task of the process runtime. Runs in the task's environment and working directory, as the
 * agent's user. The `script` executable provides the terminal.
 */
final class ProcessExec implements RunningCommand {

    private static final int CHUNK_BYTES = 1 << 15;
    private static final String SCRIPT = "/usr/bin/script";

    private static final Logger log = LoggerFactory.getLogger(ProcessExec.class);

    /** Blocks until the task has exited. */
    @FunctionalInterface
    interface TaskExit {
        void await() throws ContainerRuntimeException, InterruptedException;
    }

    private final Process process;
    private final boolean terminal;
    private final BlockingQueue<TaskOutput> outputs = new SynchronousQueue<>();
    private final List<Thread> threads;

    private ProcessExec(Process process, boolean terminal, TaskExit taskExit) {
        this.process = process;
        this.terminal = terminal;
        Thread stderrThread =
                Thread.ofVirtual().name("exec-errors").start(() -> forwardOutput(process.getErrorStream(), true));
        Thread stdoutThread = Thread.ofVirtual().name("exec-output").start(() -> {
            forwardOutput(process.getInputStream(), false);
            reportExit(stderrThread);
        });
        threads = List.of(stdoutThread, stderrThread,
                Thread.ofVirtual().name("exec-task").start(() -> killOnTaskExit(taskExit)));
    }

    /** Connects to the main process of a task through the pipes of its shim. */
    static RunningCommand ofShim(Process shim, boolean terminal) {
        return new ProcessExec(shim, terminal, shim::waitFor);
    }

    /** Starts the command. If it cannot be started, the returned command exits immediately and outputs the reason. */
    static RunningCommand start(TaskDirectory directory, ProcessLauncher launcher, TaskCommand command,
            TaskExit taskExit) throws ContainerRuntimeException, InterruptedException {
        try {
            ProcessPlan plan = directory.plan().orElseThrow(() -> notRunning(directory));
            if (directory.command().filter(ProcessIdentity::isAlive).isEmpty()) {
                throw notRunning(directory);
            }
            long shim =
                    directory.shim().filter(ProcessIdentity::isAlive).orElseThrow(() -> notRunning(directory)).pid();
            return start(plan, environment(shim, command), launcher, command, taskExit);
        } catch (IOException e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                    "exec failed: " + e.getMessage(), e);
        }
    }

    private static RunningCommand start(ProcessPlan plan, Map<String, String> environment, ProcessLauncher launcher,
            TaskCommand command, TaskExit taskExit) throws InterruptedException {
        try {
            ProcessBuilder builder = launcher.builder(plan.withVariables(environment), commandLine(plan, command))
                    .directory(Path.of(plan.directory()).resolve(command.getDir()).toFile());
            if (!command.getInput()) {
                builder.redirectInput(Path.of("/dev/null").toFile());
            }
            return new ProcessExec(builder.start(), command.hasTerminal(), taskExit);
        } catch (ContainerRuntimeException e) {
            return new FailedCommand("exec failed: " + e.reason(), command.hasTerminal());
        } catch (IOException e) {
            return new FailedCommand("exec failed: " + e.getMessage(), command.hasTerminal());
        }
    }

    private static List<String> commandLine(ProcessPlan plan, TaskCommand command)
            throws ContainerRuntimeException, InterruptedException {
        if (!command.getUser().isEmpty() && !command.getUser().equals(System.getProperty("user.name"))) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION, "user " + command.getUser()
                    + ": the process runtime runs commands as the agent's own user, "
                    + System.getProperty("user.name"));
        }
        return command.hasTerminal()
                ? terminalCommandLine(command)
                : Stream.concat(Stream.of(plan.resolveExecutable(command.getCommandList()).toString()),
                        command.getCommandList().stream().skip(1)).toList();
    }

    /**
     * Returns the task's environment plus the command's own variables. Reads it from /proc, because variables that hold
     * secrets are never written to disk, and from the shim, because programs such as nginx overwrite their own.
     */
    private static Map<String, String> environment(long shimPid, TaskCommand command) throws IOException {
        String packed = Files.readString(Path.of("/proc", Long.toString(shimPid), "environ"), StandardCharsets.UTF_8);
        Map<String, String> environment = new HashMap<>();
        addAll(environment, Stream.of(packed.split("\0", -1)).map(PackedEnvironment::unpacked).toList());
        if (command.hasTerminal()) {
            environment.put("TERM", "xterm");
        }
        addAll(environment, command.getEnvList());
        return environment;
    }

    private static ContainerRuntimeException notRunning(TaskDirectory directory) {
        return new ContainerRuntimeException(ContainerRuntimeException.Kind.NO_SUCH_CONTAINER,
                "task " + directory.path().getFileName() + " is not running");
    }

    static List<String> terminalCommandLine(TaskCommand command) throws ContainerRuntimeException {
        if (!Files.isExecutable(Path.of(SCRIPT))) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION,
                    "a terminal for a process needs the program " + SCRIPT + " (package bsdutils): retry without -t");
        }
        TerminalSize size = command.getTerminal();
        StringBuilder line = new StringBuilder();
        if (size.getRows() > 0) {
            line.append("stty rows ").append(size.getRows()).append(" cols ").append(size.getColumns()).append("; ");
        }
        line.append("exec");
        command.getCommandList()
                .forEach(argument -> line.append(" '").append(argument.replace("'", "'\\''")).append('\''));
        return List.of(SCRIPT, "-qefc", line.toString(), "/dev/null");
    }

    private static void addAll(Map<String, String> environment, List<String> assignments) {
        for (String assignment : assignments) {
            int equals = assignment.indexOf('=');
            if (equals > 0) {
                environment.put(assignment.substring(0, equals), assignment.substring(equals + 1));
            }
        }
    }

    private void forwardOutput(InputStream source, boolean isStderr) {
        byte[] chunk = new byte[CHUNK_BYTES];
        try {
            for (int count = source.read(chunk); count >= 0; count = source.read(chunk)) {
                ByteString data = ByteString.copyFrom(chunk, 0, count);
                outputs.put(isStderr
                        ? TaskOutput.newBuilder().setErrorData(data).build()
                        : TaskOutput.newBuilder().setData(data).build());
            }
        } catch (IOException e) {
            // The process exited.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void reportExit(Thread stderrThread) {
        try {
            stderrThread.join();
            outputs.put(TaskOutput.newBuilder().setExitCode(process.waitFor()).build());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public TaskOutput read() throws InterruptedException {
        return outputs.take();
    }

    @Override
    public void write(TaskInput input) throws IOException, InterruptedException {
        OutputStream in = process.getOutputStream();
        switch (input.getKindCase()) {
            case DATA -> {
                input.getData().writeTo(in);
                in.flush();
            }
            case END -> in.close();
            case SIZE -> {
                if (terminal) {
                    resize(input.getSize());
                }
            }
            case BLOB, KIND_NOT_SET -> {}
        }
    }

    /** Resizes the terminal of the process that `script` started. */
    private void resize(TerminalSize size) throws IOException, InterruptedException {
        for (ProcessHandle child : process.descendants().toList()) {
            Path stdinLink = Path.of("/proc", Long.toString(child.pid()), "fd", "0");
            if (Files.exists(stdinLink) && Files.readSymbolicLink(stdinLink).startsWith("/dev/pts")) {
                CommandResult.run(new ProcessBuilder("stty", "-F", Files.readSymbolicLink(stdinLink).toString(), "rows",
                        Integer.toString(size.getRows()), "cols", Integer.toString(size.getColumns())));
                return;
            }
        }
    }

    /** Kills the command when the task exits, as a container's exit kills every process in it. */
    private void killOnTaskExit(TaskExit taskExit) {
        try {
            try {
                taskExit.await();
            } catch (ContainerRuntimeException e) {
                log.debug("The task no longer exists", e);
            }
            if (process.isAlive()) {
                Signals.sendToGroup("KILL", process.pid());
            }
        } catch (IOException e) {
            log.warn("Cannot kill an exec command after its task exited: {}", e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        threads.forEach(Thread::interrupt);
        // It also closes the input, which waits for a write that the command or one of its children does not read.
        Thread.ofVirtual().name("exec-close").start(process::destroy);
    }
}
