package dev.mure.agent;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the kernel pass the pending connections of a closing listener to another on the same port, instead of resetting
 * them. The setting applies to all programs of the host, so it is only enabled briefly. The change is recorded first, so
 * that the next agent undoes it if this one is killed. Needs root and Linux 5.14.
 */
final class HandshakeMigration {
    private static final Logger log = LoggerFactory.getLogger(HandshakeMigration.class);

    /** A handshake migrates when it completes, which may take a retransmission. */
    private static final Duration HANDSHAKE_TIME = Duration.ofSeconds(2);

    private final Path recordFile;
    private final Path setting;
    private final Path bootId;
    private final Duration handshakeTime;

    HandshakeMigration(Path stateDirectory) {
        this(stateDirectory, Path.of("/proc/sys"), HANDSHAKE_TIME);
    }

    HandshakeMigration(Path stateDirectory, Path sysctls, Duration handshakeTime) {
        this.recordFile = stateDirectory.resolve("handshake-migration");
        this.setting = sysctls.resolve("net/ipv4/tcp_migrate_req");
        this.bootId = sysctls.resolve("kernel/random/boot_id");
        this.handshakeTime = handshakeTime;
    }

    /** Enables the setting, unless it is enabled already. */
    void enable() {
        try {
            if (Files.isWritable(setting) && firstLine(setting).equals("0")) {
                Files.writeString(recordFile, firstLine(bootId) + "\n");
                Files.writeString(setting, "1");
            }
        } catch (IOException e) {
            log.debug("Connections that have not been accepted yet may be reset", e);
        }
    }

    /** If any agent of this node has enabled the setting, waits for the pending handshakes and disables it. */
    void undo() {
        if (!Files.exists(recordFile)) {
            return;
        }
        Uninterruptibles.sleepUninterruptibly(handshakeTime);
        try {
            // A reboot has reset the setting, so its value is then the admin's.
            if (firstLine(recordFile).equals(firstLine(bootId))) {
                Files.writeString(setting, "0");
            }
            Files.delete(recordFile);
        } catch (NoSuchFileException e) {
            // The other process of the restart was faster.
        } catch (IOException e) {
            log.warn("Cannot reset {} to 0; the next agent will retry: {}", setting, e.toString());
        }
    }

    private static String firstLine(Path file) throws IOException {
        return Files.readAllLines(file).stream().findFirst().orElse("");
    }
}
