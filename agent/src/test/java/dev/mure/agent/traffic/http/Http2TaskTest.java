package dev.mure.agent.traffic.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.traffic.http.Http2TestTask.Action;
import dev.mure.v1.Domain;
import dev.mure.v1.RequestCounts;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpClient.Version;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests tasks with {@code protocol=h2c} that limit their streams or end their connections. */
class Http2TaskTest extends HttpProxyFixture {

    private Http2TestTask serve(int maxStreams, Action... script) {
        Http2TestTask task = new Http2TestTask(maxStreams);
        resources.add(task);
        task.script.addAll(List.of(script));
        shop.domain.setProtocol(Domain.Protocol.H2C);
        shop.serve(remote.addTask("a", task.address()));
        return task;
    }

    private HttpRequest.Builder post(String body) {
        return shop.request("/").POST(BodyPublishers.ofString(body));
    }

    /** One client connection, so that all requests have the same event loop and thus the same pool. */
    @Test
    void opensFurtherConnectionsAtTheLimitOfStreams() throws Exception {
        Http2TestTask task = serve(10);
        HttpClient client = client(Version.HTTP_2);
        assertThat(send(client, post("first")).body()).isEqualTo("first");

        var held = Stream.generate(() -> client.sendAsync(shop.request("/hold").build(), BodyHandlers.ofInputStream()))
                .limit(35).toList();

        for (var response : held) {
            assertThat(response.get().statusCode()).isEqualTo(200);
        }
        assertThat(send(client, post("last")).body()).isEqualTo("last");
        assertThat(task.connections).hasValue(4);
    }

    @ParameterizedTest
    @EnumSource(names = {"GO_AWAY", "REFUSE_STREAM"})
    void retriesASmallRequestThatWasNotProcessed(Action action) throws Exception {
        serve(100, action, action, action);
        String body = IntStream.range(0, 10_000).mapToObj(Integer::toString).collect(Collectors.joining(","));

        assertThat(send(client(Version.HTTP_1_1), post(body)).body()).isEqualTo(body);
        assertThat(counted()).extracting(RequestCounts::getRequests, RequestCounts::getErrors).containsExactly(1L, 0L);
    }

    /** The JDK's client retries a refused stream by itself. */
    @ParameterizedTest
    @CsvSource({"HTTP_2, 200", "HTTP_1_1, 502"})
    void leavesTheRetryOfALargeRequestToTheClient(Version version, int status) throws Exception {
        serve(100, Action.GO_AWAY);

        assertThat(send(client(version), post("a".repeat(HttpLimits.RETRIED_BODY_BYTES + 1))).statusCode())
                .isEqualTo(status);
        assertThat(revisions()).allMatch(revision -> revision.getTotal().getErrors() == 0);
    }

    @Test
    void neverRetriesAPostThatMayHaveBeenProcessed() throws Exception {
        serve(100, Action.CRASH);

        assertThat(send(client(Version.HTTP_2), post("once")).statusCode()).isEqualTo(502);
        assertThat(counted().getErrors()).isEqualTo(1);
    }

    @Test
    void givesUpOnATaskThatProcessesNothing() throws Exception {
        serve(100, Collections.nCopies(20, Action.REFUSE_STREAM).toArray(Action[]::new));

        assertThat(send(client(Version.HTTP_2), post("never")).statusCode()).isEqualTo(502);
        assertThat(counted().getErrors()).isEqualTo(1);
    }

    @Test
    void anUpgradeThatTheTaskCannotUnderstandIsNotItsError() throws Exception {
        serve(100);

        try (Socket socket = shop.connect()) {
            write(socket, "GET / HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\r\n");

            assertThat(readHead(socket)).startsWith("HTTP/1.1 502");
        }
        assertThat(revisions()).allMatch(revision -> revision.getTotal().getErrors() == 0);
    }
}
