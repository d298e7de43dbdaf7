package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.model.Network;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The present run of an engine.
 *
 * @param since
 *            its start, by the engine's clock
 */
record EngineInstance(Instant since) {

    private static final Logger log = LoggerFactory.getLogger(EngineInstance.class);

    /** An engine does not say when it was started, but it makes this network anew each time, unless containers outlived its restart. */
    private static final String DEFAULT_NETWORK = "bridge";

    /** Empty for an engine without that network, or behind a proxy that does not let us ask for it. */
    static Optional<EngineInstance> of(EngineConnection engine, Duration limit)
            throws ContainerRuntimeException, InterruptedException {
        try {
            return engine.call("list networks", limit,
                    docker -> docker.listNetworksCmd().withNameFilter(DEFAULT_NETWORK).exec().stream()
                            .filter(network -> DEFAULT_NETWORK.equals(network.getName()))
                            .map(Network::getCreated)
                            .findFirst()
                            .map(created -> new EngineInstance(created.toInstant())));
        } catch (EngineConnection.Refused e) {
            log.debug("When the engine was started is unknown", e);
            return Optional.empty();
        }
    }

    /**
     * Whether a container ended before: with the last run, or with the machine, and not by itself. Its exit code says nothing then: that of a
     * server which was asked to end is 0, and so is any after a power loss.
     *
     * @param now
     *            a run that begins later tells of a clock that was put back, and of nothing else
     */
    boolean beganAfter(Instant end, Instant now) {
        return end.isBefore(since) && !since.isAfter(now);
    }
}
