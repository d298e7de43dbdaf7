package dev.mure.agent.traffic.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.mure.agent.traffic.TestNodes;
import dev.mure.agent.traffic.TestNodes.TestNode;
import dev.mure.trust.CertificateAuthority;
import dev.mure.v1.Domain;
import dev.mure.v1.HostRoute;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Routes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/** The domain {@code localhost} on one node, with a certificate that its clients trust. */
final class TestDomain {
    static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String NAME = "localhost";

    final Domain.Builder domain =
            Domain.newBuilder().setName(NAME).setTarget(TestNodes.TARGET_PORT).setTls(Domain.Tls.OFF);
    final HostRoute.Builder host = HostRoute.newBuilder().setName(NAME);
    final Route.Builder route = Route.newBuilder().setServiceId("shop");
    final X509Certificate root;
    private final TestNode node;
    private final SSLContext tls;

    TestDomain(TestNode node) throws GeneralSecurityException, IOException {
        this.node = node;
        SecureRandom random = new SecureRandom();
        CertificateAuthority authority = CertificateAuthority.createForDomains("cluster", random, Instant.now());
        host.setCertificate(ByteString.copyFrom(authority.issueForDomain(NAME, random, Instant.now()).toPem()));
        root = authority.root().certificate();
        KeyStore roots = KeyStore.getInstance(KeyStore.getDefaultType());
        roots.load(null, null);
        roots.setCertificateEntry("root", root);
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(roots);
        tls = SSLContext.getInstance("TLS");
        tls.init(null, trust.getTrustManagers(), random);
    }

    /** Routes the domain to these tasks, and waits until the ports are open. */
    void serve(RouteTarget... targets) {
        Routes routes = Routes.newBuilder()
                .addChanged(route.clone().addDomains(domain).addAllTargets(List.of(targets)))
                .addChanged(Route.newBuilder().setServiceId("host").setHost(host))
                .build();
        node.routes.accept(routes).orElseThrow().join();
        await().atMost(TIMEOUT).ignoreExceptions().until(() -> {
            connect().close();
            new Socket(InetAddress.getLoopbackAddress(), httpsPort()).close();
            return true;
        });
    }

    int httpsPort() {
        return node.httpPorts.https();
    }

    /** Opens a connection to the HTTP port. */
    Socket connect() throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.httpPorts.http());
        socket.setSoTimeout(Math.toIntExact(TIMEOUT.toMillis()));
        return socket;
    }

    /** Sends raw text to the HTTP port, and returns everything up to the end of the connection. */
    String exchange(String request) throws IOException {
        try (Socket socket = connect()) {
            socket.getOutputStream().write(request.getBytes(ISO_8859_1));
            return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
        }
    }

    /** Starts TLS on a connection to the HTTPS port, without HTTP/2. */
    Socket startTls(Socket plain) throws IOException {
        SSLSocket socket = (SSLSocket) tls.getSocketFactory().createSocket(plain, NAME, httpsPort(), false);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setServerNames(List.of(new SNIHostName(NAME)));
        socket.setSSLParameters(parameters);
        return socket;
    }

    HttpClient client(HttpClient.Version version) {
        // The JDK sends no server name without a dot by itself.
        SSLParameters parameters = tls.getDefaultSSLParameters();
        parameters.setServerNames(List.of(new SNIHostName(NAME)));
        return HttpClient.newBuilder().version(version).sslContext(tls).sslParameters(parameters).build();
    }

    HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("https://" + NAME + ':' + httpsPort() + path)).timeout(TIMEOUT);
    }
}
