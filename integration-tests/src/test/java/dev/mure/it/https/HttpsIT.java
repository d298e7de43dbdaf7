package dev.mure.it.https;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.StringValue;
import com.microsoft.playwright.Browser.NewPageOptions;
import com.microsoft.playwright.Page;
import dev.mure.it.SharedCluster;
import dev.mure.it.browser.Browser;
import dev.mure.it.traffic.RequestLoad;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.MureProcess;
import dev.mure.lab.SystemCommand;
import dev.mure.testing.ThirdPartyTools;
import dev.mure.trust.Certificates;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.SortedSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Sends unmodified clients through an agent's HTTPS port. The name {@code localhost} needs no DNS. */
@Tag("long")
@Tag("domains")
@ResourceLock(RequestLoad.EXCLUSIVE)
class HttpsIT {

    /** More than the agent's heap, so a proxy that buffered a body would fail. */
    private static final int LARGE_BODY_MEGABYTES = 300;

    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.ofProcesses(ClusterShape.of(1, 1));

    @TempDir
    static Path directory;

    private final ClusterHarness cluster = SHARED.get();
    private final String url = "https://localhost:" + cluster.httpsPort();

    @BeforeAll
    static void createService() throws IOException {
        ClusterHarness cluster = SHARED.get();
        assertThatThrownBy(() -> new Socket(InetAddress.getLoopbackAddress(), cluster.httpsPort()).close())
                .as("a cluster without domains opens no port").isInstanceOf(ConnectException.class);
        BackendProgram.addImage(cluster, "backend:1");
        cluster.cli().run("service", "create", "--name", "shop", "--health-http", "/:80", "--health-interval", "1s",
                "--health-start-period", "5m", "--health-timeout", "5m",
                "--domain", "name=localhost,target=80,tls=internal,access-log",
                "--domain", "name=localhost,path=/socket,target=81,tls=internal",
                "--domain", "name=quiet.localhost,target=80,tls=internal",
                "--domain", "name=grpc.localhost,target=82,tls=internal,protocol=h2c",
                "--domain", "name=www.localhost,redirect=localhost,tls=internal", "backend:1").succeeded();
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).ignoreExceptions().untilAsserted(() -> {
            Files.writeString(root(), cluster.cli().run("domain", "ca").succeeded());
            assertThat(curl("--location", "https://www.localhost:" + cluster.httpsPort())).startsWith("client");
        });
    }

    private static Path root() {
        return directory.resolve("root.pem");
    }

    private static String curl(String... arguments) {
        List<String> command = new ArrayList<>(List.of("curl", "--silent", "--show-error", "--fail", "--ipv4",
                "--noproxy", "*", "--cacert", root().toString()));
        command.addAll(List.of(arguments));
        return SystemCommand.run(command);
    }

    @Test
    void curlIsRedirectedToHttpsAndCannotForgeItsAddress() {
        assertThat(curl("--location", "--header", "X-Forwarded-For: 203.0.113.9", "--write-out",
                ", HTTP/%{http_version}, %{url_effective}", "http://localhost:" + cluster.httpPort() + "/cart?token=x"))
                .isEqualTo("client 127.0.0.1, HTTP/2, " + url + "/cart?token=x");
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(
                () -> assertThat(cluster.agent("a1").log()).contains("127.0.0.1 GET localhost /cart 200"));
    }

    @Test
    void transfersBodiesThatAreLargerThanTheAgentsHeap() throws Exception {
        Path file = directory.resolve("large");
        Path copy = directory.resolve("copy");
        CRC32 checksum = new CRC32();
        byte[] megabyte = new byte[1 << 20];
        Random random = new Random(1);
        try (OutputStream out = Files.newOutputStream(file)) {
            for (int i = 0; i < LARGE_BODY_MEGABYTES; i++) {
                random.nextBytes(megabyte);
                checksum.update(megabyte);
                out.write(megabyte);
            }
        }
        String expected = Files.size(file) + " " + checksum.getValue();
        assertThat(curl("--http1.1", "--upload-file", file.toString(), url + "/upload")).isEqualTo(expected);
        assertThat(uploadOverHttp2(file)).isEqualTo(expected);
        for (String version : List.of("--http1.1", "--http2")) {
            curl(version, "--output", copy.toString(), url + "/download?" + file);
            assertThat(Files.mismatch(file, copy)).isEqualTo(-1);
        }
    }

    private static SSLContext trustingTheCluster() throws Exception {
        KeyStore roots = KeyStore.getInstance(KeyStore.getDefaultType());
        roots.load(null, null);
        roots.setCertificateEntry("root", Certificates.parseAll(Files.readString(root())).getFirst());
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(roots);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, trust.getTrustManagers(), null);
        return tls;
    }

    /** Avoids curl, whose versions 7.84 to 8.4 can corrupt such an upload, or hang. */
    private String uploadOverHttp2(Path file) throws Exception {
        SSLContext tls = trustingTheCluster();
        // The JDK sends no server name without a dot by itself.
        SSLParameters parameters = tls.getDefaultSSLParameters();
        parameters.setServerNames(List.of(new SNIHostName("localhost")));
        try (HttpClient client = HttpClient.newBuilder().sslContext(tls).sslParameters(parameters).build()) {
            HttpResponse<String> response = client.send(HttpRequest.newBuilder(URI.create(url + "/upload"))
                    .timeout(Duration.ofMinutes(5)).PUT(BodyPublishers.ofFile(file)).build(), BodyHandlers.ofString());
            assertThat(response.version()).isEqualTo(HttpClient.Version.HTTP_2);
            assertThat(response.statusCode()).isEqualTo(200);
            return response.body();
        }
    }

    @Test
    void chromiumUsesHttp2WebSocketsAndServerSentEvents() {
        assumeTrue(Browser.isInstalled() || "required".equals(System.getProperty("mure.browser")), "needs Chromium");
        try (Browser browser = Browser.start()) {
            Page page = Objects.requireNonNull(browser.page().context().browser())
                    .newPage(new NewPageOptions().setIgnoreHTTPSErrors(true));
            page.setDefaultTimeout((double) ClusterHarness.CONVERGENCE_TIMEOUT.toMillis());
            page.navigate(url);
            assertThat(page.evaluate("""
                    async () => {
                      const firstMessage = (source) => new Promise((resolve, reject) => {
                        source.onmessage = (event) => resolve(event.data);
                        source.onerror = () => reject(new Error(`${source.url} failed`));
                      });
                      const socket = new WebSocket(`wss://${location.host}/socket`);
                      socket.onopen = () => socket.send('hello');
                      return [performance.getEntriesByType('navigation')[0].nextHopProtocol,
                        await firstMessage(socket), await firstMessage(new EventSource('/events'))];
                    }""")).isEqualTo(List.of("h2", "HELLO", "first"));
        }
    }

    @Test
    void grpcStreamsInBothDirectionsAndDeliversTheStatus() throws Exception {
        ManagedChannel channel = NettyChannelBuilder
                .forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), cluster.httpsPort()),
                        TlsChannelCredentials.newBuilder().trustManager(root().toFile()).build())
                .overrideAuthority("grpc.localhost")
                .build();
        try {
            BlockingClientCall<StringValue, StringValue> call = shout(channel);
            for (String text : List.of("one", "two".repeat(1_000_000))) {
                call.write(StringValue.of(text));
                assertThat(call.read()).isEqualTo(StringValue.of(text.toUpperCase(Locale.ROOT)));
            }
            call.halfClose();
            assertThat(call.read()).isNull();

            BlockingClientCall<StringValue, StringValue> failing = shout(channel);
            failing.write(StringValue.of(""));
            assertThatThrownBy(failing::read).isInstanceOf(StatusException.class)
                    .hasMessage("NOT_FOUND: nothing to shout");
        } finally {
            channel.shutdownNow();
        }
    }

    private static BlockingClientCall<StringValue, StringValue> shout(ManagedChannel channel) {
        return ClientCalls.blockingBidiStreamingCall(channel, BackendProgram.SHOUT,
                CallOptions.DEFAULT.withDeadlineAfter(ClusterHarness.CONVERGENCE_TIMEOUT));
    }

    @Test
    void passesH2spec() throws IOException {
        assumeTrue(System.getProperty("os.arch").equals("amd64"), "h2spec is only available for x86-64");
        Path archive = directory.resolve("h2spec.tar.gz");
        try (InputStream packed = HttpsIT.class.getResourceAsStream("/h2spec/2.2.0/h2spec_linux_amd64.tar.gz")) {
            Files.copy(Objects.requireNonNull(packed), archive);
        }
        String report = cluster.cli().type("cd " + directory + " && tar -xzf " + archive
                + " && ./h2spec --tls --insecure --timeout 10 --host localhost --port " + cluster.httpsPort()).out();
        Matcher summary = Pattern.compile("145 tests, ([0-9]+) passed").matcher(report);
        assertThat(summary.find()).as(report).isTrue();
        System.out.println("h2spec: " + summary.group());
        assertThat(Integer.parseInt(summary.group(1))).as(report).isGreaterThanOrEqualTo(142);
    }

    /** Together, the pending requests would need several times the agent's heap. */
    @Test
    void aFloodOfStreamsHarmsNeitherTheAgentNorItsTask() {
        assumeTrue(ThirdPartyTools.findOnPath("h2load").isPresent()
                || "required".equals(System.getProperty("mure.tools")), "needs h2load");
        long agent = cluster.agent("a1").pid();
        Map<String, SortedSet<Long>> tasks = cluster.taskProcesses();
        String address = "127.0.0.1:" + cluster.httpsPort();

        // The header is sent once per connection, and then repeated by reference.
        H2load.Result flood = H2load.run(H2load.command("https://quiet.localhost/never", address,
                List.of("--clients=500",
                        "--max-concurrent-streams=100", "--requests=50000", "--connection-inactivity-timeout=10s",
                        "--header=x-padding: " + "x".repeat(3_000), "--header=cookie: " + "y".repeat(12_000))));

        assertThat(flood.succeeded()).isZero();
        assertThat(cluster.agent("a1").log()).contains("HTTP proxy overloaded").doesNotContain("OutOf");
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).untilAsserted(() -> {
            H2load.Result after = H2load.run(H2load.command(url, address,
                    List.of("--clients=4", "--max-concurrent-streams=10", "--requests=400")));
            assertThat(after.succeeded()).as(after.output()).isEqualTo(400);
        });
        assertThat(cluster.agent("a1").pid()).isEqualTo(agent);
        assertThat(cluster.taskProcesses()).isEqualTo(tasks);
    }

    /** A busy agent finds all requests waiting, and refuses them faster than it disposes of their streams. */
    @Test
    void aBurstOfStreamsThatAreReadAtOnceDoesNotEndTheAgent() throws Exception {
        MureProcess agent = cluster.agent("a1");
        SSLContext tls = trustingTheCluster();
        Http2Headers request =
                new DefaultHttp2Headers().method("GET").scheme("https").authority("quiet.localhost").path("/never");
        for (int i = 0; i < 10; i++) {
            request.add("cookie", "y".repeat(3_000));
        }
        try (StreamBurst burst = new StreamBurst()) {
            for (int i = 0; i < 300; i++) {
                burst.connect(tls, cluster.httpsPort());
            }
            agent.pause();
            try {
                burst.send(request, 150);
            } finally {
                agent.resume();
            }
            burst.awaitProcessed();
        }

        assertThat(agent.log()).doesNotContain("OutOf");
        await().atMost(ClusterHarness.CONVERGENCE_TIMEOUT).ignoreExceptions()
                .untilAsserted(() -> assertThat(curl("--http2", url)).startsWith("client"));
    }
}
