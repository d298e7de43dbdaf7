package dev.mure.agent.runtime.process;

import com.google.gson.Gson;
import com.google.gson.JsonParseException;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.node.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The on-disk state of one task. The shim also writes to it; see {@code shim.sh}. */
record TaskDirectory(Path path) {

    private static final Logger log = LoggerFactory.getLogger(TaskDirectory.class);

    /**
     * The shim writes its identity right after creating the file. If the file is still incomplete after this time, the
     * shim was killed.
     */
    private static final Duration IDENTITY_TIMEOUT = Duration.ofSeconds(5);
    private static final String PLAN_FILE = "plan.json";
    private static final String UNHEALTHY_FILE = "unhealthy";
    private static final Pattern EXIT_CODE = Pattern.compile("[0-9]{1,3}");
    private static final Pattern TASK_ID = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_-]{0,99}");

    /** Returns the directory of a task, after validating the task id. */
    static TaskDirectory of(Path tasksDirectory, String taskId) throws ContainerRuntimeException {
        if (!TASK_ID.matcher(taskId).matches()) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION, "not a task id: " + taskId);
        }
        return new TaskDirectory(tasksDirectory.resolve(taskId));
    }

    /** Returns true if an entry of the tasks directory is the directory of a task. */
    static boolean isTaskDirectory(Path entry) {
        return TASK_ID.matcher(entry.getFileName().toString()).matches() && Files.isDirectory(entry);
    }

    boolean exists() {
        return Files.exists(path);
    }

    OutputLog output() {
        return new OutputLog(path.resolve("output.log"));
    }

    /** Returns the output of the last health check. */
    OutputLog checkOutput() {
        return new OutputLog(path.resolve("check.log"));
    }

    /** Atomically creates the directory with its plan. */
    void create(ProcessPlan plan) throws IOException {
        Path temporary = path.resolveSibling("." + path.getFileName() + ".new");
        Directories.deleteTree(temporary);
        Files.createDirectories(temporary);
        Files.writeString(temporary.resolve(PLAN_FILE), new Gson().toJson(plan));
        Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Returns empty if the task does not exist. */
    Optional<ProcessPlan> plan() throws IOException {
        if (!exists()) {
            return Optional.empty();
        }
        ProcessPlan lost = ProcessPlan.lost(path.getFileName().toString());
        try {
            Optional<String> json = read(path.resolve(PLAN_FILE));
            return Optional.of(json.map(text -> new Gson().fromJson(text, ProcessPlan.class)).orElse(lost));
        } catch (JsonParseException e) {
            log.debug("{} is damaged", path.resolve(PLAN_FILE), e);
            return Optional.of(lost);
        }
    }

    ProcessPlan requirePlan() throws IOException, ContainerRuntimeException {
        return plan().orElseThrow(() -> new ContainerRuntimeException(ContainerRuntimeException.Kind.NO_SUCH_CONTAINER,
                "No such container: " + path().getFileName()));
    }

    /** Determines whether the task is running or how it exited. */
    ContainerState state() {
        try {
            if (!exists()) {
                return new ContainerState.Absent();
            }
            Path file = shimFile();
            if (!Files.exists(file)) {
                return plan().filter(ProcessPlan::isLost).isPresent()
                        ? new ContainerState.Lost("its process configuration was lost")
                        : new ContainerState.Created();
            }
            Optional<ProcessIdentity> shim = shim();
            boolean running = shim.isPresent() ? shim.get().isAlive() : isRecent(file);
            // Read after the liveness check, because the shim writes the exit code before it exits.
            Optional<Integer> exitCode = exitCode();
            if (exitCode.isPresent()) {
                return new ContainerState.Exited(exitCode.get(), "");
            }
            if (running) {
                return new ContainerState.Running(command().map(ProcessIdentity::pid).orElse(0L));
            }
            if (shim.isPresent() && !shim.get().isFromCurrentBoot()) {
                return new ContainerState.Lost("exited when the machine was restarted");
            }
            return new ContainerState.Lost(Files.exists(exitFile())
                    ? "its exit code could not be recorded"
                    : "its shim was killed before it could record the exit code");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the shim that runs or ran the task; empty before the start. */
    Optional<ProcessIdentity> shim() throws IOException {
        return identity(shimFile());
    }

    /**
     * Returns the task's main process; empty before the start. The process may have exited before the shim has recorded
     * the exit code.
     */
    Optional<ProcessIdentity> command() throws IOException {
        return identity(path.resolve("command"));
    }

    /** Returns the nanoseconds since the task started; 0 before the start. */
    long ageNanos() throws IOException {
        Optional<ProcessIdentity> command = command();
        return command.isPresent() && command.get().isFromCurrentBoot()
                ? ProcFiles.nanosSince(command.get().startTicks())
                : 0;
    }

    /**
     * Returns the persisted health. Only unhealthy is persisted, so any other task with a check has to pass the check
     * again.
     */
    ContainerHealth health(HealthCheck check) throws IOException {
        return read(path.resolve(UNHEALTHY_FILE)).<ContainerHealth>map(ContainerHealth.Unhealthy::new)
                .orElseGet(() -> check.isNone() ? new ContainerHealth.None() : new ContainerHealth.Starting());
    }

    /** Persists whether the task is unhealthy, because a restarted agent needs to report why the task was stopped. */
    void recordHealth(ContainerHealth health) throws IOException {
        if (health instanceof ContainerHealth.Unhealthy(String output, _)) {
            Path temporary = path.resolve(UNHEALTHY_FILE + ".new");
            Files.writeString(temporary, output);
            Files.move(temporary, path.resolve(UNHEALTHY_FILE), StandardCopyOption.ATOMIC_MOVE);
        } else {
            Files.deleteIfExists(path.resolve(UNHEALTHY_FILE));
        }
    }

    /** Deletes the directory. It is renamed first, so that a crash cannot leave a partial task behind. */
    void delete() throws IOException {
        if (exists()) {
            Path trash = path.resolveSibling("." + path.getFileName() + ".removed");
            Directories.deleteTree(trash);
            Files.move(path, trash, StandardCopyOption.ATOMIC_MOVE);
            Directories.deleteTree(trash);
        }
    }

    /** Returns empty until the exit code is written, and permanently if it was lost. */
    private Optional<Integer> exitCode() throws IOException {
        return read(exitFile()).map(String::strip).filter(EXIT_CODE.asMatchPredicate()).map(Integer::valueOf);
    }

    private static boolean isRecent(Path file) throws IOException {
        return Files.getLastModifiedTime(file).toInstant().isAfter(Instant.now().minus(IDENTITY_TIMEOUT));
    }

    private static Optional<ProcessIdentity> identity(Path file) throws IOException {
        return read(file).flatMap(ProcessIdentity::parse);
    }

    /**
     * Returns empty if the file does not exist. After a power loss or on a full disk, the content may be garbage or
     * empty.
     */
    private static Optional<String> read(Path file) throws IOException {
        try {
            return Optional.of(new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    private Path shimFile() {
        return path.resolve("identity");
    }

    private Path exitFile() {
        return path.resolve("exit");
    }
}
