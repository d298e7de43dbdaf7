package dev.mure.agent.dockerapi;

import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestEncoder;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The server side of one client's HTTP connection: reads requests and frames responses. */
final class ClientConnection {

    private static final Logger log = LoggerFactory.getLogger(ClientConnection.class);

    /** Exceeds both the kernel's limit for a process's arguments and environment, and the largest config in Base64. */
    private static final int MAX_BODY_BYTES = 4 << 20;
    /** Closing while the client is still sending would fail its write before it reads the response. */
    private static final Duration LINGER = Duration.ofSeconds(1);

    private final BlockingChannel channel;
    private final CompletableFuture<Void> shutdown = new CompletableFuture<>();
    private Optional<HttpRequest> currentRequest = Optional.empty();
    private boolean keepAlive = true;
    private boolean responding;
    /** True between a response and the next request. */
    private volatile boolean idle;

    ClientConnection(BlockingChannel channel) {
        this.channel = channel;
    }

    /**
     * Reads the next request, including its body unless the request is to be tunnelled. Empty if no more requests will
     * follow.
     */
    Optional<ProxyRequest> readRequest() throws IOException {
        idle = currentRequest.isPresent();
        if (!keepAlive || (idle && shutdown.isDone())) {
            return Optional.empty();
        }
        // Until the whole request has been read, an error response closes the connection.
        keepAlive = false;
        responding = false;
        try {
            currentRequest = channel.readHead().map(HttpRequest.class::cast);
            idle = false;
            if (currentRequest.isEmpty()) {
                return Optional.empty();
            }
            ProxyRequest request = ProxyRequest.of(currentRequest.get());
            return Optional.of(RequestRoute.of(request) == RequestRoute.ENGINE
                    ? request
                    : request.withBody(readBody(currentRequest.get())));
        } catch (BlockingChannel.MalformedException e) {
            throw new ApiException(HttpResponseStatus.BAD_REQUEST, "malformed HTTP request: " + e.getMessage());
        }
    }

    private byte[] readBody(HttpRequest head) throws IOException {
        if (HttpUtil.getContentLength(head, 0L) > MAX_BODY_BYTES) {
            throw new BlockingChannel.MalformedException("the body is larger than " + MAX_BODY_BYTES + " bytes");
        }
        if (HttpUtil.is100ContinueExpected(head)) {
            channel.write(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
        }
        byte[] body = channel.readBody(MAX_BODY_BYTES);
        keepAlive = HttpUtil.isKeepAlive(head);
        return body;
    }

    void respond(ProxyResponse response) throws IOException {
        byte[] body = response.body().getBytes(StandardCharsets.UTF_8);
        boolean headOnly = currentRequest.filter(request -> request.method().equals(HttpMethod.HEAD)).isPresent();
        FullHttpResponse message = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, response.status(),
                headOnly ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(body));
        message.headers().set(response.headers()).remove(HttpHeaderNames.TRANSFER_ENCODING)
                .setInt("Content-Length", body.length);
        writeHead(message);
    }

    /** Sends an error response, or closes the connection if a response has already started. */
    void fail(ProxyResponse error) throws IOException {
        if (responding) {
            keepAlive = false;
        } else {
            respond(error);
        }
    }

    /** Starts a streamed response. Without a content length it is the last response on this connection. */
    void beginResponse(HttpResponseStatus status, HttpHeaders headers) throws IOException {
        HttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, status, headers.copy());
        if (!HttpUtil.isContentLengthSet(head)) {
            keepAlive = false;
            // docker-py treats a stream that is not chunked as an error.
            HttpUtil.setTransferEncodingChunked(head,
                    currentRequest.orElseThrow().protocolVersion().equals(HttpVersion.HTTP_1_1));
        }
        writeHead(head);
    }

    void writeContent(byte[] content) throws IOException {
        channel.write(new DefaultHttpContent(Unpooled.wrappedBuffer(content)));
    }

    void endResponse() throws IOException {
        channel.write(LastHttpContent.EMPTY_LAST_CONTENT);
    }

    private void writeHead(HttpResponse head) throws IOException {
        responding = true;
        keepAlive &= !shutdown.isDone();
        head.headers().set("Connection", keepAlive ? "keep-alive" : "close");
        channel.write(head);
    }

    /**
     * Tunnels the rest of the connection to the engine byte for byte, so that upgrades, HTTP/2 and endpoints of future
     * engines work. Forwards a half-close only if the client sends one, because the engine then cancels the request.
     */
    void tunnel(ProxyRequest request, Backend backend) throws IOException {
        try (BlockingChannel engine = backend.connect(new HttpRequestEncoder())) {
            responding = true;
            engine.write(request.toTunnelHead());
            Thread upload = Thread.ofVirtual().name("docker-upload").start(() -> {
                try {
                    channel.transferTo(engine);
                } catch (IOException e) {
                    log.debug("The engine stopped reading a request", e);
                }
            });
            engine.transferTo(channel);
            boolean _ = upload.join(LINGER);
        } catch (InterruptedException e) {
            throw BlockingChannel.interruptedException();
        }
    }

    /** Lets a request in progress finish and accepts no further requests. May be called from any thread. */
    void shutDown() {
        shutdown.complete(null);
        if (idle) {
            channel.close();
        }
    }

    /** Registers a callback that terminates a streaming response when the agent exits. */
    void onShutdown(Runnable callback) {
        var _ = shutdown.thenRun(callback);
    }
}
