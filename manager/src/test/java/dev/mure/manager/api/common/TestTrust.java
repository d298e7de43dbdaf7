package dev.mure.manager.api.common;

import com.google.protobuf.ByteString;
import dev.mure.trust.CertificateAuthority;
import dev.mure.trust.Credentials;
import dev.mure.trust.JoinToken;
import dev.mure.trust.NodeIdentity;
import dev.mure.trust.NodeRole;
import dev.mure.trust.OperatorIdentity;
import dev.mure.trust.OperatorRole;
import dev.mure.v1.ClusterTrust;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;

/** The CA of a test cluster, which issues node and operator certificates. */
public final class TestTrust {

    public final SecureRandom random = new SecureRandom();
    public final CertificateAuthority authority;
    private final String clusterId;
    private final String workerSecret = JoinToken.newSecret(random);
    private final String managerSecret = JoinToken.newSecret(random);

    public TestTrust(String clusterId) {
        this.clusterId = clusterId;
        authority = CertificateAuthority.create(clusterId, random, Instant.now());
    }

    /** Returns the CA and the join secrets as the cluster state stores them. */
    public ClusterTrust toClusterTrust() {
        return ClusterTrust.newBuilder()
                .setRootCertificate(ByteString.copyFrom(authority.root().encoded()))
                .setRootKey(ByteString.copyFrom(authority.encodedKey()))
                .setWorkerSecret(workerSecret)
                .setManagerSecret(managerSecret)
                .build();
    }

    public JoinToken token(NodeRole role) {
        return JoinToken.of(authority.root(), role == NodeRole.WORKER ? workerSecret : managerSecret);
    }

    /** Issues an operator certificate that is valid from the given time. */
    public TestOperator operator(String name, OperatorRole role, Duration lifetime, Instant issued) {
        KeyPair keys = TestOperator.newKeys();
        return new TestOperator(keys, authority.issue(keys.getPublic(), new OperatorIdentity(name, role, clusterId),
                lifetime, random, issued), authority.root());
    }

    /** Issues an operator certificate that is valid for a day. */
    public TestOperator operator(String name, OperatorRole role) {
        return operator(name, role, Duration.ofDays(1), Instant.now());
    }

    public Credentials credentials(String nodeId, NodeRole role) {
        return credentials(nodeId, role, Instant.now());
    }

    public Credentials credentials(String nodeId, NodeRole role, Instant issued) {
        return Credentials.ofFirstManager(authority, new NodeIdentity(nodeId, role, clusterId), random, issued);
    }
}
