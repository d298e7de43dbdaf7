package dev.mure.trust;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.node.DataDirectory;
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

    private static final NodeIdentity NODE = new NodeIdentity("n", NodeRole.WORKER, TestAuthority.CLUSTER);

    private static final NodeIdentity MANAGER =
            new NodeIdentity(NODE.nodeId(), NodeRole.MANAGER, TestAuthority.CLUSTER);

    private final TestAuthority cluster = new TestAuthority();
    private final Instant issued = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    private final Instant due = issued.plus(Duration.ofDays(80));
    private final AtomicInteger asked = new AtomicInteger();
    private final List<RootCertificate> told = new ArrayList<>();
    @TempDir
    private Path dir;
    private DataDirectory directory;
    private CredentialFile file;
    private Credentials first;
    private NodeTls tls;
    private Optional<String> trouble = Optional.empty();

    @BeforeEach
    void enrol() throws IOException {
        directory = DataDirectory.open(dir.resolve("node"));
        file = new CredentialFile(directory);
        first = cluster.credentials(NODE, issued);
        file.write(first);
        tls = new NodeTls(first);
    }

    private CredentialRenewal renewal(Instant now) {
        return new CredentialRenewal(directory, tls, request -> {
            asked.incrementAndGet();
            if (trouble.isPresent()) {
                throw new IOException(trouble.get());
            }
            return cluster.signer(NODE, now).sign(request);
        }, _ -> {
            throw new AssertionError("the certificate is good, and was not shown");
        }, told::add, cluster.random);
    }

    /**
     * Returns a renewal for a node whose certificate is no longer accepted. Only the signer that requires no client
     * certificate can renew it, and that signer accepts only the given key digests.
     */
    private CredentialRenewal lockedOut(Instant now, byte[]... known) {
        return new CredentialRenewal(directory, tls, _ -> {
            throw new AssertionError("nobody accepts the certificate that was shown");
        }, request -> {
            asked.incrementAndGet();
            if (trouble.isPresent()) {
                throw new IOException(trouble.get());
            }
            byte[] wanted = CertificateRequest.parse(request).keyDigest();
            if (Stream.of(known).noneMatch(key -> Arrays.equals(key, wanted))) {
                throw new UnknownKeyException("another key");
            }
            return cluster.signer(NODE, now).sign(request);
        }, told::add, cluster.random);
    }

    @ParameterizedTest
    @ValueSource(strings = {"P100D", "-PT10H"})
    void whatIsNotGoodNowIsExchangedAtOnceForTheSameKey(Duration passed) throws Exception {
        Instant now = issued.plus(passed);
        CredentialRenewal renewal = lockedOut(now, first.keyDigest());
        trouble = Optional.of("nobody leads yet");
        assertThat(renewal.step(now)).isLessThanOrEqualTo(Duration.ofSeconds(1));
        trouble = Optional.empty();
        renewal.step(now.plusSeconds(1));
        assertThat(tls.credentials().isValidAt(now)).isTrue();
        assertThat(tls.credentials().key()).isEqualTo(first.key());
        assertThat(file.read()).contains(tls.credentials());
        assertThat(renewal.keyRejected()).isNotDone();
    }

    /** The cluster has recorded the next key, but the node never received the response. */
    @Test
    void aRenewalThatWasCutOffIsTakenUp() throws Exception {
        byte[] next = Certificates.sha256(file.getOrCreateRequestKeys().getPublic().getEncoded());
        Instant late = issued.plus(Duration.ofDays(100));
        lockedOut(late, next).step(late);
        assertThat(tls.credentials().keyDigest()).isEqualTo(next);
    }

    @Test
    void whomTheClusterDoesNotKnowByItsKeyIsToldSo() throws Exception {
        Instant late = issued.plus(Duration.ofDays(100));
        CredentialRenewal renewal = lockedOut(late);
        renewal.step(late);
        assertThat(renewal.keyRejected()).isCompletedWithValue("another key");
        assertThat(tls.credentials()).isEqualTo(first);
    }

    @Test
    void clocksThatDifferMakeNoStormOfRequests() throws Exception {
        Instant late = issued.plus(Duration.ofDays(100));
        CredentialRenewal renewal = lockedOut(issued, first.keyDigest());
        renewal.step(late);
        renewal.step(late.plusSeconds(10));
        assertThat(asked).hasValue(1);
        renewal.step(late.plusSeconds(61));
        assertThat(asked).hasValue(2);
    }

    @Test
    void leavesAYoungCertificateAlone() throws Exception {
        Duration pause = renewal(issued).step(issued.plus(Duration.ofDays(40)));
        assertThat(asked).hasValue(0);
        assertThat(pause).isEqualTo(Duration.ofSeconds(5));
    }

    @Test
    void renewsWhatIsDueAndUsesIt() throws Exception {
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
        first = cluster.credentials(MANAGER, issued);
        file.write(first);
        tls.adopt(first);
        file.writeHosts(HOSTS);
    }

    @Test
    void aManagerGetsTheNamesThatItsCertificateLacks() throws Exception {
        enrolAsManagerWithoutHosts();
        CredentialRenewal renewal = new CredentialRenewal(directory, tls, cluster.signer(MANAGER, issued),
                cluster.signer(MANAGER, issued), told::add, cluster.random);
        renewal.step(issued);
        Credentials named = tls.credentials();
        assertThat(ServerNames.fromCertificate(named.certificate()).containsAll(HOSTS)).isTrue();
        renewal.step(issued.plusSeconds(10));
        assertThat(tls.credentials()).isEqualTo(named);
    }

    @Test
    void asksRarelyForNamesThatAnOlderLeaderDoesNotSign() throws Exception {
        enrolAsManagerWithoutHosts();
        CredentialRenewal renewal = new CredentialRenewal(directory, tls, request -> {
            asked.incrementAndGet();
            return new CertificateEnroller.IssuedCertificate(
                    cluster.authority.issue(CertificateRequest.parse(request).publicKey(), MANAGER,
                            cluster.random, issued),
                    cluster.authority.root(), Optional.empty());
        }, cluster.signer(MANAGER, issued), told::add, cluster.random);
        for (int second = 0; second < 3_600; second++) {
            renewal.step(issued.plusSeconds(second));
        }
        assertThat(asked).hasValueBetween(5, 12);
    }

    @Test
    void usesAFreshKey() throws Exception {
        renewal(due).step(due);
        assertThat(tls.credentials().key()).isNotEqualTo(first.key());
    }

    @Test
    void takesWhatAnotherProcessOfTheNodeRenewed() throws Exception {
        Credentials others = cluster.credentials(NODE, due);
        file.write(others);
        renewal(due).step(due);
        assertThat(tls.credentials()).isEqualTo(others);
        assertThat(asked).hasValue(0);
    }

    @Test
    void triesAgainLaterWhenNobodySigns() throws Exception {
        trouble = Optional.of("no manager answers");
        CredentialRenewal renewal = renewal(due);
        assertThat(renewal.step(due)).isEqualTo(Duration.ofSeconds(5));
        renewal.step(due.plusSeconds(4));
        assertThat(asked).hasValue(1);
        renewal.step(due.plusSeconds(5));
        renewal.step(due.plusSeconds(14));
        assertThat(asked).hasValue(2);
        assertThat(tls.credentials()).isEqualTo(first);
        trouble = Optional.empty();
        renewal.step(due.plusSeconds(15));
        assertThat(tls.credentials()).isNotEqualTo(first);
    }

    @Test
    void aClockThatWasFarAheadForAWhileDoesNotHoldItUp() throws Exception {
        trouble = Optional.of("no manager answers");
        CredentialRenewal renewal = renewal(due);
        renewal.step(due.plus(Duration.ofDays(8)));
        assertThat(asked).hasValue(1);
        trouble = Optional.empty();
        renewal.step(due);
        assertThat(asked).hasValue(2);
        assertThat(tls.credentials()).isNotEqualTo(first);
    }

    private static DesiredCredentials wanted(Credentials credentials, boolean exchanging, String known) {
        return new DesiredCredentials(NodeRole.WORKER, Set.of(),
                Optional.of(new RootStatus(credentials.rootDigest(), exchanging, known)));
    }

    @Test
    void tellsOnceWhichRootIsBehindTheCertificate() throws Exception {
        CredentialRenewal renewal = renewal(issued);
        renewal.setDesired(wanted(first, false, ""));
        renewal.step(issued);
        renewal.step(issued);
        assertThat(told).containsExactly(first.root());
        assertThat(asked).hasValue(0);
    }

    @Test
    void followsWhenTheRootIsReplaced() throws Exception {
        CertificateAuthority successor = cluster.successor();
        OutgoingRoot outgoing = cluster.authority.crossSign(successor.root(), cluster.random, issued);
        CredentialRenewal renewal = new CredentialRenewal(directory, tls,
                request -> new CertificateEnroller.IssuedCertificate(
                        successor.issue(CertificateRequest.parse(request).publicKey(), NODE, cluster.random, issued),
                        successor.root(), Optional.of(outgoing)),
                cluster.signer(NODE, issued), told::add, cluster.random);
        String newRoot = HexFormat.of().formatHex(successor.root().digest());

        renewal.setDesired(new DesiredCredentials(NodeRole.WORKER, Set.of(),
                Optional.of(new RootStatus(newRoot, true, first.rootDigest()))));
        renewal.step(issued);
        assertThat(tls.credentials().root()).isEqualTo(successor.root());
        assertThat(tls.credentials().outgoing()).contains(outgoing);
        assertThat(file.read()).contains(tls.credentials());
        assertThat(told).containsExactly(successor.root());

        renewal.setDesired(new DesiredCredentials(NodeRole.WORKER, Set.of(),
                Optional.of(new RootStatus(newRoot, false, newRoot))));
        renewal.step(issued);
        assertThat(tls.credentials().outgoing()).isEmpty();
        assertThat(file.read()).contains(tls.credentials());
        assertThat(told).hasSize(1);
    }

    /** The manager and the agent of a node are notified at the same time, so one of them finds the directory locked. */
    @Test
    void looksAgainSoonWhileItStillTrustsAReplacedRoot() throws Exception {
        CertificateAuthority successor = cluster.successor();
        Credentials renewed = cluster.credentials("n", NodeRole.WORKER, successor);
        file.write(renewed);
        tls.adopt(renewed);
        CredentialRenewal renewal = renewal(issued);
        renewal.setDesired(wanted(renewed, false, renewed.rootDigest()));
        try (FileLock _ = directory.lock("certificates").orElseThrow()) {
            assertThat(renewal.step(issued)).isLessThanOrEqualTo(Duration.ofSeconds(1));
        }
        renewal.step(issued);
        assertThat(tls.credentials().outgoing()).isEmpty();
    }

    @Test
    void takesNoCertificateOfARootThatNoTrustedOneStandsBehind() throws Exception {
        TestAuthority strangers = new TestAuthority();
        new CredentialRenewal(directory, tls, strangers.signer(NODE, due), strangers.signer(NODE, due), told::add,
                cluster.random).step(due);
        assertThat(tls.credentials()).isEqualTo(first);
    }

    @Test
    void takesNoCertificateOfAnotherNode() throws Exception {
        NodeIdentity other = new NodeIdentity("other", NodeRole.WORKER, TestAuthority.CLUSTER);
        new CredentialRenewal(directory, tls, cluster.signer(other, due), cluster.signer(other, due), told::add,
                cluster.random).step(due);
        assertThat(tls.credentials()).isEqualTo(first);
        assertThat(file.read()).contains(first);
    }
}
