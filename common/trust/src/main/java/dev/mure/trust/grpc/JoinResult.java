package dev.mure.trust.grpc;

import dev.mure.trust.Credentials;

/**
 * The result of admitting a node.
 *
 * @param clusterEpoch together with {@code index}, the state version that first includes the node, which managers that
 *     lag behind do not have yet; both are 0 if the node was admitted earlier
 */
public record JoinResult(Credentials credentials, long clusterEpoch, long index) {}
