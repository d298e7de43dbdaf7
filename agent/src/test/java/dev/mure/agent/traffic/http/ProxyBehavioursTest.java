package dev.mure.agent.traffic.http;

import static io.netty.handler.codec.http.HttpMethod.GET;
import static io.netty.handler.codec.http.HttpMethod.POST;
import static io.netty.handler.codec.http.HttpVersion.HTTP_1_1;
import static io.netty.handler.codec.http.LastHttpContent.EMPTY_LAST_CONTENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchIOException;
import static org.junit.jupiter.api.DynamicContainer.dynamicContainer;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http2.Http2Error;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.DynamicNode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.slf4j.LoggerFactory;

/**
 * The table of what tasks and clients do, and what must come of it. Each row runs on every {@link ProxyPath}, so that
 * no path can lack a rule.
 */
@Tag("long")
@Tag("domains")
class ProxyBehavioursTest {
    private static final int PART_BYTES = 64 << 10;
    /** More than the buffers between a client and a task hold. */
    private static final int LARGE_PARTS = 320;

    private interface Behaviour {
        void check(ProxyPath path) throws Exception;
    }

    // --- Retries and errors

    @TestFactory
    Stream<DynamicNode> aGetThatTheTaskAlwaysAbortsRunsTwice() {
        return onEveryPath(path -> {
            HttpPeer client = path.serve((task, _) -> {
                if (path.runs.get() == 1) {
                    task.send(response(200));
                } else {
                    task.abort();
                }
            });
            assertThat(status(client, request(GET))).isEqualTo(200);

            assertThat(status(client, request(GET))).isEqualTo(502);
            assertThat(path.runs).hasValue(1 + 2);
            // With HTTP/1.1, the first abort looks like the close of an idle connection.
            assertThat(path.errors()).isEqualTo(path.h2c ? 2 : 1);
        });
    }

    @TestFactory
    Stream<DynamicNode> anAbortIsAnErrorAlthoughTheRetrySucceeds() {
        return onEveryPath(path -> {
            HttpPeer client = path.serve((task, _) -> {
                if (path.runs.get() == 1) {
                    task.abort();
                } else {
                    task.send(response(200));
                }
            });

            assertThat(status(client, request(GET))).isEqualTo(200);
            assertThat(path.errors()).isEqualTo(1);
        });
    }

    @TestFactory
    Stream<DynamicNode> anAbortedPostIsNotRepeated() {
        return onEveryPath(path -> {
            HttpPeer client = path.serve((task, _) -> task.abort());

            assertThat(status(client, request(POST))).isEqualTo(502);
            assertThat(path.runs).hasValue(1);
            assertThat(path.errors()).isEqualTo(1);
        });
    }

    @TestFactory
    Stream<DynamicNode> theTimeoutCoversAllRetries() {
        return onEveryPath(path -> {
            path.shop.domain.getTimeoutBuilder().setSeconds(1);
            HttpPeer client = path.serve((task, _) -> {
                work(Duration.ofMillis(700));
                if (path.runs.get() == 1) {
                    task.abort();
                } else {
                    task.send(response(200));
                }
            });

            assertThat(status(client, request(GET))).isEqualTo(504);
        });
    }

    @TestFactory
    Stream<DynamicNode> theTimeoutCoversTheRetriesOfARefusedBody() {
        return on(path -> path.h2c, path -> {
            path.shop.domain.getTimeoutBuilder().setSeconds(1);
            HttpPeer client = path.serve((task, _) -> {
                work(Duration.ofMillis(400));
                task.end(Http2Error.REFUSED_STREAM);
            });
            client.send(upload(1), part(), EMPTY_LAST_CONTENT);

            assertThat(client.receive(HttpResponse.class).status().code()).isEqualTo(504);
        });
    }

    @TestFactory
    Stream<DynamicNode> aResponseThatTheTaskAbortsIsTruncatedAndAnError() {
        return onEveryPath(path -> {
            HttpPeer client = path.serve((task, _) -> {
                task.send(streamed(200), part());
                task.abort();
            });

            assertCutOff(() -> status(client, request(GET)));
            assertThat(path.errors()).isEqualTo(1);
        });
    }

