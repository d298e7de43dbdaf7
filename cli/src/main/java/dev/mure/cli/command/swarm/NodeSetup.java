package dev.mure.cli.command.swarm;

import java.util.List;

/**
 * The settings with which {@code mure swarm init} or {@code join} makes this host a node.
 *
 * @param managers the managers to join, as HOST:PORT with commas; empty for a new cluster
 * @param token the join token; empty for a new cluster
 * @param availability empty for a new cluster
 * @param managerOptions the options for every start of the manager
 * @param firstStartOptions the additional options for its first start
 */
record NodeSetup(String managers, String token, String availability, List<String> managerOptions,
        List<String> firstStartOptions, List<String> agentOptions) {

    /** Identifies what a repeated command can no longer change once the node has a certificate. Holds no secret. */
    String key() {
        // Without its last part, a token names only the cluster.
        String cluster = token.substring(0, Math.max(0, token.lastIndexOf('-')));
        return managers.isEmpty() ? "init" : "join " + cluster + ' ' + availability;
    }

    /** Omits the token. */
    @Override
    public String toString() {
        return key();
    }
}
