package dev.mure.trust.enrolment;

import dev.mure.trust.Credentials;

/**
 * The state of the cluster's root, as reported to a node. Digests are SHA-256 in hexadecimal.
 *
 * @param desiredDigest the root that must have issued the node's certificate
 * @param rotating true while the previous root is also trusted, until all nodes have renewed their certificates
 * @param confirmedDigest the issuer of the node's certificate as last confirmed to the cluster; empty if none was
 *     confirmed
 */
public record RootStatus(String desiredDigest, boolean rotating, String confirmedDigest) {

    boolean isSatisfiedBy(Credentials credentials) {
        return credentials.rootDigest().equals(desiredDigest);
    }

    /** True if the node has to stop trusting the previous root. */
    boolean shouldDropOutgoingRoot(Credentials credentials) {
        return isSatisfiedBy(credentials) && !rotating && credentials.outgoing().isPresent();
    }

    /** True if the node still has to confirm its current root to the cluster. */
    boolean needsConfirmation(Credentials credentials) {
        return isSatisfiedBy(credentials) && !credentials.rootDigest().equals(confirmedDigest);
    }
}
