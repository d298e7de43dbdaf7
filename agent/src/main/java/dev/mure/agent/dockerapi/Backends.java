package dev.mure.agent.dockerapi;

import io.netty.channel.EventLoopGroup;

/** The servers behind the proxy, and what the agent knows without them. */
record Backends(EventLoopGroup loop, Backend engine, LocalNode node, OverlayNetworks overlays, ProxyTimeouts timeouts) {

    /** Looked up for each request, since a node can be promoted and demoted. Calls fail with 503 on a worker. */
    Backend manager() {
        return Backend.manager(loop, node, timeouts.swarm());
    }

    /** The manager, for a response that also has a part of the engine. */
    Backend managerForMerge() {
        return manager().withTimeout(timeouts.merge());
    }
}
