package dev.mure.manager.api.enrolment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.ImmediateDecisions;
import dev.mure.manager.api.common.TestCallers;
import dev.mure.manager.api.common.TestTrust;
import dev.mure.manager.api.control.trust.JoinTokens.RotateJoinToken;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.node.DataDirectory;
import dev.mure.trust.Certificates;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.JoinToken;
import dev.mure.trust.NodeIdentity;
import dev.mure.trust.NodeRole;
import dev.mure.trust.RootCertificate;
import dev.mure.trust.enrolment.CertificateEnroller;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.Cluster;
import dev.mure.v1.ConfirmCertificateRequest;
import dev.mure.v1.ConfirmCertificateResponse;
import dev.mure.v1.EnrolmentGrpc;
import dev.mure.v1.IssueCertificateRequest;
import dev.mure.v1.IssueCertificateResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.RenewCertificateRequest;
import dev.mure.v1.RenewCertificateResponse;
import dev.mure.v1.SetManagerRole;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the issuing of node certificates, with real tokens and keys and a leader that commits immediately. */
class EnrolmentServiceTest {

    private static final String CLUSTER = "0cluster00000000000000000";
    private static final String N1 = "node100000000000000000000";
    private static final String N2 = "node200000000000000000000";

    private final TestTrust trust = new TestTrust(CLUSTER);
    private final FakeState state = new FakeState();
    private volatile Caller caller = Caller.NOBODY;
    @TempDir
    private Path dir;
    private Server server;
    private ManagedChannel channel;

    @BeforeEach
    void setUp() throws IOException {
        state.apply(Mutation.newBuilder()
                .setPutCluster(Cluster.newBuilder().setId(CLUSTER).setEpoch(3).setTrust(trust.toClusterTrust()))
                .build());
        String name = InProcessServerBuilder.generateName();
        server = InProcessServerBuilder.forName(name)
                .executor(Executors.newVirtualThreadPerTaskExecutor())
                .addService(new EnrolmentService(new ImmediateDecisions(state), trust.random,
                        InstantSource.system()))
                .intercept(TestCallers.fromHeaders(headers -> caller))
                .build()
                .start();
        channel = InProcessChannelBuilder.forName(name).build();
    }

    @AfterEach
    void tearDown() {
        channel.shutdownNow();
        server.shutdownNow();
    }

    @ParameterizedTest
    @EnumSource(NodeRole.class)
    void theTokenDeterminesTheRole(NodeRole role) throws Exception {
        Credentials credentials = join(N1, trust.token(role));
        assertThat(credentials.identity()).isEqualTo(new NodeIdentity(N1, role, CLUSTER));
        assertThat(credentials.root()).isEqualTo(trust.authority.root());
        Node node = state.current().node(N1).orElseThrow();
        assertThat(node.getName()).isEqualTo("host");
        assertThat(node.getAvailability()).isEqualTo(Node.Availability.ACTIVE);
        assertThat(node.getEnrolment().getRole()).isEqualTo(ClusterAuthority.role(role));
    }

    @Test
    void theResponseHasTheClusterEpochAndEnrolmentIndex() {
        IssueCertificateResponse response = stub().issueCertificate(request(N1, "x"));
        assertThat(response.getClusterId()).isEqualTo(CLUSTER);
        assertThat(response.getClusterEpoch()).isEqualTo(3);
        assertThat(response.getIndex()).isEqualTo(state.current().index());
    }

    @Test
    void rejectsAnInvalidToken() throws Exception {
        TestTrust other = new TestTrust(CLUSTER);
        for (String token : new String[]{"", "MURETKN-1-x", other.token(NodeRole.WORKER).text(),
            JoinToken.of(trust.authority.root(), JoinToken.newSecret(trust.random)).text()}) {
            assertThatThrownBy(() -> stub().issueCertificate(request(N1, "x").toBuilder().setToken(token).build()))
                    .isInstanceOf(StatusRuntimeException.class)
                    .hasMessageStartingWith(
                            "INVALID_ARGUMENT: a valid join token is necessary to join this cluster");
        }
        assertThat(state.current().node(N1)).isEmpty();
    }

    @Test
    void rejectsARotatedToken() throws Exception {
        JoinToken old = trust.token(NodeRole.WORKER);
        new ImmediateDecisions(state).commit(
                new RotateJoinToken(CertificateRole.CERTIFICATE_ROLE_WORKER, JoinToken.newSecret(trust.random)),
                Duration.ofSeconds(1));
        assertThatThrownBy(() -> join(N1, old)).hasMessageContaining("a valid join token is necessary");
        assertThat(join(N2, trust.token(NodeRole.MANAGER)).identity().role()).isEqualTo(NodeRole.MANAGER);
        assertThat(join(N1, ClusterAuthority.of(state.current()).token(NodeRole.WORKER)).identity().role())
                .isEqualTo(NodeRole.WORKER);
    }

