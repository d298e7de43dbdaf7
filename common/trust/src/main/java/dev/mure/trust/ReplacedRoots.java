package dev.mure.trust;

import dev.mure.node.DurableFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The roots that a node no longer trusts, stored in {@code certificates/replaced-roots}. Distinguishes a stale join
 * token in the node's startup options from a token created after a root rotation that the node missed.
 *
 * @param file one digest per line, encoded as in join tokens
 */
record ReplacedRoots(Path file) {

    private static final int MAX_RETAINED = 8;

    boolean isPinnedBy(JoinToken token) throws IOException {
        return digests().stream().anyMatch(token::pins);
    }

    /** Records roots that are no longer trusted. */
    void add(List<RootCertificate> roots) throws IOException {
        List<String> digests = new ArrayList<>(digests());
        roots.stream().map(JoinToken::digestOf).filter(digest -> !digests.contains(digest)).forEach(digests::add);
        if (!roots.isEmpty()) {
            List<String> newest = digests.subList(Math.max(0, digests.size() - MAX_RETAINED), digests.size());
            DurableFile.replace(file, String.join("\n", newest) + "\n");
        }
    }

    private List<String> digests() throws IOException {
        return Files.exists(file) ? Files.readAllLines(file) : List.of();
    }
}
