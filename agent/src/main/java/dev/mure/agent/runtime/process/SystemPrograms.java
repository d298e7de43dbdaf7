package dev.mure.agent.runtime.process;

import dev.mure.node.CommandResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** Locates the system executables that the runtime uses to start tasks. */
final class SystemPrograms {

    /** The search path for system executables, and the default PATH of a task. */
    static final String PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private SystemPrograms() {}

    /**
     * Returns the command prefix that runs a command in its own session. If `env` supports it, the prefix also resets
     * all signal handlers to their defaults: an agent that a script started in the background ignores SIGINT and
     * SIGQUIT, and tasks with one of these stop signals would inherit that.
     *
     * @throws IOException if `setsid` is not installed
     */
    static List<String> detachPrefix() throws IOException {
        String setsid = find("setsid").orElseThrow(
                () -> new IOException(
                        "the process runtime needs the program setsid (package util-linux), which is not in " + PATH));
        Optional<String> env = find("env");
        return env.isPresent() && succeeds(List.of(env.get(), "--default-signal", setsid, "true"))
                ? List.of(env.get(), "--default-signal", setsid)
                : List.of(setsid);
    }

    /**
     * Returns the `env` executable if it can expand variables into arguments (`-S`), which the BusyBox version cannot.
     */
    static Optional<Path> splittingEnv() throws IOException {
        Optional<String> env = find("env");
        return env.isPresent() && succeeds(List.of(env.get(), "-i", "-S", "-- P=${PATH} true"))
                ? env.map(Path::of)
                : Optional.empty();
    }

    static Optional<String> find(String program) {
        return Stream.of(PATH.split(":", -1))
                .map(directory -> Path.of(directory, program))
                .filter(Files::isExecutable)
                .map(Path::toString)
                .findFirst();
    }

    private static boolean succeeds(List<String> command) throws IOException {
        try {
            return CommandResult.run(new ProcessBuilder(command), TIMEOUT).exitCode() == 0;
        } catch (TimeoutException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
