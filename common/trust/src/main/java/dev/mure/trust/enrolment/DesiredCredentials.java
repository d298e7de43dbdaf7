package dev.mure.trust.enrolment;

import dev.mure.trust.Credentials;
import dev.mure.trust.NodeRole;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;

/**
 * The cluster's requirements for a node's credentials.
 *
 * @param role the role that the certificate must have
 * @param revokedKeys SHA-256 digests of the node's revoked public keys, in hexadecimal
 * @param root empty if the manager does not report it
 */
public record DesiredCredentials(NodeRole role, Set<String> revokedKeys, Optional<RootStatus> root) {

    public DesiredCredentials {
        revokedKeys = Set.copyOf(revokedKeys);
    }

    /** True if the credentials do not have to be replaced. */
    public boolean isSatisfiedBy(Credentials credentials) {
        return credentials.identity().role() == role
                && !revokedKeys.contains(HexFormat.of().formatHex(credentials.keyDigest()))
                && root.filter(status -> !status.isSatisfiedBy(credentials)).isEmpty();
    }

    /** Returns a copy in which the root of these credentials is confirmed to the cluster. */
    DesiredCredentials withConfirmedRoot(Credentials credentials) {
        return new DesiredCredentials(role, revokedKeys,
                root.map(status -> new RootStatus(status.desiredDigest(), status.rotating(),
                        credentials.rootDigest())));
    }
}