    @TestFactory
    Stream<DynamicNode> anAbortAfterTheTaskHasLeftTheRoutesIsNoError() {
        return onEveryPath(path -> {
            HttpPeer client = path.serve((task, _) -> {
                path.shop.serve();
                task.abort();
            });

            assertThat(status(client, request(POST))).isEqualTo(502);
            assertThat(path.errors()).isZero();
        });
    }

    @TestFactory
    Stream<DynamicNode> aResponseThatTheClientCancelsIsNoError() {
        return onEveryPath(path -> {
            CompletableFuture<IOException> cancelled = new CompletableFuture<>();
            HttpPeer client = path.serve((task, _) -> cancelled.complete(catchIOException(() -> sendForever(task))));
            client.send(request(GET));
            client.receive(HttpResponse.class);

            client.end(Http2Error.CANCEL);

            assertThat(cancelled).succeedsWithin(TestDomain.TIMEOUT).isNotNull();
            assertThat(path.errors()).isZero();
        });
    }

    // --- Servers that close silently

    /** The worst case: each close crosses the next request. */
    @TestFactory
    Stream<DynamicNode> aTaskThatClosesSilentlyCostsAtMostOnePost() {
        return onEveryPath(path -> {
            Set<HttpPeer> used = ConcurrentHashMap.newKeySet();
            HttpPeer client = path.serve((task, _) -> {
                if (used.add(task)) {
                    task.send(response(200));
                } else {
                    task.socket.close();
                }
            });

            // The second client has another event loop, and thus another pool.
            List<Integer> statuses = new ArrayList<>();
            for (HttpPeer sender : List.of(client, path.connect())) {
                for (int i = 0; i < 6; i++) {
                    statuses.add(status(sender, request(POST)));
                }
            }

            assertThat(statuses).filteredOn(status -> status != 200).hasSizeLessThanOrEqualTo(1);
            assertThat(path.runs).hasValue(statuses.size());
            assertThat(status(client, request(GET))).isEqualTo(200);
        });
    }

    @TestFactory
    Stream<DynamicNode> postsToOtherTasksShareConnections() {
        return onEveryPath(path -> {
            Set<HttpPeer> used = ConcurrentHashMap.newKeySet();
            HttpPeer client = path.serve((task, _) -> {
                used.add(task);
                task.send(response(200));
            });

            for (int i = 0; i < 10; i++) {
                assertThat(status(client, request(POST))).isEqualTo(200);
            }

            assertThat(used).hasSizeLessThan(5);
        });
    }

    // --- Early responses

    /** The client reads only after it has written everything. The close races with the upload, so it is repeated. */
    @TestFactory
    Stream<DynamicNode> anEarlyResponseArrives() {
        return Stream.of(false, true).map(closes -> dynamicContainer(closes ? "close" : "reset", onEveryPath(path -> {
            path.serve((task, _) -> {
                task.receive(HttpContent.class);
                task.send(response(413));
                if (closes) {
                    task.socket.close();
                } else {
                    task.end(Http2Error.NO_ERROR);
                }
            });

            for (int i = 0; i < 5; i++) {
                HttpPeer client = path.connect();
                sendLargeUpload(client);
                HttpResponse response = client.receive(HttpResponse.class);

                assertThat(response.status().code()).isEqualTo(413);
                assertThat(client.receiveBody(response)).isEmpty();
            }
            assertThat(path.errors()).isZero();
        })));
    }

    @TestFactory
    Stream<DynamicNode> anEarlyResponseWithoutAnEndNeverLooksComplete() {
        return onEveryPath(path -> {
            HttpPeer client = path.serve((task, _) -> {
                task.receive(HttpContent.class);
                task.send(new DefaultHttpResponse(HTTP_1_1, HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE));
                task.socket.setSoLinger(true, 0);
                task.socket.close();
            });

            assertCutOff(() -> {
                sendLargeUpload(client);
                client.receiveBody(client.receive(HttpResponse.class));
            });
        });
    }

