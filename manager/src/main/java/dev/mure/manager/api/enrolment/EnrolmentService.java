package dev.mure.manager.api.enrolment;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.common.UnaryHandler;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.planning.task.Handovers;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.trust.CertificateRequest;
import dev.mure.trust.Certificates;
import dev.mure.trust.NodeIdentity;
import dev.mure.trust.RootCertificate;
import dev.mure.trust.enrolment.CertificateEnroller;
import dev.mure.v1.ConfirmCertificateRequest;
import dev.mure.v1.ConfirmCertificateResponse;
import dev.mure.v1.EnrolmentGrpc;
import dev.mure.v1.GetStandingRequest;
import dev.mure.v1.GetStandingResponse;
import dev.mure.v1.Handover;
import dev.mure.v1.IssueCertificateRequest;
import dev.mure.v1.IssueCertificateResponse;
import dev.mure.v1.LeaveClusterRequest;
import dev.mure.v1.LeaveClusterResponse;
import dev.mure.v1.Node;
import dev.mure.v1.RenewCertificateRequest;
import dev.mure.v1.RenewCertificateResponse;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * The gRPC service that issues node certificates. Behind {@link LeaderForwarding}, calls reach this class only on the
 * leader.
 */
public final class EnrolmentService extends EnrolmentGrpc.EnrolmentImplBase {

    private static final Duration CONFIRM_OWN_TIMEOUT = Duration.ofSeconds(5);

    private final Decisions decisions;
    private final RandomGenerator random;
    private final InstantSource wallTime;

    /**
     * Creates the service of one manager.
     *
     * @param random the source of serial numbers
     * @param wallTime the clock that dates certificates
     */
    public EnrolmentService(Decisions decisions, RandomGenerator random, InstantSource wallTime) {
        this.decisions = decisions;
        this.random = random;
        this.wallTime = wallTime;
    }

    @Override
    public void issueCertificate(IssueCertificateRequest request, StreamObserver<IssueCertificateResponse> out) {
        UnaryHandler.respond(out, () -> {
            CertificateRequest csr = parse(request.getCertificateRequest());
            Instant now = CertificateTime.now(wallTime);
            EnrolmentResult result = decisions.commit(request.getToken().isEmpty()
                    ? new RejoinNode(request.getNodeId(), csr)
                    : new EnrolWithToken(request, csr, Caller.current()), LeaderForwarding.timeLeft());
            return result.response()
                    .toBuilder()
                    .setCertificate(sign(csr, result, now))
                    .setRootCertificate(result.authority().signingRoot())
                    .setOutgoingRootCertificate(result.authority().outgoingRoot())
                    .setCrossCertificate(result.authority().crossCertificate())
                    .build();
        });
    }

    @Override
    public void renewCertificate(RenewCertificateRequest request, StreamObserver<RenewCertificateResponse> out) {
        UnaryHandler.respond(out, () -> renew(request.getCertificateRequest(), Caller.current()));
    }

    @Override
    public void confirmCertificate(ConfirmCertificateRequest request,
            StreamObserver<ConfirmCertificateResponse> out) {
        ConfirmCertificate confirmation = new ConfirmCertificate(Caller.current().nodeId(), request.getRootDigest());
        UnaryHandler.respond(out, () -> decisions.commit(confirmation, LeaderForwarding.timeLeft()));
    }

    /**
     * Records which root issued this manager's own certificate. Works only on the leader.
     *
     * @throws IOException with a one-line reason if the root was not recorded
     */
    public void confirmOwn(RootCertificate root, NodeIdentity self) throws IOException, InterruptedException {
        try {
            ConfirmCertificateResponse _ = decisions.commit(
                    new ConfirmCertificate(self.nodeId(), ByteString.copyFrom(root.digest())), CONFIRM_OWN_TIMEOUT);
        } catch (RejectedException | NotLeadingException | OutcomeUnknownException e) {
            throw new IOException(Statuses.message(e), e);
        }
    }

