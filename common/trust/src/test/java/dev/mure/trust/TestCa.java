package dev.mure.trust;

import dev.mure.trust.enrolment.CertificateEnroller;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.time.Instant;
import java.util.Optional;

/** A CA for tests that issues node credentials. */
public final class TestCa {

    public static final String CLUSTER = "0cluster00000000000000000";

    public final SecureRandom random = new SecureRandom();
    public final CertificateAuthority authority = CertificateAuthority.create(CLUSTER, random, Instant.now());

    Credentials credentials(String nodeId, NodeRole role) {
        return credentials(new NodeIdentity(nodeId, role, CLUSTER), Instant.now());
    }

    public Credentials credentials(NodeIdentity node, Instant issued) {
        KeyPair keys = NodeKey.generate();
        try {
            return Credentials.of(keys.getPrivate(), authority.issue(keys.getPublic(), node, random, issued),
                    authority.root());
        } catch (CertificateException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns credentials issued by a successor root during a rotation away from this one. */
    public Credentials credentials(String nodeId, NodeRole role, CertificateAuthority successor) {
        NodeIdentity node = new NodeIdentity(nodeId, role, CLUSTER);
        KeyPair keys = NodeKey.generate();
        Instant now = Instant.now();
        try {
            return Credentials.of(keys.getPrivate(), successor.issue(keys.getPublic(), node, random, now),
                    successor.root(), Optional.of(authority.crossSign(successor.root(), random, now)));
        } catch (CertificateException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Creates another CA for the same cluster. */
    public CertificateAuthority successor() {
        return CertificateAuthority.create(CLUSTER, random, Instant.now());
    }

    /** Returns a signer that signs every request, with the given node's identity. */
    public CertificateEnroller.Signer signer(NodeIdentity node, Instant now) {
        return request -> {
            CertificateRequest parsed = CertificateRequest.parse(request);
            return new CertificateEnroller.IssuedCertificate(authority.issue(parsed.publicKey(), node, parsed.names(),
                    CertificateAuthority.NODE_LIFETIME, random, now), authority.root(), Optional.empty());
        };
    }
}
