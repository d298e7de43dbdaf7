package dev.mure.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests with real handshakes over loopback which peers are accepted, and the identity that the server sees. */
class NodeTlsTest {

    private static final Set<NodeRole> MANAGERS = Set.of(NodeRole.MANAGER);

    private final TestAuthority cluster = new TestAuthority();
    private final NodeTls manager = new NodeTls(cluster.credentials("m1", NodeRole.MANAGER));
    private final NodeTls manager2 = new NodeTls(cluster.credentials("m2", NodeRole.MANAGER));
    private final NodeTls worker = new NodeTls(cluster.credentials("w1", NodeRole.WORKER));

    @Test
    void managersAcceptEachOther() throws Exception {
        assertThat(handshake(manager, manager.trustManager(MANAGERS), manager2, manager2.trustManager(MANAGERS)))
                .isEqualTo(new NodeIdentity("m2", NodeRole.MANAGER, TestAuthority.CLUSTER));
    }

    /**
     * All managers were down for longer than their certificates' lifetime, or a clock was wrong when the certificates
     * were issued.
     */
    @ParameterizedTest
    @ValueSource(strings = {"-P100D", "PT10H"})
    void whoIsKnownByItsKeyIsAcceptedWhateverItsCertificatesDates(Duration issued) throws Exception {
        Instant time = Instant.now().plus(issued);
        NodeTls m1 =
                new NodeTls(cluster.credentials(new NodeIdentity("m1", NodeRole.MANAGER, TestAuthority.CLUSTER), time));
        NodeTls m2 =
                new NodeTls(cluster.credentials(new NodeIdentity("m2", NodeRole.MANAGER, TestAuthority.CLUSTER), time));
        assertThat(handshake(m1, knowing(m1, m2), m2, knowing(m2, m1)))
                .isEqualTo(new NodeIdentity("m2", NodeRole.MANAGER, TestAuthority.CLUSTER));
        assertThatThrownBy(() -> handshake(m1, knowing(m1, manager), m2, knowing(m2, m1)))
                .isInstanceOf(SSLException.class).hasMessageContaining("the certificate ");
        TestAuthority strangers = new TestAuthority();
        NodeTls stranger = new NodeTls(
                strangers.credentials(new NodeIdentity("m2", NodeRole.MANAGER, TestAuthority.CLUSTER), time));
        assertThatThrownBy(() -> handshake(m1, knowing(m1, stranger), stranger, knowing(stranger, m1)))
                .isInstanceOf(SSLException.class).hasMessageContaining("not of this cluster");
    }

    private static X509ExtendedTrustManager knowing(NodeTls node, NodeTls known) {
        return node.trustManager(MANAGERS, known.credentials().certificate()::equals);
    }

    /**
     * The clock was set to 1970 when the cluster was created. Only third-party programs check a root's own validity
     * period.
     */
    @Test
    void aRootWhoseTimeIsOverIsReplacedWithoutLockingAnybodyOut() throws Exception {
        CertificateAuthority old = CertificateAuthority.create(TestAuthority.CLUSTER, cluster.random, Instant.EPOCH);
        NodeTls before = new NodeTls(Credentials.ofFirstManager(old,
                new NodeIdentity("m1", NodeRole.MANAGER, TestAuthority.CLUSTER), cluster.random, Instant.now()));
        CertificateAuthority next = cluster.successor();
        KeyPair keys = NodeKey.generate();
        NodeTls after = new NodeTls(Credentials.of(keys.getPrivate(),
                next.issue(keys.getPublic(), new NodeIdentity("m2", NodeRole.MANAGER, TestAuthority.CLUSTER),
                        cluster.random,
                        Instant.now()),
                next.root(), Optional.of(old.crossSign(next.root(), cluster.random, Instant.now()))));
        assertThat(handshake(before, before.trustManager(MANAGERS), after, after.trustManager(MANAGERS))).isNotNull();
        assertThat(handshake(after, after.trustManager(MANAGERS), before, before.trustManager(MANAGERS))).isNotNull();
    }

