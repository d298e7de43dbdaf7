package dev.mure.trust.grpc;

import com.google.protobuf.ByteString;
import dev.mure.node.DataDirectory;
import dev.mure.node.Deadline;
import dev.mure.node.SystemdNotify;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.JoinToken;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.TrustFailureReason;
import dev.mure.trust.WrongAuthorityException;
import dev.mure.trust.enrolment.CertificateEnroller;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.EnrolmentGrpc;
import dev.mure.v1.IssueCertificateRequest;
import dev.mure.v1.IssueCertificateResponse;
import dev.mure.v1.Node;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.channels.Channel;
import java.nio.channels.FileLock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Joins a node to a cluster: tries the managers in order until one admits the node, and stores the credentials in the
 * data directory. If manager and agent of a node join concurrently, one sends the request and the other waits.
 *
 * @param minRole the minimum role required; empty for whichever role the token grants
 * @param managers HOST:PORT addresses
 * @param availability the availability of the new node; unspecified for the default
 */
public record JoinRequest(DataDirectory directory, String nodeId, String nodeName, Optional<NodeRole> minRole,
        JoinToken token,
        List<String> managers, Node.Availability availability) {

    private static final Logger log = LoggerFactory.getLogger(JoinRequest.class);

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration RETRY_DELAY = Duration.ofMillis(200);
    private static final Duration WARNING_INTERVAL = Duration.ofSeconds(5);

    public JoinRequest {
        managers = List.copyOf(managers);
    }

    /** Creates a request for the default availability. */
    public JoinRequest(DataDirectory directory, String nodeId, String nodeName, Optional<NodeRole> minRole,
            JoinToken token, List<String> managers) {
        this(directory, nodeId, nodeName, minRole, token, managers, Node.Availability.AVAILABILITY_UNSPECIFIED);
    }

    /**
     * Retries until the node is admitted or rejected.
     *
     * @param timeout how long to retry while no manager responds
     * @throws EnrolmentRejectedException with the reason, also after the timeout
     * @throws IOException if the data directory can't be read or written
     */
    public JoinResult join(Duration timeout) throws EnrolmentRejectedException, IOException, InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        Optional<FileLock> lock = directory.lock("certificates");
        while (lock.isEmpty()) {
            if (deadline.isExpired()) {
                throw new EnrolmentRejectedException(
                        "another process on " + directory.path() + " has been requesting this node's certificate for "
                                + timeout.toSeconds()
                                + " s: stop it, or wait until it finishes");
            }
            Thread.sleep(RETRY_DELAY);
            lock = directory.lock("certificates");
        }
        try (Channel _ = lock.get().acquiredBy()) {
            CredentialFile file = new CredentialFile(directory);
            Optional<Credentials> stored = file.read();
            boolean outdated = file.isOutdatedBy(token);
            Optional<JoinResult> usable =
                    stored.filter(this::isSufficient).map(credentials -> new JoinResult(credentials, 0, 0));
            if (usable.isPresent() && !outdated) {
                return usable.get();
            }
            Optional<Credentials> unusable =
                    stored.filter(credentials -> outdated || !credentials.isValidAt(Instant.now()));
            try {
                return enrollWithRetries(stored, unusable, new CertificateEnroller(file), deadline, timeout);
            } catch (EnrolmentRejectedException e) {
                if (usable.isPresent()) {
                    log.warn("Join token unusable; continuing with the existing certificate: {}",
                            e.getMessage());
                    return usable.get();
                }
                throw e;
            }
        }
    }

    private boolean isSufficient(Credentials credentials) {
        return credentials.isValidAt(Instant.now())
                && (minRole.filter(role -> role == NodeRole.MANAGER).isEmpty()
                        || credentials.identity().role() == NodeRole.MANAGER);
    }

    /**
     * @param unusable the stored credentials, if no manager would accept them
     */
    private JoinResult enrollWithRetries(Optional<Credentials> stored, Optional<Credentials> unusable,
            CertificateEnroller enroller,
            Deadline deadline, Duration timeout)
            throws EnrolmentRejectedException, IOException, InterruptedException {
        unusable.ifPresent(credentials -> log.info("{}; requesting a new one with the join token",
                credentials.isValidAt(Instant.now())
                        ? "The certificate's root does not match the join token"
                        : "The certificate is only valid from " + credentials.formatValidity()));
        SslContext tls = stored.filter(_ -> unusable.isEmpty())
                .map(credentials -> GrpcTls.client(new NodeTls(credentials)))
                .orElseGet(() -> GrpcTls.joiningClient(token));
        SystemdNotify.notifyWaiting("a certificate from " + String.join(" or ", managers));
        Deadline nextWarning = Deadline.after(WARNING_INTERVAL);
        while (true) {
            StringJoiner failures = new StringJoiner("; ");
            for (String manager : managers) {
                try {
                    return enrollAt(enroller, unusable, tls, manager);
                } catch (StatusRuntimeException e) {
                    throwIfPermanent(manager, e);
                    failures.add(manager + TrustFailureReason.find(e).map(reason -> ": " + reason)
                            .orElseGet(() -> " answers " + formatStatus(e.getStatus())));
                }
            }
            if (deadline.isExpired()) {
                throw new EnrolmentRejectedException("gave up requesting a certificate after " + timeout.toSeconds()
                        + " s: " + failures + "; is a manager running there?");
            }
            if (nextWarning.isExpired()) {
                log.warn("Still requesting a certificate: {}", failures);
                SystemdNotify.notifyWaiting("a certificate: " + failures);
                nextWarning = Deadline.after(WARNING_INTERVAL);
            }
            Thread.sleep(RETRY_DELAY);
        }
    }

    private JoinResult enrollAt(CertificateEnroller enroller, Optional<Credentials> unusable, SslContext tls,
            String manager)
            throws IOException, InterruptedException {
        ManagedChannel channel = ManagerConnection.channelBuilder(manager, tls).build();
        try {
            AtomicReference<IssueCertificateResponse> response =
                    new AtomicReference<>(IssueCertificateResponse.getDefaultInstance());
            CertificateEnroller.Signer signer = request -> {
                IssueCertificateResponse issued = EnrolmentGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(CALL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .issueCertificate(IssueCertificateRequest.newBuilder()
                                .setToken(token.text())
                                .setNodeId(nodeId)
                                .setNodeName(nodeName)
                                .setAvailability(availability)
                                .setCertificateRequest(ByteString.copyFrom(request))
                                .setRole(minRole.map(JoinRequest::toProto)
                                        .orElse(CertificateRole.CERTIFICATE_ROLE_UNSPECIFIED))
                                .build());
                response.set(issued);
                return CertificateEnroller.IssuedCertificate.parse(issued.getCertificate().toByteArray(),
                        issued.getRootCertificate().toByteArray(), issued.getOutgoingRootCertificate().toByteArray(),
                        issued.getCrossCertificate().toByteArray());
            };
            Credentials credentials = unusable.isPresent()
                    ? enroller.reenroll(token, unusable.get(), signer)
                    : enroller.enroll(token, signer);
            return new JoinResult(credentials, response.get().getClusterEpoch(), response.get().getIndex());
        } finally {
            channel.shutdownNow();
        }
    }

    private static CertificateRole toProto(NodeRole minRole) {
        return switch (minRole) {
            case WORKER -> CertificateRole.CERTIFICATE_ROLE_WORKER;
            case MANAGER -> CertificateRole.CERTIFICATE_ROLE_MANAGER;
        };
    }

    private static void throwIfPermanent(String manager, StatusRuntimeException e) throws EnrolmentRejectedException {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof WrongAuthorityException) {
                throw new EnrolmentRejectedException(manager + ": " + cause.getMessage());
            }
        }
        switch (e.getStatus().getCode()) {
            case INVALID_ARGUMENT, ALREADY_EXISTS, PERMISSION_DENIED, UNAUTHENTICATED, UNIMPLEMENTED ->
                    throw new EnrolmentRejectedException(manager + " refuses: " + e.getStatus().getDescription());
            case OK, CANCELLED, UNKNOWN, DEADLINE_EXCEEDED, NOT_FOUND, RESOURCE_EXHAUSTED, FAILED_PRECONDITION,
                    ABORTED, OUT_OF_RANGE, INTERNAL, UNAVAILABLE, DATA_LOSS -> {
                // Retryable: another manager, or the same one a little later, may succeed.
            }
        }
    }

    private static String formatStatus(Status status) {
        return status.getCode() + (status.getDescription() == null ? "" : " (" + status.getDescription() + ")");
    }
}
