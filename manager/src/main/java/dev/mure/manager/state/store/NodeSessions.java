package dev.mure.manager.state.store;

import dev.mure.v1.Node;

/** Predicates on the session of a node's agent. */
public final class NodeSessions {

    private NodeSessions() {}

    /** True if the node's agent has opened a session, and the session is not recorded as lost. */
    public static boolean isConnected(Node node) {
        return node.hasSession() && node.getSession().getLostClockMillis() == 0;
    }
}
