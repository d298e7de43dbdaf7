package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.sun.net.httpserver.HttpServer;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.node.registry.StoredLogin;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests image names without a registry against a stub engine, because no test may query the real default registry. */
@Timeout(60)
class MirroredImagesTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final Optional<StoredLogin> LOGIN = Optional.of(new StoredLogin("me", "pass", ""));

    private final List<String> logins = new CopyOnWriteArrayList<>();
    private volatile String version = "";
    private volatile String mirrors = "";
    private HttpServer engine;
    private DockerRuntime runtime;

    @BeforeEach
    void start() throws IOException {
        engine = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        engine.createContext("/", exchange -> {
            String path = exchange.getRequestURI().getPath();
            Optional.ofNullable(exchange.getRequestHeaders().getFirst("X-Registry-Auth")).ifPresent(logins::add);
            exchange.getResponseHeaders().add("Api-Version", version);
            exchange.getResponseHeaders().add("Content-Type", "application/json");
            boolean known = path.endsWith("/_ping") || path.endsWith("/info");
            byte[] response = (known
                    ? "{\"RegistryConfig\": {\"Mirrors\": [" + mirrors + "]}}"
                    : "{\"message\": \"manifest unknown: manifest unknown\"}").getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(known ? 200 : 404, response.length);
            exchange.getResponseBody().write(response);
            exchange.close();
        });
        engine.start();
        runtime = new DockerRuntime("tcp://127.0.0.1:" + engine.getAddress().getPort());
    }

    @AfterEach
    void stop() {
        runtime.close();
        engine.stop(0);
    }

    /**
     * Engines before version 25 resolve a tag only at the mirror, but pull an image that the mirror lacks from
     * elsewhere.
     */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            1.41 | "http://127.0.0.1:1/" | web:1             | INFRASTRUCTURE | the container engine queries only its mirror
            1.43 | "http://127.0.0.1:1/" | team/web:1        | INFRASTRUCTURE | the container engine queries only its mirror
            1.43 | ``                    | web:1             | IMAGE          | No such image: web:1
            1.43 | "http://127.0.0.1:1/" | 127.0.0.1:1/web:1 | IMAGE          | No such image: 127.0.0.1:1/web:1
            1.44 | "http://127.0.0.1:1/" | web:1             | IMAGE          | No such image: web:1
            """)
    void aTagMissingFromAMirrorIsNotAnImageFailureOnOlderEngines(String engineVersion, String engineMirrors,
            String image,
            ContainerRuntimeException.Kind kind, String messagePrefix) {
        version = engineVersion;
        mirrors = engineMirrors;
        assertThatExceptionOfType(ContainerRuntimeException.class)
                .isThrownBy(() -> runtime.resolveDigest(image, LOGIN, TIMEOUT))
                .withMessageStartingWith(messagePrefix).extracting(ContainerRuntimeException::kind).isEqualTo(kind);
    }

    /** Engines with the containerd image store use a login only for the registry that the login names. */
    @Test
    void aLoginUsesTheRegistryAddressThatEnginesExpect() {
        version = "1.43";
        assertThatExceptionOfType(ContainerRuntimeException.class)
                .isThrownBy(() -> runtime.resolveDigest("web:1", LOGIN, TIMEOUT));
        assertThat(new String(Base64.getUrlDecoder().decode(logins.getFirst()), StandardCharsets.UTF_8))
                .contains("\"serveraddress\":\"https://index.docker.io/v1/\"");
    }
}
