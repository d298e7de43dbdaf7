package dev.mure.cli.command.lab;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(120)
class LoadGeneratorTest {

    @ParameterizedTest
    @CsvSource({"200, all were answered.", "302, all were answered.", "503, were not (HTTP/1.1 503)."})
    void classifiesAResponseByItsStatus(int status, String summary) throws IOException {
        assertThat(load(Duration.ofMinutes(1), exchange -> exchange.sendResponseHeaders(status, -1))).endsWith(summary);
    }

    @Test
    void anEndlessResponseCountsAsFailed() throws IOException {
        assertThat(load(Duration.ofMillis(200), exchange -> {
            exchange.sendResponseHeaders(200, 0);
            while (true) {
                exchange.getResponseBody().write("more".getBytes(US_ASCII));
            }
        })).endsWith("were not (no complete response within 200ms).");
    }

    private static String load(Duration timeout, HttpHandler service) throws IOException {
        HttpServer server =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", service);
        server.start();
        try {
            return LoadGenerator.start(server.getAddress().getPort(), timeout).stop();
        } finally {
            server.stop(0);
        }
    }
}
