package dev.mure.agent.storage;

import dev.mure.node.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Stores the ids under which this machine has left a cluster, so that it gets its volumes back when it joins again. A
 * leave removes the containers, which would otherwise name the former node.
 */
public final class FormerNodesFile {

    /** More than one, because the machine may join another cluster in between. */
    private static final int MAX_RETAINED = 16;

    private final Path file;

    public FormerNodesFile(Path stateDirectory) {
        this.file = stateDirectory.resolve("former-nodes");
    }

    /** Returns the ids, oldest first. */
    public List<String> read() throws IOException {
        return Files.exists(file) ? Files.readAllLines(file) : List.of();
    }

    public void add(String nodeId) throws IOException {
        List<String> ids = new ArrayList<>(read());
        ids.remove(nodeId);
        ids.add(nodeId);
        DurableFiles.replace(file,
                String.join("\n", ids.subList(Math.max(0, ids.size() - MAX_RETAINED), ids.size())) + "\n");
    }
}
