package dev.mure.agent;

import dev.mure.agent.session.MachineState;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The shell that systemd started, if it stays as the parent of this process. The shell is the service's main process,
 * so that the service can stop and restart while this process is still draining connections.
 */
final class ServiceShell {

    private static final Logger log = LoggerFactory.getLogger(ServiceShell.class);

    private static final Pattern UNIT = Pattern.compile("(?m)/([^/\n]+\\.service)$");

    private final Optional<String> pid = Optional.ofNullable(System.getProperty("mure.shell"));

    /**
     * @param callback called when the service is asked to stop or the shell is killed; both close this process's
     *     standard input
     */
    void onStopRequested(Runnable callback) {
        if (pid.isPresent()) {
            Thread.ofPlatform().name("service-shell").daemon().start(() -> {
                awaitEndOfInput();
                callback.run();
            });
        }
    }

    private static void awaitEndOfInput() {
        try {
            long _ = System.in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            log.debug("Cannot read standard input; treating it as closed", e);
        }
    }

    /**
     * Makes the shell exit, which stops the service while this process continues. Only signals the parent process,
     * because the PID of a killed shell may have been reused.
     */
    void exit() {
        pid.filter(ServiceShell::isParent).ifPresent(shellPid -> {
            try {
                var _ = new ProcessBuilder("sh", "-c", "kill -USR1 " + shellPid).start();
            } catch (IOException e) {
                log.warn("Cannot signal the service's shell; the service will not stop until its connections close", e);
            }
        });
    }

    /** True if systemd is stopping the service in order to start it again. */
    boolean isRestarting() throws InterruptedException {
        return pid.isPresent() && jobs().filter(jobs -> jobs.contains(" restart ")).isPresent();
    }

    /** True if a user has stopped the service. One that has failed or is waiting to start does not count. */
    boolean isServiceStopped() throws InterruptedException {
        return jobs().filter(jobs -> !jobs.contains(unit())).isPresent()
                && MachineState.systemctl("is-active", unit()).equals(Optional.of("inactive"));
    }

    private static Optional<String> jobs() throws InterruptedException {
        return MachineState.systemctl("list-jobs", "--no-legend", "--full", unit());
    }

    /** Users of the archive name their unit themselves. */
    private static String unit() {
        try {
            Matcher unit = UNIT.matcher(Files.readString(Path.of("/proc/self/cgroup")));
            if (unit.find()) {
                return unit.group(1);
            }
        } catch (IOException e) {
            log.debug("Cannot determine the service's unit", e);
        }
        return "mure-agent.service";
    }

    private static boolean isParent(String pid) {
        return ProcessHandle.current().parent().map(ProcessHandle::pid).map(String::valueOf).filter(pid::equals)
                .isPresent();
    }
}
