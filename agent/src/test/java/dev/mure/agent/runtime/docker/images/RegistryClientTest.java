package dev.mure.agent.runtime.docker.images;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.mure.agent.json.JsonView;
import dev.mure.agent.runtime.docker.images.RegistryEndpoints.Endpoint;
import dev.mure.node.registry.ImageName;
import dev.mure.node.registry.StoredLogin;
import dev.mure.v1.ImageDetails;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.HttpsURLConnection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Covers two features of hosted registries that docker-registry lacks: bearer tokens, and blobs on another server. */
class RegistryClientTest {

    private static final String CONFIG = """
            {"architecture":"arm64","os":"linux","config":{"Volumes":{"/data":{}}}}""";

    /** The Authorization header and the body of the last request, by path. */
    private final Map<String, String> lastRequests = new ConcurrentHashMap<>();
    private HttpServer registry;
    private HttpServer storage;
    private String manifest;
    private volatile String blob = CONFIG;

    @BeforeEach
    void start() throws Exception {
        manifest = "{\"config\":{\"digest\":\"" + digest(CONFIG) + "\"}}";
        storage = startServer();
        storage.createContext("/blob", exchange -> respond(exchange, 200, blob));
        registry = startServer();
        registry.createContext("/token", exchange -> respond(exchange, 200, "{\"access_token\":\"granted\"}"));
        registry.createContext("/v2/team/web/", exchange -> {
            if (!"Bearer granted".equals(exchange.getRequestHeaders().getFirst("Authorization"))) {
                exchange.getResponseHeaders().add("WWW-Authenticate",
                        "Bearer realm=\"" + url(registry) + "token\",service=\"test\"");
                respond(exchange, 401, "{}");
            } else if (exchange.getRequestURI().getPath().contains("/blobs/")) {
                exchange.getResponseHeaders().add("Location", url(storage) + "blob");
                respond(exchange, 307, "{}");
            } else {
                respond(exchange, 200, manifest);
            }
        });
    }

    @AfterEach
    void stop() {
        registry.stop(0);
        storage.stop(0);
    }

    @Test
    void getsATokenAndDoesNotSendItToTheBlobStorage() throws Exception {
        assertThat(fetchDetails(new StoredLogin("me", "secret", "")).getVolumesList()).containsExactly("/data");
        assertThat(lastRequests).containsEntry("/token", "Basic bWU6c2VjcmV0").containsEntry("/blob", "");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"Test":["CMD-SHELL","curl localhost"]} | true
            {"Test":["NONE"]}                       | false
            {"Interval":5}                          | false
            null                                    | false
            """)
    void readsWhetherTheImageHasAHealthCheck(String check, boolean expected) throws Exception {
        byte[] config = ("{\"config\":{\"Healthcheck\":" + check + "}}").getBytes(StandardCharsets.UTF_8);

        assertThat(ImageJson.details(JsonView.parse(config)).getHealthCheck()).isEqualTo(expected);
    }

    @Test
    void exchangesAnIdentityToken() throws Exception {
        assertThat(fetchDetails(new StoredLogin("", "", "identity")).getPlatforms(0).getArchitecture())
                .isEqualTo("arm64");
        assertThat(lastRequests.get("/token")).contains("scope=repository%3Ateam%2Fweb%3Apull",
                "refresh_token=identity");
    }

    @Test
    void rejectsContentWithTheWrongDigest() {
        blob = CONFIG.replace("/data", "/other");
        assertThatIOException().isThrownBy(() -> fetchDetails(new StoredLogin("me", "secret", "")))
                .withMessageContaining("does not match its digest");
    }

    @Test
    void usesPlainHttpOnlyWhereTheEngineDoes() throws IOException {
        String config = """
                "RegistryConfig":{"InsecureRegistryCIDRs":["::1/128","127.0.0.0/8"],
                  "IndexConfigs":{"192.0.2.1:5000":{"Secure":false}},"Mirrors":["https://192.0.2.9"]}""";
        assertThat(schemes("127.0.0.1:5000", config)).containsExactly("https", "http");
        assertThat(schemes("192.0.2.1:5000", config)).containsExactly("https", "http");
        assertThat(schemes("192.0.2.2:5000", config)).containsExactly("https");
        assertThat(schemes("192.0.2.2:5000", config + ",\"HttpsProxy\":\"http://192.0.2.3\"")).isEmpty();
        assertThat(endpoints(ImageName.parse("web").registry(), config))
                .containsExactly(new Endpoint(URI.create("https://192.0.2.9/"), false));
    }

    private static List<String> schemes(String registry, String info) throws IOException {
        return endpoints(registry, info).stream().map(endpoint -> endpoint.url().getScheme()).toList();
    }

    private static List<Endpoint> endpoints(String registry, String info) throws IOException {
        return RegistryEndpoints.of(registry, JsonView.parse(('{' + info + '}').getBytes(UTF_8)));
    }

    private ImageDetails fetchDetails(StoredLogin login) throws Exception {
        return new RegistryClient(url(registry), ImageName.parse("localhost:1/team/web:1@" + digest(manifest)),
                Optional.of(login), HttpsURLConnection.getDefaultSSLSocketFactory(), Duration.ofMinutes(1))
                .fetchDetails();
    }

    private void respond(HttpExchange exchange, int status, String body) throws IOException {
        try (exchange) {
            lastRequests.put(exchange.getRequestURI().getPath(),
                    Objects.requireNonNullElse(exchange.getRequestHeaders().getFirst("Authorization"), "")
                            + new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            exchange.sendResponseHeaders(status, body.length());
            exchange.getResponseBody().write(body.getBytes(UTF_8));
        }
    }

    private static HttpServer startServer() throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.start();
        return server;
    }

    private static URI url(HttpServer server) {
        return URI.create("http://localhost:" + server.getAddress().getPort() + '/');
    }

    private static String digest(String content) throws Exception {
        byte[] hash = MessageDigest.getInstance("SHA-256").digest(content.getBytes(UTF_8));
        return "sha256:" + HexFormat.of().formatHex(hash);
    }
}
