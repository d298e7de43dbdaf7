package dev.mure.cli.command.swarm;

import dev.mure.features.ProtoTime;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.AwaitedNode;
import dev.mure.v1.NodeState;
import dev.mure.v1.RootView;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/** Formats the progress of a root rotation, with Docker's wording where it exists. */
final class RootRotationText {
    private static final int BAR_WIDTH = 50;
    private static final int MAX_NAMES = 5;

    private RootRotationText() {}

    /**
     * Returns the progress lines.
     *
     * @param columns the available width; the bars are omitted if it is 0 or too small
     */
    static List<String> progress(RootView root, int columns) {
        List<String> lines = new ArrayList<>();
        lines.add("desired root digest: sha256:" + digest(root));
        lines.add("  rotated TLS certificates:  " + bar(root.getNodesDone(), root.getNodes(), columns));
        lines.add("  rotated CA certificates:   " + bar(root.getReplacing() ? 0 : root.getNodesDone(),
                root.getNodes(), columns));
        if (root.getAwaitedCount() > 0) {
            lines.add("waiting for " + awaitedNodes(root));
        }
        return lines;
    }

    /** Returns a one-line summary of a rotation in progress. */
    static String summary(RootView root) {
        return "root rotation in progress: " + root.getNodesDone() + " of " + root.getNodes()
                + " nodes have new certificates"
                + (root.getAwaitedCount() == 0 ? "" : ", waiting for " + awaitedNodes(root));
    }

    private static String awaitedNodes(RootView root) {
        StringBuilder text = new StringBuilder();
        boolean anyDown = false;
        for (AwaitedNode node : root.getAwaitedList().subList(0, Math.min(MAX_NAMES, root.getAwaitedCount()))) {
            boolean isDown = node.getState() == NodeState.NODE_STATE_DOWN;
            anyDown |= isDown;
            text.append(text.isEmpty() ? "" : ", ").append(node.getName()).append(isDown ? " (down)" : "");
        }
        int others = root.getNodes() - root.getNodesDone() - Math.min(MAX_NAMES, root.getAwaitedCount());
        if (others > 0) {
            text.append(" and ").append(others).append(" more");
        }
        if (anyDown) {
            text.append("; waiting for down nodes for ")
                    .append(GoDuration
                            .format(Duration
                                    .ofMinutes(ProtoTime.toDuration(root.getAbsentGraceLeft()).toMinutes() + 1)))
                    .append(" at most");
        }
        return text.toString();
    }

    private static String bar(int done, int total, int columns) {
        String count = done + "/" + total + " nodes";
        if (columns <= BAR_WIDTH + "  rotated TLS certificates:  [>] ".length() + count.length()) {
            return count;
        }
        int length = total == 0 ? BAR_WIDTH : BAR_WIDTH * done / total;
        return "[" + "=".repeat(length) + ">" + " ".repeat(BAR_WIDTH - length) + "] " + count;
    }

    private static String digest(RootView root) {
        try {
            return HexFormat.of()
                    .formatHex(MessageDigest.getInstance("SHA-256").digest(root.getCertificate().toByteArray()));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }
}
