package dev.mure.agent.dockerapi;

import io.netty.channel.EventLoopGroup;

/** The servers behind the proxy, and the agent state that is available without them. */
record Backends(EventLoopGroup loop, Backend engine, LocalNode node, OverlayNetworks overlays,
        UsedVolumeLookup usedVolumes, ProxyTimeouts timeouts) {

    /**
     * Returns the manager, looked up per request because a node can be promoted and demoted. On a worker, calls fail
     * with 503.
     */
    Backend manager() {
        return Backend.manager(loop, node, timeouts.swarm());
    }

    /** Returns the manager with the timeout for responses that are merged with the engine's. */
    Backend managerForMerge() {
        return manager().withTimeout(timeouts.merge());
    }
}
