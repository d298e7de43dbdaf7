package dev.mure.agent.traffic.connections;

/** A pipeline message from the agent at the other end of a tunnel, sent only if the request asked for it. */
public enum TunnelNotice {
    /** The agent is stopping. The tunnel continues, but should carry no new requests. */
    SHUTDOWN
}
