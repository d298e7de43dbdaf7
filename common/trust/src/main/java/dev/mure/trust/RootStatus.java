package dev.mure.trust;

/**
 * What the cluster says of its root to a node. Digests are SHA-256 in hexadecimal digits.
 *
 * @param wanted the root that has to stand behind the node's certificate
 * @param exchanging whether the root before it is trusted as well, until all nodes have exchanged their certificates
 * @param known the root that stands behind the certificate that the node uses, as far as the cluster was told; empty if it was not
 */
public record RootStatus(String wanted, boolean exchanging, String known) {

    boolean fits(Credentials credentials) {
        return credentials.rootDigest().equals(wanted);
    }

    /** Whether the node has to go on without the root before the present one. */
    boolean ends(Credentials credentials) {
        return fits(credentials) && !exchanging && credentials.outgoing().isPresent();
    }

    /** Whether the cluster has to be told what the node has. */
    boolean lags(Credentials credentials) {
        return fits(credentials) && !credentials.rootDigest().equals(known);
    }
}
