package dev.mure.agent.runtime.process;

import com.google.gson.Gson;
import com.google.gson.JsonParseException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** All that is kept of one task. The shim writes to it too: see {@code shim.sh}. */
record TaskDirectory(Path path) {

    private static final Logger log = LoggerFactory.getLogger(TaskDirectory.class);

    /** The shim writes its identity right after it made the file; when it is still incomplete then, it was killed. */
    private static final Duration IDENTITY_LIMIT = Duration.ofSeconds(5);
    private static final String PLAN = "plan.json";
    private static final String UNHEALTHY = "unhealthy";
    private static final Pattern EXIT_CODE = Pattern.compile("[0-9]{1,3}");
    private static final Pattern TASK_ID = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_-]{0,99}");

    /** That of a task among all. */
    static TaskDirectory of(Path directories, String taskId) throws ContainerRuntimeException {
        if (!TASK_ID.matcher(taskId).matches()) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.APPLICATION, "not a task id: " + taskId);
        }
        return new TaskDirectory(directories.resolve(taskId));
    }

    /** Whether something beside them is one too. */
    static boolean isOne(Path entry) {
        return TASK_ID.matcher(entry.getFileName().toString()).matches() && Files.isDirectory(entry);
    }

    boolean exists() {
        return Files.exists(path);
    }

    OutputLog output() {
        return new OutputLog(path.resolve("output.log"));
    }

    /** What the last health check wrote. */
    OutputLog checkOutput() {
        return new OutputLog(path.resolve("check.log"));
    }

    /** Makes the directory with its plan, whole or not at all. */
    void create(ProcessPlan plan) throws IOException {
        Path unfinished = path.resolveSibling("." + path.getFileName() + ".new");
        delete(unfinished);
        Files.createDirectories(unfinished);
        Files.writeString(unfinished.resolve(PLAN), new Gson().toJson(plan));
        Files.move(unfinished, path, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Empty when there is no task of that name. */
    Optional<ProcessPlan> plan() throws IOException {
        if (!exists()) {
            return Optional.empty();
        }
        ProcessPlan lost = ProcessPlan.lost(path.getFileName().toString());
        try {
            Optional<String> json = read(path.resolve(PLAN));
            return Optional.of(json.map(text -> new Gson().fromJson(text, ProcessPlan.class)).orElse(lost));
        } catch (JsonParseException e) {
            log.debug("{} is damaged", path.resolve(PLAN), e);
            return Optional.of(lost);
        }
    }

    /** Looks whether it runs or how it ended. */
    ContainerState state() {
        try {
            if (!exists()) {
                return new ContainerState.Absent();
            }
            Path file = shimFile();
            if (!Files.exists(file)) {
                return plan().filter(ProcessPlan::isLost).isPresent()
                        ? new ContainerState.Lost("what it should run was lost")
                        : new ContainerState.Created();
            }
            Optional<ProcessIdentity> shim = shim();
            boolean runs = shim.isPresent() ? shim.get().isAlive() : isYoung(file);
            // Only now: it writes the exit code before it goes.
            Optional<Integer> exit = exit();
            if (exit.isPresent()) {
                return new ContainerState.Exited(exit.get(), "");
            }
            if (runs) {
                return new ContainerState.Running(command().map(ProcessIdentity::pid).orElse(0L));
            }
            if (shim.isPresent() && !shim.get().isOfThisBoot()) {
                return new ContainerState.Lost("ended when the machine was restarted");
            }
            return new ContainerState.Lost(Files.exists(exitFile())
                    ? "its exit code could not be written down"
                    : "its shim was killed before it could write down the exit code");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The shim that runs or ran the task; empty before its start. */
    Optional<ProcessIdentity> shim() throws IOException {
        return identity(shimFile());
    }

    /** The task's own first process; empty before its start. It may have ended while the shim still writes that down. */
    Optional<ProcessIdentity> command() throws IOException {
        return identity(path.resolve("command"));
    }

    /** Nanoseconds since the task was started; 0 before. */
    long ageNanos() throws IOException {
        Optional<ProcessIdentity> command = command();
        return command.isPresent() && command.get().isOfThisBoot()
                ? ProcFiles.nanosSince(command.get().startTicks())
                : 0;
    }

    /** As far as it was noted: a task that is not known to be unhealthy has to show that it is healthy. */
    ContainerHealth health(HealthCheck check) throws IOException {
        return read(path.resolve(UNHEALTHY)).<ContainerHealth>map(ContainerHealth.Unhealthy::new)
                .orElseGet(() -> check.isNone() ? new ContainerHealth.None() : new ContainerHealth.Starting());
    }

    /** Notes that the task is unhealthy, or that it is not: a restarted agent has to know why it was stopped. */
    void note(ContainerHealth health) throws IOException {
        if (health instanceof ContainerHealth.Unhealthy(String output)) {
            Path unfinished = path.resolve(UNHEALTHY + ".new");
            Files.writeString(unfinished, output);
            Files.move(unfinished, path.resolve(UNHEALTHY), StandardCopyOption.ATOMIC_MOVE);
        } else {
            Files.deleteIfExists(path.resolve(UNHEALTHY));
        }
    }

    /** Removes all of it. A crash in between leaves nothing that looks like a task. */
    void delete() throws IOException {
        if (exists()) {
            Path doomed = path.resolveSibling("." + path.getFileName() + ".removed");
            delete(doomed);
            Files.move(path, doomed, StandardCopyOption.ATOMIC_MOVE);
            delete(doomed);
        }
    }

    /** Removes a directory with what is in it, without following links. */
    static void delete(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return;
        }
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        }
    }

    /** Empty as long as it is not known, and for ever when it was lost. */
    private Optional<Integer> exit() throws IOException {
        return read(exitFile()).map(String::strip).filter(EXIT_CODE.asMatchPredicate()).map(Integer::valueOf);
    }

    private static boolean isYoung(Path file) throws IOException {
        return Files.getLastModifiedTime(file).toInstant().isAfter(Instant.now().minus(IDENTITY_LIMIT));
    }

    private static Optional<ProcessIdentity> identity(Path file) throws IOException {
        return read(file).flatMap(ProcessIdentity::parse);
    }

    /** Empty when there is no such file. After a power loss or on a full disk there may be anything in one, or nothing. */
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
