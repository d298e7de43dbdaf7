package dev.mure.agent.session;

import dev.mure.node.CommandResult;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Queries systemd for the state of the machine. */
public final class MachineState {
    private static final Logger log = LoggerFactory.getLogger(MachineState.class);

    private static final Duration SYSTEMCTL_TIMEOUT = Duration.ofSeconds(3);

    private MachineState() {}

    /** True if systemd is stopping the whole machine, and not just this service. */
    public static boolean isStopping() throws InterruptedException {
        try {
            return CommandResult.run(new ProcessBuilder("systemctl", "is-system-running"), "", SYSTEMCTL_TIMEOUT)
                    .output().strip().equals("stopping");
        } catch (IOException | TimeoutException e) {
            log.debug("Cannot determine whether the machine is shutting down", e);
            return false;
        }
    }
}
