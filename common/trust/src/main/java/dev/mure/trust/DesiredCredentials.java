package dev.mure.trust;

import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;

/**
 * What the cluster wants a node's credentials to be.
 *
 * @param role what the certificate has to say
 * @param revokedKeys SHA-256 of the node's public keys that are worthless by now, in hexadecimal digits
 * @param root empty from managers that say nothing of it
 */
public record DesiredCredentials(NodeRole role, Set<String> revokedKeys, Optional<RootStatus> root) {

    public DesiredCredentials {
        revokedKeys = Set.copyOf(revokedKeys);
    }

    /** Whether credentials need not be exchanged. */
    public boolean fits(Credentials credentials) {
        return credentials.identity().role() == role
                && !revokedKeys.contains(HexFormat.of().formatHex(credentials.keyDigest()))
                && root.filter(wanted -> !wanted.fits(credentials)).isEmpty();
    }

    /** The same once the cluster knows what the node uses. */
    DesiredCredentials knowing(Credentials credentials) {
        return new DesiredCredentials(role, revokedKeys, root.map(known -> new RootStatus(known.wanted(), known.exchanging(),
                credentials.rootDigest())));
    }
}
