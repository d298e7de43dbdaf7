package dev.mure.agent.dockerapi;

import dev.mure.node.ManagerSocket;
import dev.mure.node.UnresponsiveManager;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * This node's identity and role in the cluster.
 *
 * @param dataDir the data directory, which the agent shares with the node's manager
 * @param address the node's HOST:PORT for other agents; empty if it has none
 * @param managers the addresses of all known managers
 */
record LocalNode(Path dataDir, String id, String name, Supplier<String> address, Supplier<List<String>> managers) {

    private static final String NOT_A_MANAGER = "This node is not a swarm manager. Worker nodes can't be used to view"
            + " or modify cluster state. Please run this command on a manager node or promote the current node to a"
            + " manager.";

    /** True if the node is a manager, even while its manager process is down. */
    boolean isManager() {
        return managerSocket().isPresent() || UnresponsiveManager.LOCAL.diagnose(dataDir).isPresent();
    }

    Optional<Path> managerSocket() {
        return ManagerSocket.of(dataDir);
    }

    /** Returns the error message for a request that cannot reach a manager on this node. */
    String noManagerMessage() {
        return UnresponsiveManager.LOCAL.diagnose(dataDir).map(reason -> "This node is a swarm manager, and " + reason)
                .orElse(NOT_A_MANAGER);
    }

    /** Returns the host part of a HOST:PORT. */
    static String host(String address) {
        return address.substring(0, Math.max(0, address.lastIndexOf(':')));
    }
}