    @Test
    void issuingIsIdempotent() {
        IssueCertificateRequest request = request(N1, "x");
        IssueCertificateResponse first = stub().issueCertificate(request);
        IssueCertificateResponse second = stub().issueCertificate(request);
        assertThat(second.getIndex()).isEqualTo(first.getIndex());
        assertThat(second.getRootCertificate()).isEqualTo(first.getRootCertificate());
    }

    @Test
    void rejectsTheIdOfAnotherNode() throws Exception {
        join(N1, trust.token(NodeRole.WORKER));
        assertThatThrownBy(() -> stub().issueCertificate(request(N1, "another")))
                .hasMessageContaining("ALREADY_EXISTS: node " + N1 + " is already in the cluster");
    }

    @Test
    void aManagerTokenPromotesAWorker() throws Exception {
        join(N1, trust.token(NodeRole.WORKER));
        caller = new Caller(Caller.Kind.WORKER, N1);
        IssueCertificateResponse response = stub().issueCertificate(
                request(N1, "another").toBuilder().setToken(trust.token(NodeRole.MANAGER).text()).build());
        assertThat(identity(response.getCertificate()).role()).isEqualTo(NodeRole.MANAGER);
    }

    @Test
    void aWorkerTokenDoesNotDemoteAManager() throws Exception {
        join(N1, trust.token(NodeRole.MANAGER));
        caller = new Caller(Caller.Kind.MANAGER, N1);
        assertThat(identity(stub().issueCertificate(request(N1, "x")).getCertificate()).role())
                .isEqualTo(NodeRole.MANAGER);
    }

    @Test
    void aNodeRenewsItsOwnCertificate() throws Exception {
        join(N1, trust.token(NodeRole.WORKER));
        caller = new Caller(Caller.Kind.WORKER, N1);
        assertThat(identity(renew(N1).getCertificate())).isEqualTo(new NodeIdentity(N1, NodeRole.WORKER, CLUSTER));
    }

    private void confirm(String id, RootCertificate root) {
        caller = new Caller(Caller.Kind.WORKER, id);
        ConfirmCertificateResponse _ = stub().confirmCertificate(ConfirmCertificateRequest.newBuilder()
                .setRootDigest(ByteString.copyFrom(root.digest())).build());
        caller = Caller.NOBODY;
    }

    private static IssueCertificateRequest withoutToken(IssueCertificateRequest request) {
        return request.toBuilder().clearToken().build();
    }

    /** The node cannot present its certificate, because it has expired. */
    @Test
    void aNodeRejoinsOnlyWithItsCurrentKey() throws Exception {
        IssueCertificateRequest first = request(N1, "x");
        IssueCertificateResponse _ = stub().issueCertificate(first);
        confirm(N1, trust.authority.root());
        long indexBefore = state.current().index();
        assertThat(identity(stub().issueCertificate(withoutToken(first)).getCertificate()))
                .isEqualTo(new NodeIdentity(N1, NodeRole.WORKER, CLUSTER));
        assertThat(state.current().index()).as("nothing is changed").isEqualTo(indexBefore);
        assertRejoinRejected(request(N1, "another"));
        assertRejoinRejected(request(N2, "x"));

        caller = new Caller(Caller.Kind.WORKER, N1);
        RenewCertificateResponse _ = stub().renewCertificate(RenewCertificateRequest.newBuilder()
                .setCertificateRequest(request(N1, "another").getCertificateRequest()).build());
        caller = Caller.NOBODY;
        assertRejoinRejected(first);
    }

    /** Simulates a small host that has just booted and has not synchronized its clock yet. */
    @Test
    void issuesNoCertificateWhileTheClockIsImplausible() {
        Decisions decisions = new ImmediateDecisions(state);
        EnrolmentService service = new EnrolmentService(decisions, trust.random, () -> Instant.EPOCH);
        assertThatThrownBy(() -> service.renewOwn(request(N1, "x").getCertificateRequest().toByteArray(),
                new NodeIdentity(N1, NodeRole.MANAGER, CLUSTER)))
                .hasMessageContaining("the system clock is set to 1970-01-01T00:00:00Z");
        assertThat(state.current().node(N1)).isEmpty();
    }

    @Test
    void aNodeThatMissedARootRotationCannotRejoinWithItsKey() throws Exception {
        IssueCertificateRequest first = request(N1, "x");
        IssueCertificateResponse _ = stub().issueCertificate(first);
        assertRejoinRejected(first);
        confirm(N1, new TestTrust(CLUSTER).authority.root());
        assertRejoinRejected(first);
    }

