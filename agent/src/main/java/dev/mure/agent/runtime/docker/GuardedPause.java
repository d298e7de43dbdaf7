package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.VolumeHost;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The agent's side of a {@link PauseGuard}. */
final class GuardedPause implements VolumeHost.ContainerPause {

    private static final Logger log = LoggerFactory.getLogger(GuardedPause.class);

    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(30);
    /** Follows the guard's last line. */
    private static final String EXITED = "its process has exited";

    private final Process guard;
    private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    private volatile boolean begun;
    private volatile OptionalLong endedAt = OptionalLong.empty();

    private GuardedPause(List<String> command, VolumeHost host, List<String> containers) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD);
        builder.environment().keySet().retainAll(Set.of("PATH")); // The agent's JVM options do not fit the guard.
        guard = builder.start();
        Thread.ofPlatform().daemon().name("pause-guard").start(() -> watch(host, containers));
    }

    /** Starts the guard, which then waits for {@link #begin}. */
    static GuardedPause prepare(VolumeHost host, String socket, List<String> containers, Duration limit)
            throws ContainerRuntimeException, InterruptedException {
        List<List<String>> launchers = new ArrayList<>();
        if (System.getenv("INVOCATION_ID") != null) {
            // In a scope of its own, the guard survives even a kill of all processes of the agent's unit.
            launchers.add(List.of("setsid", "systemd-run", "--scope", "--quiet", "--collect", "--"));
        }
        launchers.add(List.of("setsid"));
        String error = "";
        for (List<String> launcher : launchers) {
            try {
                List<String> command = new ArrayList<>(launcher);
                command.addAll(command(socket, containers, limit));
                GuardedPause pause = new GuardedPause(command, host, containers);
                error = pause.expect(PauseGuard.READY);
                if (error.isEmpty()) {
                    return pause;
                }
            } catch (IOException | URISyntaxException e) {
                error = String.valueOf(e.getMessage());
            }
        }
        throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                "cannot start the guard of the pause: " + error);
    }

    private static List<String> command(String socket, List<String> containers, Duration limit)
            throws URISyntaxException {
        List<String> command = new ArrayList<>(List.of(Path.of(System.getProperty("java.home"), "bin/java").toString(),
                "-Xmx16m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Xlog:disable", "-cp",
                Path.of(PauseGuard.class.getProtectionDomain().getCodeSource().getLocation().toURI()).toString(),
                PauseGuard.class.getName(), socket, Long.toString(limit.toNanos())));
        command.addAll(containers);
        return command;
    }

    /** Returns once the containers are paused. */
    void begin() throws ContainerRuntimeException, InterruptedException {
        begun = true;
        String error;
        try {
            guard.getOutputStream().write('\n');
            guard.getOutputStream().flush();
            error = expect(PauseGuard.PAUSED);
        } catch (IOException e) {
            error = EXITED;
        }
        // A pause that has used up its limit already is over, as any other that ends early.
        if (!error.isEmpty() && !error.equals(PauseGuard.TOO_SLOW)) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                    "cannot pause the tasks: " + error);
        }
    }

    /** Returns an empty string if the guard's next line is the expected one. Otherwise releases the guard. */
    private String expect(String expected) throws InterruptedException {
        String line = "";
        try {
            line = nextLine();
            return line.equals(expected) ? "" : line;
        } finally {
            if (!line.equals(expected)) {
                release();
            }
        }
    }

    private String nextLine() throws InterruptedException {
        return Objects.requireNonNullElse(lines.poll(RESPONSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS),
                "no response");
    }

    private void watch(VolumeHost host, List<String> containers) {
        try (BufferedReader output = guard.inputReader(StandardCharsets.UTF_8)) {
            output.lines().forEach(lines::add);
            if (guard.waitFor() != 0 && begun) { // The guard was killed.
                for (String container : containers) {
                    host.resume(container);
                }
            }
        } catch (IOException | UncheckedIOException | ContainerRuntimeException | InterruptedException e) {
            log.warn("Cannot confirm the end of a pause: {}", e.getMessage());
        } finally {
            endedAt = OptionalLong.of(System.nanoTime());
            lines.add(EXITED);
        }
    }

    boolean lastedBeyond(long nanoTime) {
        OptionalLong end = endedAt;
        return end.isEmpty() || end.getAsLong() - nanoTime > 0;
    }

    @Override
    public boolean isOver() {
        return endedAt.isPresent();
    }

    @Override
    public Optional<Duration> end() throws InterruptedException {
        release();
        String line = nextLine();
        return line.matches("[0-9]+") ? Optional.of(Duration.ofNanos(Long.parseLong(line))) : Optional.empty();
    }

    /** Waits for the guard, so that it cannot end the next pause. */
    @Override
    public void close() {
        release();
        var _ = guard.onExit().completeOnTimeout(guard, RESPONSE_TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    }

    private void release() {
        try {
            guard.getOutputStream().close();
        } catch (IOException e) {
            log.debug("The guard of a pause has already exited", e);
        }
    }
}
