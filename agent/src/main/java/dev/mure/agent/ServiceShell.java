package dev.mure.agent;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The shell that systemd started, if it stays as the parent of this process. The shell is the service's main process,
 * so that the service can stop and restart while this process is still draining connections.
 */
final class ServiceShell {

    private static final Logger log = LoggerFactory.getLogger(ServiceShell.class);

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

    private static boolean isParent(String pid) {
        return ProcessHandle.current().parent().map(ProcessHandle::pid).map(String::valueOf).filter(pid::equals)
                .isPresent();
    }
}
