package dev.mure.manager.api.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.api.common.TestOperator;
import dev.mure.manager.api.common.TestTrust;
import dev.mure.manager.state.limits.HttpTimeouts;
import dev.mure.manager.state.limits.Limits;
import dev.mure.trust.Certificates;
import dev.mure.trust.Credentials;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.OperatorRole;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.IssueClientCertificateRequest;
import dev.mure.v1.IssueClientCertificateResponse;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPair;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests authentication, limits and graceful shutdown of the HTTP server. */
class HttpApiServerTest extends HttpServerFixture {

    @Test
    void servesAStandardHttpClientOverTcp() throws Exception {
        try (HttpClient client = HttpClient.newBuilder()
                .sslContext(ADMIN.jdkSslContext(new NodeTls(InMemoryManager.TRUST.credentials("m2", NodeRole.MANAGER))
                        .trustManager(Set.of(NodeRole.MANAGER))))
                .build()) {
            HttpResponse<String> response = client.send(
                    HttpRequest
                            .newBuilder(
                                    URI.create("https://localhost:" + server.tcpPort() + "/mure.v1.Control/GetCluster"))
                            .header("Content-Type", "application/json")
                            .POST(HttpRequest.BodyPublishers.ofString("{}"))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
            assertThat(response.statusCode()).isEqualTo(200);
            assertThat(response.body()).contains(InMemoryManager.CLUSTER_ID);
        }
    }

    @Test
    void rejectsOversizedHeadersAndBodies() throws IOException {
        try (RawHttp client = new RawHttp(unixAddress())) {
            assertThat(client.post("/mure.v1.Control/GetCluster", "application/json",
                    " ".repeat(Limits.BODY_BYTES + 1).getBytes(StandardCharsets.UTF_8)).text())
                    .contains("resource_exhausted", "(2 MiB)");
        }
        try (RawHttp client = new RawHttp(unixAddress())) {
            assertThat(client.get("/", "X: " + "x".repeat(Limits.HTTP_HEADER_BYTES)).status()).isEqualTo(431);
        }
    }

    @Test
    void servesHealthChecksAndNotFound() throws IOException {
        try (RawHttp client = new RawHttp(unixAddress())) {
            assertThat(client.get("/health/live").text()).isEqualTo("{\"live\":true}");
            assertThat(client.get("/health/ready").text()).isEqualTo("{\"ready\":true}");
            notReadyReason = Optional.of("no leader for 7 s");
            RawHttp.FullResponse notReady = client.get("/health/ready");
            assertThat(notReady.status()).isEqualTo(503);
            assertThat(notReady.text()).isEqualTo("{\"ready\":false,\"reason\":\"no leader for 7 s\"}");
            assertThat(client.get("/health/live").status()).isEqualTo(200);
            RawHttp.FullResponse unknown = client.get("/nope");
            assertThat(unknown.status()).isEqualTo(404);
            assertThat(unknown.text()).isEqualTo("{\"code\":\"not_found\",\"message\":\"there is nothing at /nope\"}");
        }
    }

    /** The write may have been committed, so its client must receive the response. */
    @ParameterizedTest
    @CsvSource({"true", "false"})
    void completesInFlightRequestsBeforeStopping(boolean overUnixSocket) throws Exception {
        try (RawHttp idle = new RawHttp(unixAddress());
                RawHttp client = overUnixSocket ? new RawHttp(unixAddress()) : connectAs(ADMIN);
                ExecutorService executor = Executors.newSingleThreadExecutor()) {
            // The request blocks, waiting for a leader.
            manager.decisions.leading(false);
            client.send("POST", "/mure.v1.Control/CreateService", "application/proto",
                    CreateServiceRequest.newBuilder().setSpec(SpecSamples.redis("web", "redis:3.0.6")).build()
                            .toByteArray());
            assertThat(requestArrived.await(10, TimeUnit.SECONDS)).isTrue();
            // Only a response proves that the server knows the connection.
            assertThat(idle.get("/_ping").status()).isEqualTo(200);
            Future<?> stopped = executor.submit(() -> {
                server.stop(Duration.ofMinutes(1));
                return null;
            });
            assertThat(idle.isClosedByServer()).isTrue();
            assertThat(stopped).isNotDone();
            manager.decisions.leading(true);
            RawHttp.Head head = client.readHead();
            assertThat(head.status()).isEqualTo(200);
            assertThat(head.headers()).containsEntry("connection", "close");
            stopped.get(10, TimeUnit.SECONDS);
        }
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void finishesWritingResponsesBeforeStopping(boolean overUnixSocket) throws Exception {
        try (RawHttp client = overUnixSocket ? new RawHttp(unixAddress()) : connectAs(ADMIN);
                ExecutorService executor = Executors.newSingleThreadExecutor()) {
            client.send("GET", "/long", "", new byte[0]);
            RawHttp.Head head = client.readHead();
            Future<?> stopped = executor.submit(() -> {
                server.stop(Duration.ofMinutes(1));
                return null;
            });
            // The client does not read during this time.
            await().during(Duration.ofMillis(150)).until(() -> !stopped.isDone());
            assertThat(client.readBody(head).size()).isEqualTo(LARGE_BODY_BYTES);
            stopped.get(10, TimeUnit.SECONDS);
        }
    }

    @Test
    void closesOpenStreamsAfterTheShutdownTimeout() throws Exception {
        createService("web");
        try (RawHttp client = new RawHttp(unixAddress())) {
            client.send("POST", "/mure.v1.Control/WatchService", "application/connect+json",
                    envelope(utf8("{\"service\":\"web\"}")));
            RawHttp.ChunkedBody body = client.streamBody(client.readHead());
            client.readFrame(body);
            server.stop(Duration.ofMillis(100));
            assertThat(client.isClosedByServer()).isTrue();
        }
    }

    @ParameterizedTest
    @CsvSource({"Host: localhost,,200", "Host: m1:7380,,200", "Host: m1:7380,Origin: https://m1:7380,200",
        "Host: localhost:80,Origin: https://evil.example,403", "Host: localhost,Origin: null,403"})
    void rejectsCrossOriginRequestsOverTcp(String host, String origin, int status) throws IOException {
        String[] headers = origin == null ? new String[]{host} : new String[]{host, origin};
        try (RawHttp client = connectAs(ADMIN)) {
            assertThat(client.get("/health/live", headers).status()).isEqualTo(status);
        }
        try (RawHttp client = new RawHttp(unixAddress())) {
            assertThat(client.get("/health/live", headers).status()).isEqualTo(200);
        }
    }

    /** A client without a certificate from the cluster's CA gets no HTTP response at all. */
    @Test
    void requiresAClusterCertificateOverTcp() throws Exception {
        SSLContext withoutCertificate = SSLContext.getInstance("TLSv1.3");
        withoutCertificate.init(null,
                new TrustManager[]{new NodeTls(InMemoryManager.TRUST.credentials("m2", NodeRole.MANAGER))
                        .trustManager(Set.of(NodeRole.MANAGER))},
                null);
        TestOperator foreignOperator = new TestTrust(InMemoryManager.CLUSTER_ID).operator("eve", OperatorRole.ADMIN);
        SSLContext withForeignCertificate =
                new TestOperator(foreignOperator.keys(), foreignOperator.certificate(), ADMIN.root()).jdkSslContext();
        for (SSLContext context : List.of(withoutCertificate, withForeignCertificate)) {
            assertThatThrownBy(() -> {
                try (RawHttp client = new RawHttp(tcpAddress(), context)) {
                    client.get("/health/live");
                }
            }).isInstanceOf(IOException.class);
        }
        try (RawHttp plaintext = new RawHttp(tcpAddress())) {
            assertThatThrownBy(() -> plaintext.get("/health/live")).isInstanceOf(IOException.class);
        }
    }

    @Test
    void authorizesNodeCertificatesByRoleOverTcp() throws IOException {
        for (NodeRole role : NodeRole.values()) {
            Credentials node = InMemoryManager.TRUST.credentials("m1", role);
            KeyPair keys = new KeyPair(node.certificate().getPublicKey(), node.key());
            try (RawHttp client = connectAs(new TestOperator(keys, node.certificate(), node.root()))) {
                assertThat(client.post("/mure.v1.Control/ListServices", "application/json", utf8("{}")).status())
                        .isEqualTo(role == NodeRole.MANAGER ? 200 : 403);
            }
        }
    }

    @Test
    void rejectsARevokedCertificateOnAnOpenConnection() throws IOException {
        KeyPair keys = TestOperator.newKeys();
        String id = HexFormat.of().formatHex(Certificates.sha256(keys.getPublic().getEncoded())).substring(0, 12);
        try (RawHttp unix = new RawHttp(unixAddress())) {
            byte[] request = IssueClientCertificateRequest.newBuilder()
                    .setName("carol")
                    .setRole(dev.mure.v1.OperatorRole.OPERATOR_ROLE_ADMIN)
                    .setPublicKey(ByteString.copyFrom(keys.getPublic().getEncoded()))
                    .build()
                    .toByteArray();
            IssueClientCertificateResponse issued = IssueClientCertificateResponse.parseFrom(
                    unix.post("/mure.v1.Control/IssueClientCertificate", "application/proto", request).body());
            TestOperator carol = new TestOperator(keys, parse(issued.getCertificate()), ADMIN.root());
            try (RawHttp client = connectAs(carol)) {
                assertThat(client.post("/mure.v1.Control/ListServices", "application/json", utf8("{}")).status())
                        .isEqualTo(200);
                assertThat(unix.post("/mure.v1.Control/RevokeClientCertificate", "application/json",
                        utf8("{\"id\":\"" + id + "\"}")).text()).contains("\"name\":\"carol\"");
                RawHttp.FullResponse denied =
                        client.post("/mure.v1.Control/ListServices", "application/json", utf8("{}"));
                assertThat(denied.status()).isEqualTo(403);
                assertThat(denied.text()).contains("the certificate of carol was revoked");
            }
        }
    }

    private static X509Certificate parse(ByteString der) {
        try {
            return Certificates.parse(der.toByteArray());
        } catch (CertificateException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void failsToStartWithAnUnknownSocketGroup() {
        HttpApiServer.Socket socket =
                new HttpApiServer.Socket(directory.resolve("other.sock"), Optional.of("no-such-group"));
        try (HttpApiServer other = new HttpApiServer(socket, Optional.empty(), HttpTimeouts.DEFAULT, List.of())) {
            assertThatThrownBy(other::start).isInstanceOf(IOException.class)
                    .hasMessageContaining("there is no group no-such-group");
        }
        assertThat(directory.resolve("other.sock")).doesNotExist();
    }

    @Test
    void replacesAStaleSocketButNotALiveOne() throws IOException {
        Path socket = directory.resolve("mure.sock");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(socket))).isEqualTo("rw-rw----");
        try (HttpApiServer second =
                new HttpApiServer(new HttpApiServer.Socket(socket, Optional.empty()), Optional.empty(),
                        HttpTimeouts.DEFAULT,
                        List.of())) {
            assertThatThrownBy(second::start).isInstanceOf(IOException.class)
                    .hasMessageContaining("another process serves");
        }
        assertThat(socket).exists();
        server.close();
        assertThat(socket).doesNotExist();
        Files.createFile(socket);
        try (HttpApiServer third =
                new HttpApiServer(new HttpApiServer.Socket(socket, Optional.empty()), Optional.empty(),
                        HttpTimeouts.DEFAULT,
                        List.of(new HealthHandler(Optional::empty)))) {
            third.start();
            try (RawHttp client = new RawHttp(unixAddress())) {
                assertThat(client.get("/health/live").status()).isEqualTo(200);
            }
        }
    }

    @Test
    void failsToStartIfTheSocketPathIsTooLong() {
        try (HttpApiServer tooLong = new HttpApiServer(
                new HttpApiServer.Socket(directory.resolve("d".repeat(120)), Optional.empty()), Optional.empty(),
                HttpTimeouts.DEFAULT,
                List.of())) {
            assertThatThrownBy(tooLong::start).isInstanceOf(IOException.class)
                    .hasMessageContaining("choose a shorter data directory");
        }
    }
}
