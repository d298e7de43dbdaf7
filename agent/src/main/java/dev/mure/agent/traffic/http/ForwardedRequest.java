package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.http.RequestRouter.Routing;
import dev.mure.v1.Domain;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import java.util.Optional;
import java.util.Set;

/** A request in the form in which a task gets it. */
final class ForwardedRequest {
    private static final Set<HttpMethod> REPEATABLE = Set.of(HttpMethod.GET, HttpMethod.HEAD, HttpMethod.OPTIONS);

    final Routing.Forward route;
    /** The protocols to which the client asks to switch. */
    final Optional<String> upgrade;
    final Optional<Visitor> visitor;
    final Optional<StickyTask> stickyTask;
    /** The client's If-None-Match, if the domain compresses. */
    final String cachedEtags;
    private final HttpRequest request;
    private final boolean hasBody;

    /** Rewrites the request's headers in place. */
    ForwardedRequest(HttpRequest request, boolean hasBody, Routing.Forward route, String peer) {
        this.request = request;
        this.hasBody = hasBody;
        this.route = route;
        HttpHeaders headers = request.headers();
        Domain domain = route.site().domain();
        upgrade = ProxyHeaders.requestedUpgrade(request);
        visitor = domain.getSticky() ? Optional.of(Visitor.of(headers)) : Optional.empty();
        stickyTask = visitor.map(known -> new StickyTask(known, route.site().route(), headers));
        ProxyHeaders.prepareRequest(headers, route, peer);
        upgrade.ifPresent(protocols -> ProxyHeaders.addUpgrade(headers, protocols));
        cachedEtags = domain.getCompress() ? ResponseCompressor.restoreEtags(headers) : "";
        if (!hasBody && !REPEATABLE.contains(request.method()) && !HttpUtil.isContentLengthSet(request)) {
            HttpUtil.setContentLength(request, 0); // Some servers demand it.
        }
    }

    /** HTTP/2 has no upgrades. Most of its servers also speak HTTP/1.1 on the same port. */
    Domain.Protocol protocol() {
        return upgrade.isPresent() ? Domain.Protocol.HTTP : route.site().domain().getProtocol();
    }

    /** True if it is safe to run the request twice. */
    static boolean isRepeatable(HttpRequest request, boolean hasBody) {
        return !hasBody && REPEATABLE.contains(request.method());
    }

    /** Returns the message that begins one transmission to a task. */
    HttpRequest head() {
        String uri = route.taskUri();
        return hasBody
                ? new DefaultHttpRequest(HttpVersion.HTTP_1_1, request.method(), uri, request.headers())
                : new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, request.method(), uri, Unpooled.EMPTY_BUFFER,
                        request.headers(), EmptyHttpHeaders.INSTANCE);
    }
}
