package dev.mure.agent;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the kernel pass the pending connections of a closing listener to another on the same port, instead of resetting
 * them. The setting applies to all programs of the host, so it is only enabled briefly. Needs root and Linux 5.14.
 */
record HandshakeMigration(boolean enabledHere) implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(HandshakeMigration.class);

    private static final Path SETTING = Path.of("/proc/sys/net/ipv4/tcp_migrate_req");
    /** A handshake migrates when it completes, which may take a retransmission. */
    private static final Duration HANDSHAKE_TIME = Duration.ofSeconds(2);

    static HandshakeMigration enable() {
        try {
            boolean disabled = Files.readAllLines(SETTING).getFirst().equals("0");
            if (disabled) {
                Files.writeString(SETTING, "1");
            }
            return new HandshakeMigration(disabled);
        } catch (IOException e) {
            log.debug("Connections that have not been accepted yet may be reset", e);
            return new HandshakeMigration(false);
        }
    }

    @Override
    public void close() throws IOException {
        if (enabledHere) {
            Uninterruptibles.sleepUninterruptibly(HANDSHAKE_TIME);
            Files.writeString(SETTING, "0");
        }
    }
}