    @TestFactory
    Stream<DynamicNode> anEarlyResponseAnnouncesTheClose() {
        return onEveryPath(path -> {
            HttpPeer client = path.serve((task, _) -> task.send(streamed(401), EMPTY_LAST_CONTENT));
            client.send(upload(1));
            HttpResponse response = client.receive(HttpResponse.class);
            client.send(part(), EMPTY_LAST_CONTENT);

            assertThat(client.receiveBody(response)).isEmpty();
            assertThat(HttpUtil.isKeepAlive(response)).isEqualTo(path.http2);
            assertThat(status(path.http2 ? client : path.connect(), request(GET))).isEqualTo(401);
        });
    }

    @TestFactory
    Stream<DynamicNode> anEarlyResponseWaitsForASlowUpload() {
        return onEveryPath(path -> {
            HttpPeer client = path.serve((task, _) -> task.send(response(413)));
            client.send(upload(14));
            for (int i = 0; i < 14; i++) {
                work(HttpLimits.LINGER_TIMEOUT.dividedBy(10));
                client.send(part());
            }

            assertThat(client.receive(HttpResponse.class).status().code()).isEqualTo(413);
        });
    }

    // --- Slow clients

    /** Too slow for the proxy's socket to become writable within the timeout. */
    @TestFactory
    Stream<DynamicNode> aClientThatReadsSlowlyIsServed() {
        return onEveryPath(path -> {
            HttpPeer client = path.serve((task, _) -> {
                task.send(streamed(200));
                for (int i = 0; i < LARGE_PARTS; i++) {
                    task.send(part());
                }
                task.send(EMPTY_LAST_CONTENT);
            });
            client.send(request(GET));
            HttpResponse response = client.receive(HttpResponse.class);

            int slowBytes = 0;
            while (slowBytes < 1 << 20) {
                int bytes = client.receive(HttpContent.class).content().readableBytes();
                work(ProxyPath.STALL_TIMEOUT.multipliedBy(3L * bytes).dividedBy(1 << 20));
                slowBytes += bytes;
            }

            assertThat(slowBytes + client.receiveBody(response).length()).isEqualTo(LARGE_PARTS * PART_BYTES);
        });
    }

    @TestFactory
    Stream<DynamicNode> aClientThatReadsNothingIsCutOff() {
        return onEveryPath(path -> {
            CompletableFuture<IOException> cancelled = new CompletableFuture<>();
            HttpPeer client = path.serve((task, _) -> cancelled.complete(catchIOException(() -> sendForever(task))));
            client.send(request(GET));

            assertThat(cancelled).succeedsWithin(TestDomain.TIMEOUT).isNotNull();
            assertCutOff(() -> client.receiveBody(client.receive(HttpResponse.class)));
            assertThat(path.errors()).isZero();
        });
    }

    @TestFactory
    Stream<DynamicNode> aStreamThatGetsNoWindowIsCutOff() {
        return on(path -> path.http2, path -> {
            HttpPeer client = path.serve((task, _) -> sendForever(task));
            client.send(request(GET));
            client.withholdWindow();

            assertCutOff(() -> client.receiveBody(client.receive(HttpResponse.class)));
        });
    }

    // --- Slow tasks

    @TestFactory
    Stream<DynamicNode> interimResponsesAreNoSilence() {
        return onEveryPath(path -> {
            path.shop.domain.getTimeoutBuilder().setSeconds(3);
            HttpPeer client = path.serve((task, _) -> {
                for (int i = 0; i < 16; i++) {
                    task.send(new DefaultFullHttpResponse(HTTP_1_1, HttpResponseStatus.PROCESSING));
                    work(Duration.ofMillis(250));
                }
                task.send(response(200));
            });
            client.send(request(GET));

            for (int i = 0; i < 16; i++) {
                assertThat(client.receive(HttpResponse.class).status().code()).isEqualTo(102);
            }
            assertThat(client.receive(HttpResponse.class).status().code()).isEqualTo(200);
        });
    }