    @Test
    void aWorkerIsNotLetInWhereOnlyManagersAre() {
        assertThatThrownBy(
                () -> handshake(manager, manager.trustManager(MANAGERS), worker, worker.trustManager(MANAGERS)))
                .isInstanceOf(SSLException.class).hasMessageContaining("is not allowed on this endpoint");
    }

    @Test
    void aWorkerCanNotPassForAManager() {
        assertThatThrownBy(() -> handshake(worker, worker.trustManager(Set.of(NodeRole.values())), manager,
                manager.trustManager(MANAGERS))).isInstanceOf(SSLException.class);
    }

    @Test
    void nodesOfAnotherClusterAreNotLetIn() {
        NodeTls stranger = new NodeTls(new TestAuthority().credentials("m2", NodeRole.MANAGER));
        assertThatThrownBy(() -> handshake(manager, manager.trustManager(MANAGERS), stranger,
                new NodeTls(cluster.credentials("x", NodeRole.MANAGER)).trustManager(MANAGERS)))
                .isInstanceOf(SSLException.class).hasMessageContaining("not of this cluster");
    }

    @Test
    void aTokenAcceptsTheManagersOfItsClusterOnly() throws Exception {
        JoinToken token = JoinToken.of(cluster.authority.root(), JoinToken.newSecret(cluster.random));
        assertThat(handshake(manager, manager.trustManager(MANAGERS), manager2, NodeTls.trustManagerPinnedBy(token)))
                .isNotNull();
        JoinToken others =
                JoinToken.of(new TestAuthority().authority.root(), JoinToken.newSecret(cluster.random));
        assertThatThrownBy(
                () -> handshake(manager, manager.trustManager(MANAGERS), manager2,
                        NodeTls.trustManagerPinnedBy(others)))
                .isInstanceOf(SSLException.class);
    }

    @Test
    void newConnectionsUseANewCertificate() throws Exception {
        Credentials renewed = cluster.credentials("m2", NodeRole.MANAGER);
        manager2.adopt(renewed);
        assertThat(peer(manager, manager.trustManager(MANAGERS), manager2, manager2.trustManager(MANAGERS)))
                .isEqualTo(renewed.certificate());
    }

    /** Covers both directions, for every pair of certificate generations that can meet during a root rotation. */
    @Test
    void nodesOfAllGenerationsAcceptEachOtherWhileTheRootIsReplaced() throws Exception {
        CertificateAuthority successor = cluster.successor();
        // An operator-supplied CA with a different subject name.
        CertificateAuthority afterAll = CertificateAuthority.create("elsewhere", cluster.random, Instant.now());
        List<NodeTls> generations = List.of(manager,
                new NodeTls(cluster.credentials("m3", NodeRole.MANAGER, successor)),
                new NodeTls(cluster.credentials("m4", NodeRole.MANAGER, afterAll)));
        for (NodeTls server : generations) {
            for (NodeTls client : generations) {
                assertThat(handshake(server, server.trustManager(MANAGERS), client, client.trustManager(MANAGERS)))
                        .isEqualTo(client.credentials().identity());
            }
        }
    }

    @Test
    void theOldRootCountsNoMoreOnceItIsReplaced() throws Exception {
        CertificateAuthority successor = cluster.successor();
        NodeTls renewed = new NodeTls(cluster.credentials("m3", NodeRole.MANAGER, successor));
        NodeTls late = new NodeTls(cluster.credentials("m4", NodeRole.MANAGER, successor));
        renewed.adopt(renewed.credentials().withoutOutgoingRoot());
        assertThat(handshake(renewed, renewed.trustManager(MANAGERS), late, late.trustManager(MANAGERS))).isNotNull();
        assertThat(handshake(late, late.trustManager(MANAGERS), renewed, renewed.trustManager(MANAGERS))).isNotNull();
        assertThatThrownBy(
                () -> handshake(renewed, renewed.trustManager(MANAGERS), manager, manager.trustManager(MANAGERS)))
                .isInstanceOf(SSLException.class).hasMessageContaining("not of this cluster");
    }

