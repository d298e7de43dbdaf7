package dev.mure.agent.traffic.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpClient.Version;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the options of a domain that change requests and responses. */
@Tag("long")
@Tag("domains")
class ProxyOptionsTest extends HttpProxyFixture {

    private static final String PAGE = "All work and no play makes Jack a dull boy.\n".repeat(10_000);

    /** Serves the page with the status and the header that the request names. */
    private void servePage() throws IOException {
        shop.domain.setCompress(true);
        shop.serve(task(remote, "a", exchange -> {
            try (exchange) {
                exchange.getResponseHeaders().set("Content-Type", "text/html; charset=utf-8");
                exchange.getResponseHeaders().set("ETag", "\"1\"");
                for (String header : exchange.getRequestHeaders().getOrDefault("Reply", List.of())) {
                    exchange.getResponseHeaders().set(header.split("=", 2)[0], header.split("=", 2)[1]);
                }
                for (String name : List.of("If-Match", "If")) {
                    exchange.getResponseHeaders().set("Seen-" + name,
                            String.valueOf(exchange.getRequestHeaders().getFirst(name)));
                }
                if ("\"1\"".equals(exchange.getRequestHeaders().getFirst("If-None-Match"))) {
                    exchange.sendResponseHeaders(304, -1);
                } else {
                    exchange.sendResponseHeaders(200, PAGE.length());
                    exchange.getResponseBody().write(PAGE.getBytes(UTF_8));
                }
            }
        }));
    }

    @ParameterizedTest
    @EnumSource(value = Version.class, names = {"HTTP_1_1", "HTTP_2"})
    void compressesTextAndRevalidatesIt(Version version) throws Exception {
        servePage();
        HttpClient client = client(version);
        HttpRequest.Builder request = shop.request("/").header("Accept-Encoding", "br, gzip;q=0.5");

        HttpResponse<byte[]> page = client.send(request.build(), BodyHandlers.ofByteArray());
        assertThat(page.statusCode()).as(() -> new String(page.body(), UTF_8)).isEqualTo(200);
        assertThat(page.body().length).isLessThan(PAGE.length() / 10);
        assertThat(new GZIPInputStream(new ByteArrayInputStream(page.body()))).hasContent(PAGE);
        assertThat(page.headers().map()).containsEntry("content-encoding", List.of("gzip"))
                .containsEntry("etag", List.of("\"1-mure-gzip\"")).containsEntry("vary", List.of("Accept-Encoding"));

        HttpResponse<String> cached = send(client, request.header("If-None-Match", "\"1-mure-gzip\""));
        assertThat(cached.statusCode()).isEqualTo(304);
        assertThat(cached.headers().map()).containsEntry("etag", List.of("\"1-mure-gzip\"")).containsKey("vary")
                .doesNotContainKey("content-encoding");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            identity    | Reply | A=b                                | true
            gzip;q=0, * | Reply | A=b                                | true
            gzip        | Range | bytes=0-                           | true
            gzip        | Reply | Content-Range=bytes 0-1/2          | false
            gzip        | Reply | Content-Type=text/event-stream     | false
            gzip        | Reply | Content-Type=application/grpc+json | false
            gzip        | Reply | Content-Type=image/png             | false
            gzip        | Reply | Content-Encoding=br                | false
            gzip        | Reply | Cache-Control=public, no-transform | false
            """)
    void passesOtherResponsesUnchanged(String codings, String name, String value, boolean varies) throws Exception {
        servePage();

        HttpResponse<String> page =
                send(client(Version.HTTP_1_1),
                        shop.request("/").header("Accept-Encoding", codings).header(name, value));

        assertThat(page.body()).isEqualTo(PAGE);
        assertThat(page.headers().allValues("ETag")).containsExactly("\"1\"");
        assertThat(page.headers().firstValue("Vary").isPresent()).isEqualTo(varies);
    }

    @Test
    void sendsEachPartOfAStreamedPageAtOnce() throws Exception {
        shop.domain.setCompress(true);
        shop.serve(rawTask("a", socket -> {
            write(socket, "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\n\r\nfirst");
            var _ = socket.getInputStream().read();
        }));

        try (InputStream body = new GZIPInputStream(client(Version.HTTP_2)
                .send(shop.request("/").header("Accept-Encoding", "gzip").build(), BodyHandlers.ofInputStream())
                .body())) {
            assertThat(body.readNBytes(5)).asString().isEqualTo("first");
        }
    }

    @Test
    void stripsThePathAndSetsHeaders() throws Exception {
        shop.domain.setPath("/api").setStripPath(true).addHeader("Strict-Transport-Security: max-age=1")
                .addHeader("Link: a").addHeader("link:b");
        shop.serve(task(remote, "a", exchange -> {
            try (exchange) {
                exchange.getResponseHeaders().set("Link", "of the task");
                exchange.getResponseHeaders().set("Seen",
                        exchange.getRequestHeaders().get("X-Forwarded-Prefix") + " " + exchange.getRequestURI());
                exchange.sendResponseHeaders(204, -1);
            }
        }));

        HttpResponse<String> response =
                send(client(Version.HTTP_2), shop.request("/api/users?a=b").header("X-Forwarded-Prefix", "/forged"));

        assertThat(response.headers().map()).containsEntry("seen", List.of("[/api] /users?a=b"))
                .containsEntry("link", List.of("a", "b"))
                .containsEntry("strict-transport-security", List.of("max-age=1"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"v1\"", "W/\"v1\"", "\"v1-gzip\"", "v1"})
    void aConditionalWriteHasTheTagThatTheTaskIssued(String tag) throws Exception {
        servePage();
        HttpClient client = client(Version.HTTP_2);
        String received =
                send(client, shop.request("/").header("Accept-Encoding", "gzip").header("Reply", "ETag=" + tag))
                        .headers().firstValue("ETag").orElseThrow();

        HttpResponse<String> write = send(client, shop.request("/").header("If-Match", received)
                .header("If", "([" + received + "])").PUT(HttpRequest.BodyPublishers.noBody()));
        HttpResponse<String> range =
                send(client, shop.request("/").header("If-Match", received).header("Range", "bytes=9-"));

        assertThat(write.headers().map()).containsEntry("seen-if-match", List.of(tag))
                .containsEntry("seen-if", List.of("([" + tag + "])"));
        assertThat(range.headers().allValues("Seen-If-Match")).containsExactly(received);
    }

    @ParameterizedTest
    @CsvSource({"200, max-age=9", "304, max-age=9", "404, no-store", "502, no-store"})
    void aConfiguredHeaderMakesNoErrorCacheable(int status, String expected) throws Exception {
        shop.domain.addHeader("cache-control: max-age=9").addHeader("CDN-Cache-Control: max-age=9")
                .addHeader("Expires: Fri, 01 Jan 2100 00:00:00 GMT").addHeader("X-Frame-Options: DENY");
        shop.serve(task(remote, "a", exchange -> {
            try (exchange) {
                if (status != 502) {
                    exchange.sendResponseHeaders(status, -1);
                }
            }
        }));

        HttpResponse<String> response = send(client(Version.HTTP_1_1), shop.request("/"));

        assertThat(response.statusCode()).isEqualTo(status);
        assertThat(response.headers().map()).containsEntry("cache-control", List.of(expected))
                .containsEntry("cdn-cache-control", List.of(expected)).containsKey("x-frame-options");
        assertThat(response.headers().firstValue("Expires").isPresent()).isEqualTo(status < 400);
    }
}
