package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.ListedNetwork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The current run of an engine.
 *
 * @param startedAt the engine's start time, by its own clock
 */
record EngineInstance(Instant startedAt) {

    private static final Logger log = LoggerFactory.getLogger(EngineInstance.class);

    /**
     * An engine does not report its start time, but it recreates this network at each start, unless containers survived
     * the restart.
     */
    private static final String DEFAULT_NETWORK = "bridge";

    /**
     * True if a container that exited at this time terminated with an earlier run. False if that is unknown, as behind
     * a proxy that forbids listing networks.
     */
    static boolean hasRestartedSince(Instant exitTime, EngineConnection engine, Duration timeout)
            throws ContainerRuntimeException, InterruptedException {
        try {
            Optional<EngineInstance> ofNetwork =
                    engine.query(timeout).networks(Map.of("name", List.of(DEFAULT_NETWORK))).stream()
                            .filter(network -> DEFAULT_NETWORK.equals(network.name())).findFirst()
                            .flatMap(ListedNetwork::createdAt).map(EngineInstance::new);
            boolean restarted = ofNetwork.or(() -> engine.socket().flatMap(EngineInstance::ofSocket))
                    .filter(instance -> instance.startedAfter(exitTime, Instant.now())).isPresent();
            // A socket is also new after a restart that the containers survived.
            return restarted && (ofNetwork.isPresent() || !engine.query(timeout).info().hasLiveRestore());
        } catch (EngineConnection.EngineApiException e) {
            log.debug("Cannot determine the engine's start time", e);
            return false;
        }
    }

    /** An engine without the default network has created its socket at its start, or systemd has at the host's. */
    private static Optional<EngineInstance> ofSocket(Path socket) {
        try {
            return Optional.of(new EngineInstance(Files.getLastModifiedTime(socket).toInstant()));
        } catch (IOException e) {
            log.debug("Cannot determine the age of the engine's socket", e);
            return Optional.empty();
        }
    }

    /**
     * True if a container exited before this run started, and therefore terminated with the previous run or with the
     * host rather than by itself. Its exit code is then meaningless: a server that was asked to stop exits with 0, and
     * after a power loss every exit code is 0.
     *
     * @param now the current time; a start after it only means that the clock was set back
     */
    boolean startedAfter(Instant exitTime, Instant now) {
        return exitTime.isBefore(startedAt) && !startedAt.isAfter(now);
    }
}
