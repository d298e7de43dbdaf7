package dev.mure.manager.api.enrolment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.common.TestTrust;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.node.DataDirectory;
import dev.mure.trust.CertificateAuthority;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.JoinToken;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.enrolment.CertificateEnroller;
import dev.mure.trust.enrolment.UnknownKeyException;
import dev.mure.trust.grpc.EnrolmentRejectedException;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.trust.grpc.JoinRequest;
import dev.mure.trust.grpc.JoinResult;
import dev.mure.trust.grpc.RejoinRequest;
import dev.mure.trust.grpc.RenewalCall;
import dev.mure.v1.EnrolNode;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeEnrolment;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests nodes that join and renew their certificates through a follower, over real TLS. */
class JoinRequestTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String NODE = "node100000000000000000000";

    @TempDir
    private Path dir;
    private DataDirectory directory;
    private InMemoryManager leader;
    private InMemoryManager follower;

    @BeforeEach
    void setUp() throws IOException {
        directory = DataDirectory.open(dir.resolve("node"));
        leader = new InMemoryManager("m1", new FakeState(), Duration.ofSeconds(5));
        follower = new InMemoryManager("m2", new FakeState(), Duration.ofSeconds(5));
        leader.initialise();
        leader.registerManager(follower);
        follower.decisions.leading(false);
        follower.leadership.leader = Optional.of("m1");
        follower.state.set(leader.state.current(), StateDelta.RESTORED);
    }

    @AfterEach
    void tearDown() {
        leader.close();
        follower.close();
    }

    @Test
    void aNodeJoinsOnceAndReusesItsCredentials() throws Exception {
        JoinResult joined = join(NodeRole.WORKER, token(NodeRole.WORKER));
        assertThat(joined.credentials().identity().nodeId()).isEqualTo(NODE);
        assertThat(joined.index()).isEqualTo(leader.state.current().index());
        assertThat(new CredentialFile(directory).read()).contains(joined.credentials());
        assertThat(join(NodeRole.WORKER, token(NodeRole.WORKER)).credentials()).isEqualTo(joined.credentials());
        assertThat(leader.state.current().index()).isEqualTo(joined.index());
    }

    @Test
    void aNodeHasItsAvailabilityFromTheStart() throws Exception {
        JoinResult joined = new JoinRequest(directory, NODE, "host", Optional.empty(), token(NodeRole.WORKER),
                List.of(follower.address()), Node.Availability.DRAIN).join(TIMEOUT);
        assertThat(leader.state.current().node(NODE)).map(Node::getAvailability).contains(Node.Availability.DRAIN);
        assertThat(leader.state.current().index()).isEqualTo(joined.index());
    }

    @Test
    void aManagerCannotJoinWithAWorkerToken() {
        assertThatThrownBy(() -> join(NodeRole.MANAGER, token(NodeRole.WORKER)))
                .isInstanceOf(EnrolmentRejectedException.class).hasMessageContaining("mure swarm join-token manager");
        assertThat(leader.state.current().node(NODE)).isEmpty();
    }

    @Test
    void aWorkerThatPresentsItsCertificateIsPromotedByAManagerToken() throws Exception {
        join(NodeRole.WORKER, token(NodeRole.WORKER));
        assertThat(join(NodeRole.MANAGER, token(NodeRole.MANAGER)).credentials().identity().role())
                .isEqualTo(NodeRole.MANAGER);
    }

    @Test
    void doesNotSendATokenToAnotherCluster() {
        assertThatThrownBy(
                () -> join(NodeRole.WORKER, new TestTrust(InMemoryManager.CLUSTER_ID).token(NodeRole.WORKER)))
                .isInstanceOf(EnrolmentRejectedException.class)
                .hasMessageContaining("remote CA does not match fingerprint");
    }

    @Test
    void doesNotRetryARejection() {
        JoinToken wrongSecret = JoinToken.of(InMemoryManager.TRUST.authority.root(),
                JoinToken.newSecret(InMemoryManager.TRUST.random));
        assertThatThrownBy(() -> join(NodeRole.WORKER, wrongSecret)).isInstanceOf(EnrolmentRejectedException.class)
                .hasMessageContaining("refuses: a valid join token is necessary");
    }

    @Test
    void anAgentWithAManagerTokenJoinsAsAWorker() throws Exception {
        assertThat(join(NodeRole.WORKER, token(NodeRole.MANAGER)).credentials().identity().role())
                .isEqualTo(NodeRole.WORKER);
    }

    @ParameterizedTest
    @EnumSource(NodeRole.class)
    void reissuesAnExpiredCertificateWithAToken(NodeRole role) throws Exception {
        Credentials expired = enrolExpired(role);
        Credentials reissued = join(role, token(role)).credentials();
        assertThat(reissued.identity()).isEqualTo(expired.identity());
        assertThat(reissued.isValidAt(Instant.now())).isTrue();
        assertThat(new CredentialFile(directory).read()).contains(reissued);
        assertThat(join(role, token(role)).credentials()).isEqualTo(reissued);
    }

    @Test
    void reissuesAnExpiredCertificateOnlyForTheSameKey() throws Exception {
        enrolExpired(NodeRole.WORKER);
        new CredentialFile(directory).write(expiredCredentials(NodeRole.WORKER));
        assertThatThrownBy(() -> join(NodeRole.WORKER, token(NodeRole.WORKER)))
                .isInstanceOf(EnrolmentRejectedException.class)
                .hasMessageContaining("is already in the cluster with a different key");
    }

    @ParameterizedTest
    @EnumSource(NodeRole.class)
    void aNodeThatMissedARootRotationRejoinsWithAToken(NodeRole role) throws Exception {
        Credentials outdated = enrol(role, new TestTrust(InMemoryManager.CLUSTER_ID).credentials(NODE, role));
        Credentials reissued = join(role, token(role)).credentials();
        assertThat(reissued.identity()).isEqualTo(outdated.identity());
        assertThat(reissued.root()).isEqualTo(InMemoryManager.TRUST.authority.root());
    }

    @ParameterizedTest
    @EnumSource(NodeRole.class)
    void aNodeWithAnExpiredCertificateRejoinsWithoutAToken(NodeRole role) throws Exception {
        Credentials expired = enrolExpired(role);
        Credentials reissued = new RejoinRequest(directory, List.of(follower.address())).rejoin(expired);
        assertThat(reissued.identity()).isEqualTo(expired.identity());
        assertThat(reissued.isValidAt(Instant.now())).isTrue();
        assertThat(new CredentialFile(directory).read()).contains(reissued);
    }

    @Test
    void aRemovedNodeCannotRejoinWithItsKey() throws Exception {
        Credentials expired = enrolExpired(NodeRole.WORKER);
        leader.state.apply(Mutation.newBuilder().setRemoveNode(NODE).build());
        assertThatThrownBy(() -> new RejoinRequest(directory, List.of(follower.address())).rejoin(expired))
                .isInstanceOf(UnknownKeyException.class).hasMessageContaining("was removed from this cluster");
    }

    /** The state already has a newer key, from a renewal whose response was lost. */
    @Test
    void aNodeRejoinsWithItsPreviousKeyAfterAnInterruptedRenewal() throws Exception {
        Credentials expired = enrolExpired(NodeRole.WORKER);
        leader.state.apply(Mutation.newBuilder()
                .setEnrolNode(EnrolNode.newBuilder().setNodeId(NODE).setName("host").setEnrolment(
                        NodeEnrolment.newBuilder().setRole(ClusterAuthority.role(NodeRole.WORKER))
                                .setKeyDigest(ByteString.copyFromUtf8("of a certificate that nobody has"))
                                .setPreviousKeyDigest(ByteString.copyFrom(expired.keyDigest()))))
                .build());
        assertThat(join(NodeRole.WORKER, token(NodeRole.WORKER)).credentials().identity())
                .isEqualTo(expired.identity());
    }

    @Test
    void aForeignTokenDoesNotDiscardAValidCertificate() throws Exception {
        Credentials valid = join(NodeRole.WORKER, token(NodeRole.WORKER)).credentials();
        JoinToken foreignToken = new TestTrust(InMemoryManager.CLUSTER_ID).token(NodeRole.WORKER);
        assertThat(join(NodeRole.WORKER, foreignToken).credentials()).isEqualTo(valid);
        assertThat(new CredentialFile(directory).read()).contains(valid);
    }

    /** Sets up an enrolled node whose certificate has expired. */
    private Credentials enrolExpired(NodeRole role) throws IOException {
        return enrol(role, expiredCredentials(role));
    }

    private Credentials enrol(NodeRole role, Credentials expired) throws IOException {
        new CredentialFile(directory).write(expired);
        leader.state.apply(Mutation.newBuilder()
                .setEnrolNode(EnrolNode.newBuilder().setNodeId(NODE).setName("host").setEnrolment(
                        NodeEnrolment.newBuilder().setRole(ClusterAuthority.role(role))
                                .setKeyDigest(ByteString.copyFrom(expired.keyDigest()))
                                .setRootDigest(ByteString.copyFrom(expired.root().digest()))))
                .build());
        return expired;
    }

    private static Credentials expiredCredentials(NodeRole role) {
        return InMemoryManager.TRUST.credentials(NODE, role,
                Instant.now().minus(CertificateAuthority.NODE_LIFETIME).minusSeconds(1));
    }

    @Test
    void aNodeRenewsWithItsOwnCertificate() throws Exception {
        JoinResult joined = join(NodeRole.WORKER, token(NodeRole.WORKER));
        ManagedChannel channel = NettyChannelBuilder.forTarget("dns:///" + follower.address())
                .sslContext(GrpcTls.client(new NodeTls(joined.credentials())))
                .build();
        try {
            assertThat(new CertificateEnroller(new CredentialFile(directory)).renew(joined.credentials(),
                    request -> RenewalCall.send(channel, request)).identity())
                    .isEqualTo(joined.credentials().identity());
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void theTokenDeterminesTheRoleIfNoneIsRequested() throws Exception {
        JoinResult joined = new JoinRequest(directory, NODE, "host", Optional.empty(), token(NodeRole.MANAGER),
                List.of(follower.address())).join(TIMEOUT);
        assertThat(joined.credentials().identity().role()).isEqualTo(NodeRole.MANAGER);
    }

    private JoinResult join(NodeRole requestedRole, JoinToken token) throws Exception {
        return new JoinRequest(directory, NODE, "host", Optional.of(requestedRole), token, List.of(follower.address()))
                .join(TIMEOUT);
    }

    private static JoinToken token(NodeRole role) {
        return InMemoryManager.TRUST.token(role);
    }
}
