package dev.mure.manager.planning.node;

import com.google.protobuf.util.Timestamps;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import java.util.Optional;

/**
 * The reason why a node accepts no new tasks.
 *
 * @param description for example {@code drained}, {@code down since 2026-11-23T02:49:24Z}, or the problem that the
 *     agent reports about the container engine
 */
public record NodeUnavailability(Kind kind, String description) {

    /** Classifies the reason by the remedy that it needs. */
    public enum Kind {
        /** The node's agent must reconnect. */
        DOWN,
        /** A user has set the node's availability to drain or pause. */
        DRAINED, PAUSED,
        /** The machine is shutting down, which needs no remedy. */
        SHUTTING_DOWN,
        /** The agent has applied lost history. */
        HELD,
        /** The agent must be upgraded. */
        OLDER_AGENT,
        /** The agent reports a problem on the host. */
        ENGINE
    }

    /** Returns the reason; empty if the node accepts tasks. */
    public static Optional<NodeUnavailability> of(Node node) {
        if (node.getState() != NodeState.NODE_STATE_READY) {
            return Optional.of(new NodeUnavailability(Kind.DOWN,
                    node.hasDownSince() ? "down since " + Timestamps.toString(node.getDownSince()) : "down"));
        }
        if (HeldNodes.isHeld(node)) {
            return Optional.of(new NodeUnavailability(Kind.HELD, "held, because history was lost"));
        }
        if (NodeConditions.isAgentTooOld(node)) {
            return Optional.of(new NodeUnavailability(Kind.OLDER_AGENT, "held, because its agent is too old"));
        }
        if (NodeConditions.isShuttingDown(node) && node.getAvailability() == Node.Availability.ACTIVE) {
            return Optional.of(new NodeUnavailability(Kind.SHUTTING_DOWN, "shutting down"));
        }
        return switch (node.getAvailability()) {
            case DRAIN -> Optional.of(new NodeUnavailability(Kind.DRAINED, "drained"));
            case PAUSE -> Optional.of(new NodeUnavailability(Kind.PAUSED, "paused"));
            case ACTIVE, AVAILABILITY_UNSPECIFIED, UNRECOGNIZED -> Optional.of(node.getMessage())
                    .filter(text -> !text.isEmpty())
                    .map(text -> new NodeUnavailability(Kind.ENGINE, text));
        };
    }

    /** Formats the reason as a clause about the named node, such as {@code n1 is drained}. */
    public String of(String node) {
        return kind == Kind.ENGINE ? "on " + node + " " + description : node + " is " + description;
    }
}