    private void assertRejoinRejected(IssueCertificateRequest request) {
        assertThatThrownBy(() -> stub().issueCertificate(withoutToken(request)))
                .hasMessageStartingWith("INVALID_ARGUMENT: a valid join token is necessary");
    }

    @Test
    void aRemovedNodeGetsNoCertificate() throws Exception {
        join(N1, trust.token(NodeRole.WORKER));
        state.apply(Mutation.newBuilder().setRemoveNode(N1).build());
        String message = "node " + N1 + " was removed from this cluster: to rejoin it needs an empty data directory";
        assertThatThrownBy(() -> stub().issueCertificate(request(N1, "x"))).hasMessage("INVALID_ARGUMENT: " + message);
        assertThatThrownBy(() -> stub().issueCertificate(withoutToken(request(N1, "x"))))
                .hasMessage("INVALID_ARGUMENT: " + message);
        caller = new Caller(Caller.Kind.WORKER, N1);
        assertThatThrownBy(() -> renew(N1)).hasMessage("FAILED_PRECONDITION: " + message);
    }

    @Test
    void aNodeMissingFromTheStateKeepsTheRoleOfItsCertificate() throws Exception {
        caller = new Caller(Caller.Kind.MANAGER, N1);
        assertThat(identity(renew(N1).getCertificate())).isEqualTo(new NodeIdentity(N1, NodeRole.MANAGER, CLUSTER));
        assertThat(state.current().node(N1)).isPresent();
    }

    @Test
    void aFormerManagerGetsAWorkerCertificate() throws Exception {
        join(N1, trust.token(NodeRole.MANAGER));
        state.apply(Mutation.newBuilder().setSetManagerRole(SetManagerRole.newBuilder().setNodeId(N1)).build());
        caller = new Caller(Caller.Kind.MANAGER, N1);
        assertThat(identity(renew(N1).getCertificate()).role()).isEqualTo(NodeRole.WORKER);
    }

    private RenewCertificateResponse renew(String nodeId) {
        return stub().renewCertificate(RenewCertificateRequest.newBuilder()
                .setCertificateRequest(request(nodeId, "x").getCertificateRequest())
                .build());
    }

    @Test
    void rejectsInvalidRequests() {
        IssueCertificateRequest valid = request(N1, "x");
        assertThatThrownBy(() -> stub().issueCertificate(valid.toBuilder().setNodeId("../n1").build()))
                .hasMessageContaining("INVALID_ARGUMENT: node id");
        assertThatThrownBy(() -> stub().issueCertificate(valid.toBuilder().setNodeName(" ").build()))
                .hasMessageContaining("INVALID_ARGUMENT: the node's name");
        assertThatThrownBy(
                () -> stub().issueCertificate(valid.toBuilder().setCertificateRequest(ByteString.EMPTY).build()))
                .hasMessageContaining("INVALID_ARGUMENT: the certificate request");
    }

    private Credentials join(String nodeId, JoinToken token) throws Exception {
        return new CertificateEnroller(new CredentialFile(DataDirectory.open(dir.resolve(nodeId)))).enroll(token,
                csr -> {
                    IssueCertificateResponse response = stub().issueCertificate(IssueCertificateRequest.newBuilder()
                            .setToken(token.text())
                            .setNodeId(nodeId)
                            .setNodeName("host")
                            .setCertificateRequest(ByteString.copyFrom(csr))
                            .build());
                    return CertificateEnroller.IssuedCertificate.parse(response.getCertificate().toByteArray(),
                            response.getRootCertificate().toByteArray(),
                            response.getOutgoingRootCertificate().toByteArray(),
                            response.getCrossCertificate().toByteArray());
                });
    }

    /** Builds a request for the key that is stored in the given directory. */
    private IssueCertificateRequest request(String nodeId, String directory) {
        ByteString[] csr = new ByteString[1];
        try {
            new CertificateEnroller(new CredentialFile(DataDirectory.open(dir.resolve(directory)))).enroll(
                    trust.token(NodeRole.WORKER),
                    request -> {
                        csr[0] = ByteString.copyFrom(request);
                        throw new IOException("only for the request");
                    });
        } catch (IOException e) {
            // Expected: thrown above, once the certificate request is captured.
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        return IssueCertificateRequest.newBuilder()
                .setToken(trust.token(NodeRole.WORKER).text())
                .setNodeId(nodeId)
                .setNodeName("host")
                .setCertificateRequest(csr[0])
                .build();
    }

    private static NodeIdentity identity(ByteString certificate) throws Exception {
        return NodeIdentity.of(Certificates.parse(certificate.toByteArray()));
    }

    private EnrolmentGrpc.EnrolmentBlockingStub stub() {
        return EnrolmentGrpc.newBlockingStub(channel);
    }
}
