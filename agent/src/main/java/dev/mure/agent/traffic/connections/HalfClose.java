package dev.mure.agent.traffic.connections;

/** A pipeline message that signals a half-close: one side has finished sending, but may still receive. */
public enum HalfClose {
    END,
    /**
     * The half-close of the side that finishes second. Outbound only; the channel that it is written to is about to be
     * closed.
     */
    LAST
}
