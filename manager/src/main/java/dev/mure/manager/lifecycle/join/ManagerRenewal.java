package dev.mure.manager.lifecycle.join;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.enrolment.DesiredMembership;
import dev.mure.manager.api.enrolment.EnrolmentService;
import dev.mure.manager.api.forwarding.ManagerChannels;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.DataDirectory;
import dev.mure.node.RestartingLoop;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.enrolment.CertificateEnroller;
import dev.mure.trust.enrolment.CredentialRenewal;
import dev.mure.trust.enrolment.DesiredCredentials;
import dev.mure.trust.enrolment.UnknownKeyException;
import dev.mure.trust.grpc.ConfirmationCall;
import dev.mure.trust.grpc.DesiredCredentialsCall;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.trust.grpc.ReissueCall;
import dev.mure.trust.grpc.RenewalCall;
import io.grpc.Channel;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a running manager's certificate valid and as the cluster wants it. The leader signs its own certificate; a
 * follower calls the leader. The desired credentials come from this manager's own state, the only source it can rely on.
 */
public final class ManagerRenewal implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ManagerRenewal.class);

    /** Rate-limits the checks, because a node may change often while its desired credentials rarely do. */
    private static final Duration MIN_CHECK_INTERVAL = Duration.ofMillis(100);

    private final String nodeId;
    private final AppliedState state;
    private final Supplier<List<String>> otherManagers;
    private final ManagerChannels anonymousChannels;
    private final CredentialRenewal renewal;
    private final Thread thread = Thread.ofVirtual().name("desired-credentials").unstarted(this::run);
    private Optional<DesiredCredentials> lastPublished = Optional.empty();

    /** A follower calls {@code ownServer}, this manager's gRPC server, which forwards to the leader. */
    public ManagerRenewal(DataDirectory directory, NodeTls tls, AppliedState state, BooleanSupplier isLeader,
            EnrolmentService enrolment, Supplier<Channel> ownServer, Supplier<List<String>> otherManagers,
            RandomGenerator random) {
        this.nodeId = tls.credentials().identity().nodeId();
        this.state = state;
        this.otherManagers = otherManagers;
        anonymousChannels = new ManagerChannels(GrpcTls.anonymousClient(tls), System::nanoTime);
        CertificateEnroller.Signer renew = request -> isLeader.getAsBoolean()
                ? enrolment.renewOwn(request, tls.credentials().identity())
                : RenewalCall.send(ownServer.get(), request);
        CertificateEnroller.Signer reissue = request -> isLeader.getAsBoolean()
                ? enrolment.renewOwn(request, tls.credentials().identity())
                : reissueViaOtherManager(request);
        renewal = new CredentialRenewal(directory, tls, renew, reissue, root -> {
            if (isLeader.getAsBoolean()) {
                enrolment.confirmOwn(root, tls.credentials().identity());
            } else {
                ConfirmationCall.send(ownServer.get(), root);
            }
        }, random);
    }

    public void start() {
        thread.start();
    }

    /** Completes with the reason when the cluster refuses to replace this manager's invalid certificate. */
    public CompletableFuture<String> keyRejected() {
        return renewal.keyRejected();
    }

    @Override
    public void close() {
        thread.interrupt();
        anonymousChannels.close();
    }

    /**
     * Requests a certificate from the other managers in order, without presenting one. This manager's own server is
     * unusable while its certificate is not valid, as are the servers of other managers that have no valid certificate
     * yet.
     */
    private CertificateEnroller.IssuedCertificate reissueViaOtherManager(byte[] request) throws IOException {
        String lastFailure = "no other manager is known";
        for (String manager : otherManagers.get()) {
            try {
                return ReissueCall.send(anonymousChannels.to(manager), nodeId, request);
            } catch (UnknownKeyException e) {
                throw e;
            } catch (IOException e) {
                lastFailure = manager + ": " + e.getMessage();
            }
        }
        throw new IOException(lastFailure);
    }

    private void run() {
        Thread renewalThread = renewal.start();
        new RestartingLoop(this::followDesiredCredentials, log::error).run();
        renewalThread.interrupt();
    }

    private void followDesiredCredentials() {
        try (AppliedState.ChangeSubscription changes = state.subscribe("own membership",
                delta -> delta.cluster() || delta.nodes().contains(nodeId) || delta.restored())) {
            publish(state.current());
            while (true) {
                changes.next().ifPresent(change -> publish(change.state()));
                Thread.sleep(MIN_CHECK_INTERVAL);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Ignores a demotion: a demoted manager stops first, and gets its worker certificate afterwards. */
    private void publish(ClusterState current) {
        Optional<DesiredCredentials> desired = DesiredMembership.of(current, nodeId)
                .flatMap(DesiredCredentialsCall::parse)
                .filter(credentials -> credentials.role() == NodeRole.MANAGER);
        if (!desired.equals(lastPublished)) {
            lastPublished = desired;
            desired.ifPresent(renewal::setDesired);
        }
    }
}
