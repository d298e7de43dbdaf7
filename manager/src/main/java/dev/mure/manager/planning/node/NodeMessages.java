package dev.mure.manager.planning.node;

import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the facts that a node's message states. They have fields, but older releases write and apply only the message,
 * and may leave a field from before a downgrade. This is the only place that falls back to the text.
 */
public final class NodeMessages {

    /** Older managers recognize a held node by this text, so it must not change. */
    static final String HELD = "held: its agent has changes that the cluster has lost";

    private static final Pattern TIME = Pattern.compile("\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z");

    private NodeMessages() {}

    static boolean saysHeld(Node node) {
        return (node.getHeld() && node.getState() == NodeState.NODE_STATE_READY && !node.getMessage().isEmpty())
                || node.getMessage().equals(HELD);
    }

    /** Returns the start of the outage of a node that is down. */
    public static Optional<Instant> downSince(Node node) {
        if (node.getState() != NodeState.NODE_STATE_DOWN) {
            return Optional.empty();
        }
        if (node.hasDownSince()) {
            return Optional.of(Instant.ofEpochSecond(node.getDownSince().getSeconds()));
        }
        Matcher time = TIME.matcher(node.getMessage());
        try {
            return time.find() ? Optional.of(Instant.parse(time.group())) : Optional.empty();
        } catch (DateTimeParseException e) {
            return Optional.empty(); // The message came from an agent.
        }
    }
}