    @Test
    void aTokenOfEitherRootAcceptsManagersWhileTheRootIsReplaced() throws Exception {
        CertificateAuthority successor = cluster.successor();
        NodeTls renewed = new NodeTls(cluster.credentials("m3", NodeRole.MANAGER, successor));
        for (RootCertificate root : List.of(cluster.authority.root(), successor.root())) {
            JoinToken token = JoinToken.of(root, JoinToken.newSecret(cluster.random));
            assertThat(
                    handshake(renewed, renewed.trustManager(MANAGERS), manager2, NodeTls.trustManagerPinnedBy(token)))
                    .isNotNull();
        }
    }

    /** The CLI and other clients have only one root, and verify with their platform's standard trust manager. */
    @Test
    void aClientThatKnowsOneOfTheRootsFollowsTheChain() throws Exception {
        CertificateAuthority successor = cluster.successor();
        NodeTls renewed = new NodeTls(cluster.credentials("m3", NodeRole.MANAGER, successor));
        for (RootCertificate root : List.of(cluster.authority.root(), successor.root())) {
            assertThat(handshake(renewed, renewed.trustManager(MANAGERS), manager2, platformTrust(root))).isNotNull();
        }
        NodeTls late = new NodeTls(renewed.credentials().withoutOutgoingRoot());
        assertThatThrownBy(() -> handshake(late, renewed.trustManager(MANAGERS), manager2,
                platformTrust(cluster.authority.root()))).isInstanceOf(SSLException.class);
    }

    private static X509ExtendedTrustManager platformTrust(RootCertificate root) throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setCertificateEntry("root", root.certificate());
        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(store);
        return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    }

    /** A cross-signed certificate counts only if the trusted root signed it. */
    @Test
    void aStrangersRootIsNotTrustedForBeingSentAlong() {
        TestAuthority strangers = new TestAuthority();
        CertificateAuthority forged = strangers.successor();
        NodeTls stranger = new NodeTls(strangers.credentials("m2", NodeRole.MANAGER, forged));
        assertThatThrownBy(() -> handshake(manager, manager.trustManager(MANAGERS), stranger,
                stranger.trustManager(MANAGERS))).isInstanceOf(SSLException.class)
                .hasMessageContaining("not of this cluster");
    }

    private static NodeIdentity handshake(NodeTls server, X509ExtendedTrustManager ofServer, NodeTls client,
            X509ExtendedTrustManager ofClient) throws Exception {
        return NodeIdentity.of(peer(server, ofServer, client, ofClient));
    }

    /**
     * Performs a handshake and returns the client's certificate as the server sees it. If either side rejects the
     * other, fails with the messages of both.
     */
    private static X509Certificate peer(NodeTls server, X509ExtendedTrustManager ofServer, NodeTls client,
            X509ExtendedTrustManager ofClient) throws Exception {
        try (SSLServerSocket listening = (SSLServerSocket) context(server.keyManager(), ofServer)
                .getServerSocketFactory().createServerSocket(0, 1, InetAddress.getLoopbackAddress());
                var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            listening.setNeedClientAuth(true);
            CompletableFuture<String> clientEnd = CompletableFuture.supplyAsync(() -> {
                try (SSLSocket socket = (SSLSocket) context(client.keyManager(), ofClient).getSocketFactory()
                        .createSocket(InetAddress.getLoopbackAddress(), listening.getLocalPort())) {
                    socket.startHandshake();
                    int _ = socket.getInputStream().read();
                    return "fine";
                } catch (IOException | GeneralSecurityException e) {
                    return String.valueOf(e.getMessage());
                }
            }, threads);
            try (SSLSocket accepted = (SSLSocket) listening.accept()) {
                accepted.startHandshake();
                accepted.getOutputStream().write(1);
                X509Certificate certificate = (X509Certificate) accepted.getSession().getPeerCertificates()[0];
                assertThat(clientEnd.join()).isEqualTo("fine");
                return certificate;
            } catch (IOException e) {
                throw new SSLException("server: " + e.getMessage() + ", client: " + clientEnd.join(), e);
            }
        }
    }

    private static SSLContext context(X509ExtendedKeyManager keys, X509ExtendedTrustManager trust)
            throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance(NodeTls.PROTOCOL);
        context.init(new KeyManager[]{keys}, new TrustManager[]{trust}, null);
        return context;
    }
}
