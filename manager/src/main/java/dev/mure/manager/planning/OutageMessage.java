package dev.mure.manager.planning;

import dev.mure.v1.Node;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;

/**
 * Formats and parses the message of a node that is down. The message is written once, when the node is declared down,
 * because the wall time of the outage would differ each time it was recomputed from the state's clocks.
 */
public final class OutageMessage {

    private static final String PREFIX = "agent not heard from since ";
    private static final String GRACE_SEPARATOR = ", longer than the grace period of ";

    private OutageMessage() {}

    public static String format(Instant since, long graceMillis) {
        return PREFIX + since + GRACE_SEPARATOR
                + Duration.ofMillis(graceMillis).toString().substring(2).toLowerCase(Locale.ROOT);
    }

    /** Returns the start of the outage; empty if the node's message is not an outage message. */
    public static Optional<String> since(Node node) {
        String message = node.getMessage();
        int end = message.indexOf(GRACE_SEPARATOR);
        return message.startsWith(PREFIX) && end > 0
                ? Optional.of(message.substring(PREFIX.length(), end))
                : Optional.empty();
    }
}
