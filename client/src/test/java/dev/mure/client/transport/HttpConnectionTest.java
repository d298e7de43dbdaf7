package dev.mure.client.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.mure.client.transport.HttpConnection.Request;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class HttpConnectionTest {
    private ServerSocketChannel listener;
    private SocketChannel server;
    private HttpConnection connection;

    @BeforeEach
    void connect(@TempDir Path directory) throws IOException {
        HttpTarget target = HttpTarget.unix(directory.resolve("s"));
        listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(target.address());
        connection = HttpConnection.open(target, Duration.ofHours(1));
        server = listener.accept();
    }

    @AfterEach
    void close() throws IOException {
        connection.close();
        server.close();
        listener.close();
    }

    /** Sends responses ahead of their requests; {@code |} stands for CRLF. */
    private void respond(String responses) throws IOException {
        server.write(StandardCharsets.US_ASCII.encode(responses.replace("|", "\r\n")));
    }

    @Test
    void readsSuccessiveResponsesOfAnyFramingOnOneConnection() throws IOException {
        respond("HTTP/1.1 100 Continue||HTTP/1.1 200 OK|Content-Length: 3||one"
                + "HTTP/1.1 200 OK|Transfer-Encoding: chunked||1;x=y|t|2|wo|0|Trailer: z||"
                + "HTTP/1.1 204 No Content||HTTP/1.1 200 OK||four");
        server.shutdownOutput();

        for (String body : new String[]{"one", "two", "", "four"}) {
            assertThat(connection.exchange(Request.get("/")).text()).isEqualTo(body);
        }
    }

    @Test
    void aReadThatIsLargerThanTheBufferStopsAtTheEndOfItsChunk() throws IOException {
        String chunk = "0123456789".repeat(5_000);
        new Thread(new FutureTask<>(() -> {
            respond("HTTP/1.1 200 OK|Transfer-Encoding: chunked||" + ("c350|" + chunk + "|").repeat(2) + "0||");
            return null;
        })).start();
        connection.send(Request.get("/"));
        byte[] body = new byte[3 * chunk.length()];

        int size = connection.body().readNBytes(body, 0, body.length);

        assertThat(new String(body, 0, size, StandardCharsets.US_ASCII)).isEqualTo(chunk + chunk);
    }

    @ParameterizedTest
    @ValueSource(strings = {"SSH-2.0-OpenSSH|", "HTTP/1.1 2x0 OK||", "HTTP/1.1 200 OK|Content-Length: -1||",
        "HTTP/1.1 200 OK|Content-Length: 9||short", "HTTP/1.1 200 OK|Transfer-Encoding: chunked||xyz|",
        "HTTP/1.1 200 OK|Transfer-Encoding: chunked||1|a|"})
    void rejectsAMalformedOrTruncatedResponse(String response) throws IOException {
        respond(response);
        server.shutdownOutput();

        assertThatExceptionOfType(IOException.class).isThrownBy(() -> connection.exchange(Request.get("/")));
    }

    @Test
    void readsTheResponseOfAServerThatStoppedReadingTheRequest() throws IOException {
        respond("HTTP/1.1 413 Too Large|Content-Length: 0||");
        server.shutdownInput();

        assertThat(connection.exchange(Request.post("/").withJson("{}")).status()).isEqualTo(413);
    }

    @Test
    void aShorterTimeoutReplacesALongerOne() {
        connection.clearTimeout();
        connection.setTimeout(Duration.ofMillis(20));

        assertThatExceptionOfType(SocketTimeoutException.class).isThrownBy(() -> connection.exchange(Request.get("/")));
    }
}
