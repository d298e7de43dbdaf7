package dev.mure.agent.traffic.connections;

/** Between the handlers of a connection: that side has said all, and may still listen. */
public enum HalfClose {
    END,
    /** The same of the side that ends second; only written. What it was passed on to is about to be closed. */
    LAST
}
