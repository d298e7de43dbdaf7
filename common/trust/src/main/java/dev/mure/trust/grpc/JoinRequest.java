package dev.mure.trust.grpc;

import com.google.protobuf.ByteString;
import dev.mure.node.DataDirectory;
import dev.mure.node.Deadline;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.TrustFailureReason;
import dev.mure.trust.CertificateEnroller;
import dev.mure.trust.JoinToken;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.WrongAuthorityException;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.EnrolmentGrpc;
import dev.mure.v1.IssueCertificateRequest;
import dev.mure.v1.IssueCertificateResponse;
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
 */
public record JoinRequest(DataDirectory directory, String nodeId, String nodeName, Optional<NodeRole> wanted,
        JoinToken token,
        List<String> managers) {

    private static final Logger log = LoggerFactory.getLogger(JoinRequest.class);

    private static final Duration ONE_CALL = Duration.ofSeconds(15);
    private static final Duration PAUSE = Duration.ofMillis(200);
    private static final Duration REMIND = Duration.ofSeconds(5);

    public JoinRequest {
        managers = List.copyOf(managers);
    }

    /**
     * Retries until the node is admitted or rejected.
     *
     * @param timeout how long to retry while no manager responds
     * @throws EnrolmentRefusedException with the reason, also after the timeout
     * @throws IOException if the data directory can't be read or written
     */
    public JoinResult join(Duration timeout) throws EnrolmentRefusedException, IOException, InterruptedException {
        Deadline deadline = Deadline.in(timeout);
        Optional<FileLock> lock = directory.lock("certificates");
        while (lock.isEmpty()) {
            if (deadline.isOver()) {
                throw new EnrolmentRefusedException("another process on " + directory.path() + " has been asking for this"
                        + " node's certificate for " + timeout.toSeconds()
                        + " s: stop it, or wait until it is through");
            }
            Thread.sleep(PAUSE);
            lock = directory.lock("certificates");
        }
        try (Channel _ = lock.get().acquiredBy()) {
            CredentialFile file = new CredentialFile(directory);
            Optional<Credentials> present = file.read();
            boolean outdated = file.isOutdatedBy(token);
            Optional<JoinResult> good = present.filter(this::suffices).map(credentials -> new JoinResult(credentials, 0, 0));
            if (good.isPresent() && !outdated) {
                return good.get();
            }
            Optional<Credentials> worthless =
                    present.filter(credentials -> outdated || !credentials.isGood(Instant.now()));
            try {
                return untilAnswered(present, worthless, new CertificateEnroller(file), deadline, timeout);
            } catch (EnrolmentRefusedException e) {
                if (good.isPresent()) {
                    log.warn("The join token is of no use, going on with the certificate that is there: {}",
                            e.getMessage());
                    return good.get();
                }
                throw e;
            }
        }
    }

    private boolean suffices(Credentials credentials) {
        return credentials.isGood(Instant.now())
                && (wanted.filter(role -> role == NodeRole.MANAGER).isEmpty()
                        || credentials.identity().role() == NodeRole.MANAGER);
    }

    /**
     * @param unusable the stored credentials, if no manager would accept them
     */
    private JoinResult untilAnswered(Optional<Credentials> present, Optional<Credentials> worthless, CertificateEnroller enrolment,
            Deadline deadline, Duration timeout)
            throws EnrolmentRefusedException, IOException, InterruptedException {
        worthless.ifPresent(credentials -> log.info("{}; asking for another one with the join token",
                credentials.isGood(Instant.now())
                        ? "The certificate is of another root than the join token"
                        : "The certificate is good from " + credentials.dates()));
        SslContext tls = present.filter(_ -> worthless.isEmpty())
                .map(credentials -> GrpcTls.client(new NodeTls(credentials)))
                .orElseGet(() -> GrpcTls.joining(token));
        Deadline remindAt = Deadline.in(REMIND);
        while (true) {
            StringJoiner why = new StringJoiner("; ");
            for (String manager : managers) {
                try {
                    return ask(enrolment, worthless, tls, manager);
                } catch (StatusRuntimeException e) {
                    refuseIfFinal(manager, e);
                    why.add(manager + TrustFailureReason.in(e).map(reason -> ": " + reason)
                            .orElseGet(() -> " answers " + line(e.getStatus())));
                }
            }
            if (deadline.isOver()) {
                throw new EnrolmentRefusedException("gave up asking for a certificate after " + timeout.toSeconds()
                        + " s: " + why + "; is a manager running there?");
            }
            if (remindAt.isOver()) {
                log.warn("Still asking for a certificate: {}", why);
                remindAt = Deadline.in(REMIND);
            }
            Thread.sleep(PAUSE);
        }
    }

    private JoinResult ask(CertificateEnroller enrolment, Optional<Credentials> worthless, SslContext tls, String manager)
            throws IOException, InterruptedException {
        ManagedChannel channel = ManagerConnection.to(manager, tls).build();
        try {
            AtomicReference<IssueCertificateResponse> answer =
                    new AtomicReference<>(IssueCertificateResponse.getDefaultInstance());
            CertificateEnroller.Signer signer = request -> {
                IssueCertificateResponse issued = EnrolmentGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(ONE_CALL.toMillis(), TimeUnit.MILLISECONDS)
                        .issueCertificate(IssueCertificateRequest.newBuilder()
                                .setToken(token.text())
                                .setNodeId(nodeId)
                                .setNodeName(nodeName)
                                .setCertificateRequest(ByteString.copyFrom(request))
                                .setRole(wanted.map(JoinRequest::role)
                                        .orElse(CertificateRole.CERTIFICATE_ROLE_UNSPECIFIED))
                                .build());
                answer.set(issued);
                return CertificateEnroller.Signed.parse(issued.getCertificate().toByteArray(),
                        issued.getRootCertificate().toByteArray(), issued.getOutgoingRootCertificate().toByteArray(),
                        issued.getCrossCertificate().toByteArray());
            };
            Credentials credentials = worthless.isPresent()
                    ? enrolment.anew(token, worthless.get(), signer)
                    : enrolment.first(token, signer);
            return new JoinResult(credentials, answer.get().getClusterEpoch(), answer.get().getIndex());
        } finally {
            channel.shutdownNow();
        }
    }

    private static CertificateRole role(NodeRole wanted) {
        return switch (wanted) {
            case WORKER -> CertificateRole.CERTIFICATE_ROLE_WORKER;
            case MANAGER -> CertificateRole.CERTIFICATE_ROLE_MANAGER;
        };
    }

    private static void refuseIfFinal(String manager, StatusRuntimeException e) throws EnrolmentRefusedException {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof WrongAuthorityException) {
                throw new EnrolmentRefusedException(manager + ": " + cause.getMessage());
            }
        }
        switch (e.getStatus().getCode()) {
            case INVALID_ARGUMENT, ALREADY_EXISTS, PERMISSION_DENIED, UNAUTHENTICATED, UNIMPLEMENTED ->
                    throw new EnrolmentRefusedException(manager + " refuses: " + e.getStatus().getDescription());
            case OK, CANCELLED, UNKNOWN, DEADLINE_EXCEEDED, NOT_FOUND, RESOURCE_EXHAUSTED, FAILED_PRECONDITION,
                    ABORTED, OUT_OF_RANGE, INTERNAL, UNAVAILABLE, DATA_LOSS -> {
                // Retryable: another manager, or the same one a little later, may succeed.
            }
        }
    }

    private static String line(Status status) {
        return status.getCode() + (status.getDescription() == null ? "" : " (" + status.getDescription() + ")");
    }
}
