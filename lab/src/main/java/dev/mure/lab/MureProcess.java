package dev.mure.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A manager or an agent that can be started, hurt and started again. Its output is appended to one file over all of its
 * lives. One thread at a time may start and hurt it.
 */
public final class MureProcess {

    private static final Duration STOP_LIMIT = Duration.ofSeconds(20);

    private final String name;
    private final List<String> command;
    private final Map<String, String> environment;
    private final Path log;
    private final Starter starter;
    private volatile @Nullable Process process;

    /** Makes the process of the system. */
    interface Starter {
        Process start(ProcessBuilder builder) throws IOException;
    }

    MureProcess(String name, List<String> command, Map<String, String> environment, Path log, Starter starter) {
        this.name = name;
        this.command = List.copyOf(command);
        this.environment = Map.copyOf(environment);
        this.log = log;
        this.starter = starter;
    }

    /**
     * A process on a host, of no cluster that this package looks after.
     *
     * @param arguments of {@code mure}
     * @param hosts names that it knows, as in {@code /etc/hosts}
     */
    public static MureProcess on(Network.Host host, String name, List<String> arguments, Path hosts,
            TestFolder directory) {
        Distribution distribution = Distribution.ofThisBuild();
        List<String> command = new ArrayList<>(host.launcher());
        command.add(distribution.launcher().toString());
        command.addAll(arguments);
        Map<String, String> environment = new HashMap<>(distribution.environment());
        environment.put("MURE_JAVA_OPTS",
                System.getenv().getOrDefault("MURE_JAVA_OPTS", "") + " -Djdk.net.hosts.file=" + hosts);
        return new MureProcess(name, command, environment, directory.path().resolve(name + ".log"), ProcessBuilder::start);
    }

    /** Starts it; it must not run. */
    public void start() {
        requireDead();
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().putAll(environment);
        try {
            process = starter.start(builder);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void requireDead() {
        if (isAlive()) {
            throw new LabFailure(name + " is running");
        }
    }

    /** Fails with its last words unless it runs. */
    void requireAlive() {
        if (!isAlive()) {
            throw new LabFailure(name + " ended by itself: " + log().lines().reduce("", (before, last) -> last));
        }
    }

    /** SIGKILL; returns when it is dead. */
    public void kill() {
        if (process != null) {
            process.destroyForcibly();
            awaitEnd();
        }
    }

    /** SIGTERM; returns when it has ended. */
    public void terminate() {
        if (process != null) {
            process.destroy();
            awaitEnd();
        }
    }

    /** Waits until it ends by itself; returns its exit code. */
    public int awaitExit() {
        if (process == null) {
            throw new IllegalStateException(name + " was never started");
        }
        awaitEnd();
        return process.exitValue();
    }

    /** SIGSTOP: it stands still as if cut off. */
    public void pause() {
        ProcessSignals.send("STOP", pid());
    }

    /** SIGCONT. */
    public void resume() {
        ProcessSignals.send("CONT", pid());
    }

    /** Its name, as the cluster shows it. */
    public String name() {
        return name;
    }

    /** Process id of its present life. */
    public long pid() {
        if (process == null) {
            throw new IllegalStateException(name + " was never started");
        }
        return process.pid();
    }

    /** Whether it runs. */
    public boolean isAlive() {
        return process != null && process.isAlive();
    }

    /** All that it wrote to its standard output and standard error, over all of its lives. */
    public String log() {
        try {
            return Files.exists(log) ? Files.readString(log) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Name of the file that it writes to; a manager and an agent of one node have two. */
    String logName() {
        return log.getFileName().toString();
    }

    private void awaitEnd() {
        if (process == null) {
            return;
        }
        try {
            if (!process.waitFor(STOP_LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
                process.destroyForcibly();
                throw new LabFailure(name + " did not end within " + STOP_LIMIT.toSeconds() + " s");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
