package dev.mure.trust.enrolment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.node.DataDirectory;
import dev.mure.trust.CertificateAuthority;
import dev.mure.trust.CertificateRequest;
import dev.mure.trust.Certificates;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.NodeIdentity;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.OutgoingRoot;
import dev.mure.trust.RootCertificate;
import dev.mure.trust.ServerNames;
import dev.mure.trust.TestCa;
import java.io.IOException;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CredentialRenewalTest {

    private static final NodeIdentity NODE = new NodeIdentity("n", NodeRole.WORKER, TestCa.CLUSTER);

    private static final NodeIdentity MANAGER =
            new NodeIdentity(NODE.nodeId(), NodeRole.MANAGER, TestCa.CLUSTER);

    private final TestCa cluster = new TestCa();
    private final Instant issued = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    private final Instant due = issued.plus(Duration.ofDays(80));
    private final AtomicInteger requestCount = new AtomicInteger();
    private final List<RootCertificate> reportedRoots = new ArrayList<>();
    @TempDir
    private Path dir;
    private DataDirectory directory;
    private CredentialFile file;
    private Credentials initial;
    private NodeTls tls;
    private Optional<String> signerError = Optional.empty();

    @BeforeEach
    void enrol() throws IOException {
        directory = DataDirectory.open(dir.resolve("node"));
        file = new CredentialFile(directory);
        initial = cluster.credentials(NODE, issued);
        file.write(initial);
        tls = new NodeTls(initial);
    }

    private CredentialRenewal renewal(Instant now) {
        return new CredentialRenewal(directory, tls, request -> {
            requestCount.incrementAndGet();
            if (signerError.isPresent()) {
                throw new IOException(signerError.get());
            }
            return cluster.signer(NODE, now).sign(request);
        }, _ -> {
            throw new AssertionError("the certificate is valid, but was not presented");
        }, reportedRoots::add, cluster.random);
    }

    /**
     * Returns a renewal for a node whose certificate is no longer accepted. Only the signer that requires no client
     * certificate can renew it, and that signer accepts only the given key digests.
     */
    private CredentialRenewal lockedOutRenewal(Instant now, byte[]... known) {
        return new CredentialRenewal(directory, tls, _ -> {
            throw new AssertionError("no peer accepts the presented certificate");
        }, request -> {
            requestCount.incrementAndGet();
            if (signerError.isPresent()) {
                throw new IOException(signerError.get());
            }
            byte[] requestedKey = CertificateRequest.parse(request).keyDigest();
            if (Stream.of(known).noneMatch(key -> Arrays.equals(key, requestedKey))) {
                throw new UnknownKeyException("another key");
            }
            return cluster.signer(NODE, now).sign(request);
        }, reportedRoots::add, cluster.random);
    }

    @ParameterizedTest
    @ValueSource(strings = {"P100D", "-PT10H"})
    void reissuesAnInvalidCertificateImmediatelyForTheSameKey(Duration elapsed) throws Exception {
        Instant now = issued.plus(elapsed);
        CredentialRenewal renewal = lockedOutRenewal(now, initial.keyDigest());
        signerError = Optional.of("nobody leads yet");
        assertThat(renewal.step(now)).isLessThanOrEqualTo(Duration.ofSeconds(1));
        signerError = Optional.empty();
        renewal.step(now.plusSeconds(1));
        assertThat(tls.credentials().isValidAt(now)).isTrue();
        assertThat(tls.credentials().key()).isEqualTo(initial.key());
        assertThat(file.read()).contains(tls.credentials());
        assertThat(renewal.keyRejected()).isNotDone();
    }

    @Test
    void aPossibleCloneRenewsOnlyOnceItHasTheNode() throws Exception {
        CredentialRenewal renewal = renewal(due);
        renewal.step(due, false);
        assertThat(requestCount).hasValue(0);

        renewal.step(due, true);
        assertThat(tls.credentials().key()).isNotEqualTo(initial.key());
    }

    /** Without a valid certificate, it could not learn that it has been given the node. */
    @Test
    void aPossibleCloneGetsAnExpiredCertificateReissuedForTheSameKey() throws Exception {
        Instant afterExpiry = issued.plus(Duration.ofDays(100));
        lockedOutRenewal(afterExpiry, initial.keyDigest()).step(afterExpiry, false);
        assertThat(tls.credentials().isValidAt(afterExpiry)).isTrue();
        assertThat(tls.credentials().key()).isEqualTo(initial.key());
    }

    /** The cluster has recorded the next key, but the node never received the response. */
    @Test
    void resumesAnInterruptedRenewal() throws Exception {
        byte[] nextKey = Certificates.sha256(file.getOrCreateRequestKeys().getPublic().getEncoded());
        Instant afterExpiry = issued.plus(Duration.ofDays(100));
        lockedOutRenewal(afterExpiry, nextKey).step(afterExpiry);
        assertThat(tls.credentials().keyDigest()).isEqualTo(nextKey);
    }

    @Test
    void reportsThatTheClusterDoesNotRecognizeTheKey() throws Exception {
        Instant afterExpiry = issued.plus(Duration.ofDays(100));
        CredentialRenewal renewal = lockedOutRenewal(afterExpiry);
        renewal.step(afterExpiry);
        assertThat(renewal.keyRejected()).isCompletedWithValue("another key");
        assertThat(tls.credentials()).isEqualTo(initial);
    }

    @Test
    void clockSkewCausesNoRequestStorm() throws Exception {
        Instant afterExpiry = issued.plus(Duration.ofDays(100));
        CredentialRenewal renewal = lockedOutRenewal(issued, initial.keyDigest());
        renewal.step(afterExpiry);
        renewal.step(afterExpiry.plusSeconds(10));
        assertThat(requestCount).hasValue(1);
        renewal.step(afterExpiry.plusSeconds(61));
        assertThat(requestCount).hasValue(2);
    }

    @Test
    void doesNotRenewBeforeItIsDue() throws Exception {
        Duration delay = renewal(issued).step(issued.plus(Duration.ofDays(40)));
        assertThat(requestCount).hasValue(0);
        assertThat(delay).isEqualTo(Duration.ofSeconds(5));
    }

    @Test
    void renewsWhenDueAndUsesTheNewCertificate() throws Exception {
        renewal(due).step(due);
        assertThat(tls.credentials().certificate().getNotAfter().toInstant())
                .isEqualTo(due.plus(CertificateAuthority.NODE_LIFETIME));
        assertThat(file.read()).contains(tls.credentials());
    }

    private static final ServerNames HOSTS = ServerNames.of(List.of("manager1", "10.0.0.1"));

    /**
     * Simulates a certificate issued by an older version, or before another host name was configured for the manager.
     */
    private void enrolAsManagerWithoutHosts() throws IOException {
        initial = cluster.credentials(MANAGER, issued);
        file.write(initial);
        tls.adopt(initial);
        file.writeHosts(HOSTS);
    }

    @Test
    void renewsAManagerCertificateThatLacksHostNames() throws Exception {
        enrolAsManagerWithoutHosts();
        CredentialRenewal renewal = new CredentialRenewal(directory, tls, cluster.signer(MANAGER, issued),
                cluster.signer(MANAGER, issued), reportedRoots::add, cluster.random);
        renewal.step(issued);
        Credentials withHosts = tls.credentials();
        assertThat(ServerNames.fromCertificate(withHosts.certificate()).containsAll(HOSTS)).isTrue();
        renewal.step(issued.plusSeconds(10));
        assertThat(tls.credentials()).isEqualTo(withHosts);
    }

    @Test
    void usesAFreshKey() throws Exception {
        renewal(due).step(due);
        assertThat(tls.credentials().key()).isNotEqualTo(initial.key());
    }

    @Test
    void adoptsCredentialsRenewedByAnotherProcess() throws Exception {
        Credentials renewedElsewhere = cluster.credentials(NODE, due);
        file.write(renewedElsewhere);
        renewal(due).step(due);
        assertThat(tls.credentials()).isEqualTo(renewedElsewhere);
        assertThat(requestCount).hasValue(0);
    }

    @Test
    void retriesWithBackoffWhenSigningFails() throws Exception {
        signerError = Optional.of("no manager answers");
        CredentialRenewal renewal = renewal(due);
        assertThat(renewal.step(due)).isEqualTo(Duration.ofSeconds(5));
        renewal.step(due.plusSeconds(4));
        assertThat(requestCount).hasValue(1);
        renewal.step(due.plusSeconds(5));
        renewal.step(due.plusSeconds(14));
        assertThat(requestCount).hasValue(2);
        assertThat(tls.credentials()).isEqualTo(initial);
        signerError = Optional.empty();
        renewal.step(due.plusSeconds(15));
        assertThat(tls.credentials()).isNotEqualTo(initial);
    }

    @Test
    void temporaryClockJumpDoesNotDelayTheRetry() throws Exception {
        signerError = Optional.of("no manager answers");
        CredentialRenewal renewal = renewal(due);
        renewal.step(due.plus(Duration.ofDays(8)));
        assertThat(requestCount).hasValue(1);
        signerError = Optional.empty();
        renewal.step(due);
        assertThat(requestCount).hasValue(2);
        assertThat(tls.credentials()).isNotEqualTo(initial);
    }

    private static DesiredCredentials desired(Credentials credentials, boolean rotating, String known) {
        return new DesiredCredentials(NodeRole.WORKER, Set.of(),
                Optional.of(new RootStatus(credentials.rootDigest(), rotating, known)));
    }

    @Test
    void reportsTheCertificatesRootOnce() throws Exception {
        CredentialRenewal renewal = renewal(issued);
        renewal.setDesired(desired(initial, false, ""));
        renewal.step(issued);
        renewal.step(issued);
        assertThat(reportedRoots).containsExactly(initial.root());
        assertThat(requestCount).hasValue(0);
    }

    @Test
    void followsARootRotation() throws Exception {
        CertificateAuthority successor = cluster.successor();
        OutgoingRoot outgoing = cluster.authority.crossSign(successor.root(), cluster.random, issued);
        CredentialRenewal renewal = new CredentialRenewal(directory, tls,
                request -> new CertificateEnroller.IssuedCertificate(
                        successor.issue(CertificateRequest.parse(request).publicKey(), NODE, cluster.random, issued),
                        successor.root(), Optional.of(outgoing)),
                cluster.signer(NODE, issued), reportedRoots::add, cluster.random);
        String newRoot = HexFormat.of().formatHex(successor.root().digest());

        renewal.setDesired(new DesiredCredentials(NodeRole.WORKER, Set.of(),
                Optional.of(new RootStatus(newRoot, true, initial.rootDigest()))));
        renewal.step(issued);
        assertThat(tls.credentials().root()).isEqualTo(successor.root());
        assertThat(tls.credentials().outgoing()).contains(outgoing);
        assertThat(file.read()).contains(tls.credentials());
        assertThat(reportedRoots).containsExactly(successor.root());

        renewal.setDesired(new DesiredCredentials(NodeRole.WORKER, Set.of(),
                Optional.of(new RootStatus(newRoot, false, newRoot))));
        renewal.step(issued);
        assertThat(tls.credentials().outgoing()).isEmpty();
        assertThat(file.read()).contains(tls.credentials());
        assertThat(reportedRoots).hasSize(1);
    }

    /** The manager and the agent of a node are notified at the same time, so one of them finds the directory locked. */
    @Test
    void retriesSoonWhileItStillTrustsTheOldRoot() throws Exception {
        CertificateAuthority successor = cluster.successor();
        Credentials renewed = cluster.credentials("n", NodeRole.WORKER, successor);
        file.write(renewed);
        tls.adopt(renewed);
        CredentialRenewal renewal = renewal(issued);
        renewal.setDesired(desired(renewed, false, renewed.rootDigest()));
        try (FileLock _ = directory.lock("certificates").orElseThrow()) {
            assertThat(renewal.step(issued)).isLessThanOrEqualTo(Duration.ofSeconds(1));
        }
        renewal.step(issued);
        assertThat(tls.credentials().outgoing()).isEmpty();
    }

    @Test
    void rejectsACertificateFromAnUntrustedRoot() throws Exception {
        TestCa foreignCa = new TestCa();
        new CredentialRenewal(directory, tls, foreignCa.signer(NODE, due), foreignCa.signer(NODE, due),
                reportedRoots::add,
                cluster.random).step(due);
        assertThat(tls.credentials()).isEqualTo(initial);
    }

    @Test
    void rejectsACertificateOfAnotherNode() throws Exception {
        NodeIdentity other = new NodeIdentity("other", NodeRole.WORKER, TestCa.CLUSTER);
        new CredentialRenewal(directory, tls, cluster.signer(other, due), cluster.signer(other, due),
                reportedRoots::add,
                cluster.random).step(due);
        assertThat(tls.credentials()).isEqualTo(initial);
        assertThat(file.read()).contains(initial);
    }
}
