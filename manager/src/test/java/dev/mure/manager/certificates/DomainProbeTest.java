package dev.mure.manager.certificates;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DomainProbeTest {

    private static final String TOKEN = "abc123";

    private final HttpServer server =
            HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    DomainProbeTest() throws IOException {}

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            127.0.0.1,           200, abc123,       false, ''
            127.0.0.1,           200, abc123,       true,  ''
            127.0.0.1 ::1,       200, abc123,       false, ''
            127.0.0.1,           200, echo: abc123, false, another server responds at 127.0.0.1 with status 200
            127.0.0.1 127.0.0.2, 404, abc123,       false, another server responds at 127.0.0.1 with status 404
            127.0.0.1 127.0.0.2, 200, abc123,       false, nothing responds on port PORT of 127.0.0.2
            """)
    void requiresTheTokenFromEveryAddress(String addresses, int status, String body, boolean chunked, String failure)
            throws InterruptedException {
        server.createContext("/.well-known/acme-challenge/" + TOKEN, exchange -> {
            try (exchange) {
                boolean known = "shop.test".equals(exchange.getRequestHeaders().getFirst("Host"));
                exchange.sendResponseHeaders(known ? status : 421, chunked ? 0 : body.length());
                exchange.getResponseBody().write(body.getBytes(UTF_8));
            }
        });
        server.start();
        int port = server.getAddress().getPort();

        Optional<DomainProbe.Failure> result = new DomainProbe(port).run("shop.test",
                Arrays.stream(addresses.split(" ", -1)).map(InetAddress::ofLiteral).toList(), TOKEN);

        assertThat(result.map(DomainProbe.Failure::message).orElse("")).isEqualTo(failure.replace("PORT", "" + port));
    }
}
