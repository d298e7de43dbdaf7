package dev.mure.manager.planning;

import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import java.util.Optional;

/**
 * Why a node takes no new tasks.
 *
 * @param words for example {@code drained}, {@code down since 2026-11-23T02:49:24Z}, {@code the container engine is in trouble: …}
 */
public record NodeUnavailability(Kind kind, String words) {

    /** What it takes to change that. */
    public enum Kind {
        /** Its agent has to come back. */
        DOWN,
        /** A user keeps tasks away from it. */
        DRAINED, PAUSED,
        /** Something is wrong on the machine, as its agent says. */
        ENGINE
    }

    /** Empty if it takes tasks. */
    public static Optional<NodeUnavailability> of(Node node) {
        if (node.getState() != NodeState.NODE_STATE_READY) {
            return Optional.of(new NodeUnavailability(Kind.DOWN,
                    OutageMessage.since(node).map(since -> "down since " + since).orElse("down")));
        }
        return switch (node.getAvailability()) {
            case DRAIN -> Optional.of(new NodeUnavailability(Kind.DRAINED, "drained"));
            case PAUSE -> Optional.of(new NodeUnavailability(Kind.PAUSED, "paused"));
            case ACTIVE, AVAILABILITY_UNSPECIFIED, UNRECOGNIZED -> Optional.of(node.getMessage())
                    .filter(text -> !text.isEmpty())
                    .map(text -> new NodeUnavailability(Kind.ENGINE, text));
        };
    }

    /** As part of a sentence: {@code n1 is drained}. */
    public String of(String node) {
        return kind == Kind.ENGINE ? "on " + node + " " + words : node + " is " + words;
    }
}
