package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.http.RequestRouter.Routing;
import dev.mure.v1.RouteTarget;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies a domain's options to one response: headers, cookies, compression and the access log. */
final class ResponseEditor {
    private static final Logger accessLog = LoggerFactory.getLogger("access");

    private final Downstream client;
    private final HttpRequest request;
    private final long startNanos = System.nanoTime();
    private @Nullable ResponseCompressor compressor;
    private int status;
    private long bytes;

    ResponseEditor(Downstream client, HttpRequest request) {
        this.client = client;
        this.request = request;
    }

    /** Edits the head of a task's final response, or of its switch to another protocol. */
    void editHead(HttpResponse head, ForwardedRequest forwarded, RouteTarget task) {
        status = head.status().code();
        forwarded.route.site().setHeaders(head);
        forwarded.visitor.ifPresent(known -> known.addCookie(head.headers(), forwarded.route.secure()));
        forwarded.stickyTask.ifPresent(sticky -> sticky.addCookie(head.headers(), task, forwarded.route.secure()));
    }

    /** Chooses the encoding of a final response's body. */
    void startBody(HttpResponse head, ForwardedRequest forwarded) {
        ProxyHeaders.addDate(head.headers());
        ProxyHeaders.moveTransferCodings(head.headers());
        if (status == HttpResponseStatus.NO_CONTENT.code()) {
            head.headers().remove(HttpHeaderNames.CONTENT_LENGTH); // HTTP/2 clients would miss the announced body.
        }
        if (forwarded.route.site().domain().getCompress()) {
            compressor = ResponseCompressor.start(request, forwarded.cachedEtags, head, client.connection.proxy.budget,
                    client.channel.alloc());
        }
        client.prepareResponse(head);
    }

    /** Takes over a part of the body, and returns its replacement. */
    HttpContent editContent(HttpContent received) {
        HttpContent content = compressor == null ? received : compressor.compress(received);
        count(content.content());
        return content;
    }

    void count(ByteBuf sent) {
        bytes += sent.readableBytes();
    }

    /** Edits a response that the node gives itself. */
    void editLocal(FullHttpResponse response, Routing.@Nullable Forward route) {
        status = response.status().code();
        bytes = response.content().readableBytes();
        if (request.method().equals(HttpMethod.HEAD)) {
            response.content().clear();
        }
        if (route != null) {
            route.site().setHeaders(response);
        }
        ProxyHeaders.addDate(response.headers());
        client.prepareResponse(response);
    }

    /** Frees the compressor, and writes the access log. */
    void end(Routing.@Nullable Forward route) {
        if (compressor != null) {
            compressor.close();
            compressor = null;
        }
        if (route != null && route.site().domain().getAccessLog()) {
            // Without the query, which may hold tokens.
            accessLog.info("{} {} {} {} {} {}B {}ms",
                    ProxyHeaders.clientOf(request.headers(), route, client.connection.peerText()), request.method(),
                    route.target().host(), route.target().path(), status == 0 ? "-" : status, bytes,
                    TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
        }
    }
}