    @Override
    public void getStanding(GetStandingRequest request, StreamObserver<GetStandingResponse> out) {
        String nodeId = Caller.current().nodeId();
        // Runs as a decision, so that a deposed leader does not respond.
        UnaryHandler.respond(out, () -> decisions.commit((pending, now) -> DecisionResult.unchanged(
                GetStandingResponse.newBuilder()
                        .setDesired(DesiredMembership.of(pending, nodeId).orElseThrow(() -> new RejectedException(
                                RejectedException.Kind.NOT_FOUND, "node " + nodeId + " is not in the cluster")))
                        .setHandover(pending.node(nodeId).map(node -> Handovers.of(pending, node))
                                .orElseGet(Handover::getDefaultInstance))
                        .addAllManagerAddresses(DesiredMembership.managers(pending))
                        .setManagerAwaited(
                                !pending.isWorker(nodeId) && pending.node(nodeId).filter(Node::hasManager).isEmpty())
                        .build()),
                LeaderForwarding.timeLeft()));
    }

    @Override
    public void leaveCluster(LeaveClusterRequest request, StreamObserver<LeaveClusterResponse> out) {
        String nodeId = Caller.current().nodeId();
        UnaryHandler.respond(out, () -> decisions.commit((pending, now) -> {
            Optional<Node> manager = pending.node(nodeId).filter(node -> node.hasManager() && !node.getLeaving());
            if (manager.isPresent()) {
                throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                        "node " + manager.get().getName()
                                + " is also a manager: make its manager leave, and the agent leaves with it");
            }
            return new LeaveCluster(nodeId, request).decide(pending, now);
        }, LeaderForwarding.timeLeft()));
    }

    private RenewCertificateResponse renew(ByteString request, Caller caller)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        CertificateRequest csr = parse(request);
        Instant now = CertificateTime.now(wallTime);
        EnrolmentResult result = decisions.commit(new RenewEnrolment(csr, caller), LeaderForwarding.timeLeft());
        return RenewCertificateResponse.newBuilder()
                .setCertificate(sign(csr, result, now))
                .setRootCertificate(result.authority().signingRoot())
                .setOutgoingRootCertificate(result.authority().outgoingRoot())
                .setCrossCertificate(result.authority().crossCertificate())
                .build();
    }

    /**
     * Signs this manager's own next certificate. Works only on the leader, and needs no connection, so it succeeds even
     * if the current certificate has expired.
     *
     * @throws IOException with a one-line reason if no certificate was issued
     */
    public CertificateEnroller.IssuedCertificate renewOwn(byte[] request, NodeIdentity self)
            throws IOException, InterruptedException {
        try {
            RenewCertificateResponse response = renew(ByteString.copyFrom(request), Caller.of(self, ByteString.EMPTY));
            return CertificateEnroller.IssuedCertificate.parse(response.getCertificate().toByteArray(),
                    response.getRootCertificate().toByteArray(), response.getOutgoingRootCertificate().toByteArray(),
                    response.getCrossCertificate().toByteArray());
        } catch (RejectedException | NotLeadingException | OutcomeUnknownException e) {
            throw new IOException(Statuses.message(e), e);
        }
    }

    private static CertificateRequest parse(ByteString der) throws RejectedException {
        try {
            return CertificateRequest.parse(der.toByteArray());
        } catch (IllegalArgumentException e) {
            throw new RejectedException(RejectedException.Kind.INVALID, Statuses.message(e));
        }
    }

    private ByteString sign(CertificateRequest csr, EnrolmentResult result, Instant now) throws RejectedException {
        return ByteString.copyFrom(Certificates.encoded(result.authority()
                .signingCa()
                .issue(csr.publicKey(), result.identity(), csr.names(), result.authority().nodeCertificateLifetime(),
                        random,
                        now)));
    }
}