    @TestFactory
    Stream<DynamicNode> aGrpcCallWaitsUntilItsOwnDeadline() {
        return onEveryPath(path -> {
            path.shop.domain.getTimeoutBuilder().setNanos(200_000_000);
            CountDownLatch ended = new CountDownLatch(1);
            path.resources.add(ended::countDown);
            HttpPeer client = path.serve((task, request) -> {
                if (request.headers().contains("grpc-timeout")) {
                    work(Duration.ofMillis(600));
                    task.send(response(200));
                } else {
                    ended.await();
                }
            });

            assertThat(status(client, with(request(POST), "content-type: application/grpc", "grpc-timeout: 1M")))
                    .isEqualTo(200);
            // Both sides wait. A gRPC client reads 504 as UNAVAILABLE, and 408 as UNKNOWN.
            assertThat(status(client, with(upload(1), "content-type: application/grpc"))).isEqualTo(504);
            assertThat(path.errors()).isZero();
        });
    }

    // --- Fields

    @TestFactory
    Stream<DynamicNode> a204HasNoLength() {
        return onEveryPath(path -> {
            HttpPeer client = path.serve((task, _) -> {
                if (task.http2) {
                    task.send(with(response(204), "content-length: 7"));
                } else {
                    HttpProxyFixture.write(task.socket, "HTTP/1.1 204 No Content\r\nContent-Length: 7\r\n\r\n");
                }
            });
            client.send(request(GET));
            HttpResponse response = client.receive(HttpResponse.class);

            assertThat(response.status().code()).isEqualTo(204);
            assertThat(response.headers().getAll("content-length")).isEmpty();
        });
    }

    @TestFactory
    Stream<DynamicNode> aTransferCodingStaysLabelled() {
        return on(path -> !path.h2c, path -> {
            path.shop.domain.setCompress(true);
            HttpPeer client = path.serve((task, _) -> HttpProxyFixture.write(task.socket, """
                    HTTP/1.1 200 OK\r
                    Content-Type: text/plain\r
                    Transfer-Encoding: gzip, chunked\r
                    \r
                    6\r
                    zipped\r
                    0\r
                    \r
                    """));
            client.send(with(request(GET), "accept-encoding: gzip"));
            HttpResponse response = client.receive(HttpResponse.class);

            assertThat(response.headers().getAll("content-encoding")).containsExactly("gzip");
            assertThat(client.receiveBody(response)).isEqualTo("zipped");
        });
    }

