package dev.mure.agent.dockerapi;

import java.time.Duration;

/**
 * The proxy's timeouts. Other calls to the engine have none and last as long as the client waits, as at the engine's
 * own socket.
 *
 * @param ping for the manager's part of a ping, which precedes every command of the Docker CLI
 * @param merge for the manager's part of a response that the engine also contributes to
 * @param swarm for a request that only the manager serves; longer than the minute that the manager waits for a leader
 * @param propagation for a new network to reach this node
 * @param bridge for creating a network's bridge on this node
 */
record ProxyTimeouts(Duration ping, Duration merge, Duration swarm, Duration propagation, Duration bridge) {

    static final ProxyTimeouts DEFAULT =
            new ProxyTimeouts(Duration.ofSeconds(1), Duration.ofSeconds(15), Duration.ofSeconds(90),
                    Duration.ofSeconds(3), Duration.ofSeconds(30));
}
