package dev.mure.agent.session;

import com.google.common.collect.Lists;
import dev.mure.node.CommandResult;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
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
        return systemctl("is-system-running").equals(Optional.of("stopping"));
    }

    /** Returns the output of a query; empty if systemd does not respond. */
    public static Optional<String> systemctl(String... arguments) throws InterruptedException {
        try {
            return Optional.of(CommandResult.run(new ProcessBuilder(Lists.asList("systemctl", arguments)), "",
                    SYSTEMCTL_TIMEOUT).output().strip());
        } catch (IOException | TimeoutException e) {
            log.debug("Cannot query systemd", e);
            return Optional.empty();
        }
    }
}