    @TestFactory
    Stream<DynamicNode> theAccessLogNamesTheClientBehindATrustedProxy() {
        return onEveryPath(path -> {
            Set<String> lines = ConcurrentHashMap.newKeySet();
            AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
                @Override
                protected void append(ILoggingEvent event) {
                    lines.add(event.getFormattedMessage());
                }
            };
            appender.start();
            Logger log = (Logger) LoggerFactory.getLogger("access");
            log.setLevel(Level.INFO);
            log.addAppender(appender);
            path.resources.add(() -> log.detachAppender(appender));
            path.shop.domain.setAccessLog(true);
            path.shop.host.addTrustedProxies("127.0.0.1");
            HttpPeer client = path.serve((task, _) -> task.send(response(200)));
            String uri = "/" + path.shop.httpsPort();

            assertThat(status(client, with(request(GET).setUri(uri), "x-forwarded-for: 203.0.113.1, 192.0.2.7")))
                    .isEqualTo(200);
            assertThat(lines).anyMatch(line -> line.startsWith("192.0.2.7 GET localhost " + uri + " 200"));
        });
    }

    // --- Shared HTTP/2 connections

    @TestFactory
    Stream<DynamicNode> truncatedResponsesLeaveTheConnectionOpen() {
        return on(path -> path.http2, path -> {
            HttpPeer client = path.serve((task, request) -> {
                if (request.method().equals(GET)) {
                    task.send(streamed(200));
                    task.abort();
                } else {
                    task.send(response(200));
                }
            });

            for (int i = 0; i < 210; i++) {
                assertCutOff(() -> status(client, request(GET)));
            }
            assertThat(status(client, request(POST))).isEqualTo(200);
        });
    }

    @TestFactory
    Stream<DynamicNode> emptyFramesLeaveTheConnectionOpen() {
        return on(path -> path.http2 || path.h2c, path -> {
            HttpPeer client = path.serve((task, request) -> {
                task.receiveBody(request);
                task.send(streamed(200));
                sendEmptyBody(task);
            });
            client.send(upload(0));
            sendEmptyBody(client);
            HttpResponse response = client.receive(HttpResponse.class);

            assertThat(response.status().code()).isEqualTo(200);
            assertThat(client.receiveBody(response)).isEmpty();
        });
    }

    private static Stream<DynamicNode> onEveryPath(Behaviour behaviour) {
        return on(_ -> true, behaviour);
    }

    /** Runs the paths at once, because most of their time is spent waiting. */
    private static Stream<DynamicNode> on(Predicate<ProxyPath> applies, Behaviour behaviour) {
        List<DynamicNode> tests = new ArrayList<>();
        for (ProxyPath path : ProxyPath.all().stream().filter(applies).toList()) {
            FutureTask<ProxyPath> run = new FutureTask<>(() -> {
                try (AutoCloseable _ = path::closeAll) {
                    path.startNodes();
                    behaviour.check(path);
                    return path;
                }
            });
            Thread.ofPlatform().daemon().start(run);
            tests.add(dynamicTest(path.toString(), () -> run.get(3, TimeUnit.MINUTES)));
        }
        return tests.stream();
    }

    /** Takes the time that a slow task or client takes. Never used to wait for the proxy. */
    private static void work(Duration time) throws InterruptedException {
        Thread.sleep(time);
    }

    /** Sends the request, and receives the whole response. */
    private static int status(HttpPeer client, HttpRequest request) throws IOException {
        client.send(request);
        HttpResponse response = client.receive(HttpResponse.class);
        client.receiveBody(response);
        return response.status().code();
    }

    private static void assertCutOff(ThrowingCallable exchange) {
        assertThatThrownBy(exchange).isInstanceOfAny(EOFException.class, SocketException.class);
    }

    private static void sendLargeUpload(HttpPeer client) throws IOException {
        client.send(upload(LARGE_PARTS));
        for (int i = 0; i < LARGE_PARTS; i++) {
            client.send(part());
        }
        client.send(EMPTY_LAST_CONTENT);
    }

    /** Fails once the proxy has cancelled the request. */
    private static void sendForever(HttpPeer task) throws IOException {
        task.send(streamed(200));
        while (task.isExchangeOpen()) {
            task.send(part());
        }
        throw new EOFException();
    }

    private static void sendEmptyBody(HttpPeer peer) throws IOException {
        for (int i = 0; i < 10; i++) {
            peer.sendEmptyFrame();
        }
        peer.send(EMPTY_LAST_CONTENT);
    }

    private static HttpRequest request(HttpMethod method) {
        return with(new DefaultFullHttpRequest(HTTP_1_1, method, "/"), "host: localhost");
    }

    /** Returns the head of a request whose body has this many parts. */
    private static HttpRequest upload(int parts) {
        return with(new DefaultHttpRequest(HTTP_1_1, POST, "/"), "host: localhost",
                "content-length: " + parts * PART_BYTES);
    }

    private static HttpResponse response(int status) {
        return with(new DefaultFullHttpResponse(HTTP_1_1, HttpResponseStatus.valueOf(status)), "content-length: 0");
    }

    private static HttpResponse streamed(int status) {
        return with(new DefaultHttpResponse(HTTP_1_1, HttpResponseStatus.valueOf(status)),
                "transfer-encoding: chunked");
    }

    private static HttpContent part() {
        return new DefaultHttpContent(Unpooled.wrappedBuffer(new byte[PART_BYTES]));
    }

    private static <T extends HttpMessage> T with(T message, String... fields) {
        for (String field : fields) {
            String[] nameAndValue = field.split(": ", 2);
            message.headers().set(nameAndValue[0], nameAndValue[1]);
        }
        return message;
    }
}
