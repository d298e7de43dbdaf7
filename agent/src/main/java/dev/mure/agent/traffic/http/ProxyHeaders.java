package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.http.RequestRouter.Routing;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http2.HttpConversionUtil.ExtensionHeaderNames;
import io.netty.util.AsciiString;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Rewrites the headers of a message for its next hop. Pure. */
final class ProxyHeaders {
    static final AsciiString FORWARDED_PROTO = AsciiString.cached("X-Forwarded-Proto");
    private static final AsciiString FORWARDED_FOR = AsciiString.cached("X-Forwarded-For");
    private static final AsciiString FORWARDED_HOST = AsciiString.cached("X-Forwarded-Host");
    private static final AsciiString REAL_IP = AsciiString.cached("X-Real-Ip");
    private static final AsciiString HOST = AsciiString.cached("Host");
    /** Includes the fields in which Netty's conversion from HTTP/2 stores its own data. */
    private static final List<AsciiString> HOP_BY_HOP = List.of(HttpHeaderNames.CONNECTION,
            AsciiString.cached("keep-alive"), AsciiString.cached("proxy-connection"), HttpHeaderNames.TE,
            HttpHeaderNames.UPGRADE, HttpHeaderNames.PROXY_AUTHORIZATION, HttpHeaderNames.PROXY_AUTHENTICATE,
            ExtensionHeaderNames.STREAM_ID.text(), ExtensionHeaderNames.SCHEME.text(),
            ExtensionHeaderNames.PATH.text());
    /** A Connection header that removed one of these would change where the message ends or goes. */
    private static final Set<String> FRAMING = Set.of("content-length", "transfer-encoding", "host");
    /**
     * Also matches underscores, which CGI and its descendants do not distinguish from hyphens. Some PHP frameworks take
     * the path from the last two fields.
     */
    private static final Pattern FORWARDING =
            Pattern.compile("(?i)forwarded|x[-_](forwarded[-_].*|real[-_]ip|(original|rewrite)[-_]url)");
    /** Protocols that carry further HTTP requests, with which a client could bypass the routes and their passwords. */
    private static final Pattern CARRIES_HTTP = Pattern.compile("(?i)(?<![\\w-])(h2c?(-[0-9]+)?|http|tls)(?![\\w-])");
    /** The statuses that blame the server: UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED to DATA_LOSS. */
    private static final Set<String> GRPC_ERRORS = Set.of("2", "4", "12", "13", "14", "15");
    private static final AsciiString GRPC_STATUS = AsciiString.cached("grpc-status");

    private ProxyHeaders() {}

    /** Returns the protocols to which a request asks to switch; empty if it does not, or may not. */
    static Optional<String> requestedUpgrade(HttpRequest request) {
        HttpHeaders headers = request.headers();
        if (!headers.contains(HttpHeaderNames.UPGRADE) || !request.protocolVersion().equals(HttpVersion.HTTP_1_1)
                || !headers.containsValue(HttpHeaderNames.CONNECTION, HttpHeaderValues.UPGRADE, true)) {
            return Optional.empty();
        }
        return Optional.of(String.join(", ", headers.getAll(HttpHeaderNames.UPGRADE)))
                .filter(ProxyHeaders::isAllowedUpgrade);
    }

    static boolean isAllowedUpgrade(String protocols) {
        return !protocols.isEmpty() && !CARRIES_HTTP.matcher(protocols).find();
    }

    /** True for server-sent events without a declared end. */
    static boolean isEventStream(HttpHeaders headers) {
        String type = headers.get(HttpHeaderNames.CONTENT_TYPE);
        return type != null && HttpHeaderValues.TEXT_EVENT_STREAM.regionMatches(true, 0, type, 0,
                HttpHeaderValues.TEXT_EVENT_STREAM.length()) && !headers.contains(HttpHeaderNames.CONTENT_LENGTH);
    }

    static boolean hasGrpcError(HttpHeaders headers) {
        String status = headers.get(GRPC_STATUS);
        return status != null && GRPC_ERRORS.contains(status);
    }

    /**
     * Prepares a request's headers for the task.
     *
     * @param peer the address of the client, or of the proxy in front of this node
     */
    static void prepareRequest(HttpHeaders headers, Routing.Forward forward, String peer) {
        boolean acceptsTrailers = headers.containsValue(HttpHeaderNames.TE, HttpHeaderValues.TRAILERS, true);
        removeHopByHop(headers);
        if (acceptsTrailers) {
            headers.set(HttpHeaderNames.TE, HttpHeaderValues.TRAILERS);
        }
        headers.set(HOST, forward.target().authority());
        String chain = peer;
        if (!forward.trusted()) {
            removeForwarding(headers);
        } else if (headers.contains(FORWARDED_FOR)) {
            chain = String.join(", ", headers.getAll(FORWARDED_FOR)) + ", " + peer;
        }
        headers.set(FORWARDED_FOR, chain);
        setIfAbsent(headers, FORWARDED_PROTO, forward.secure() ? "https" : "http");
        setIfAbsent(headers, FORWARDED_HOST, forward.target().authority());
        if (!forward.trusted()) {
            headers.set(REAL_IP, peer);
        }
    }

    static void addUpgrade(HttpHeaders headers, String protocols) {
        headers.set(HttpHeaderNames.CONNECTION, HttpHeaderValues.UPGRADE).set(HttpHeaderNames.UPGRADE, protocols);
    }

    /** Removes the fields that apply to one connection only. */
    static void removeHopByHop(HttpHeaders headers) {
        if (headers.contains(HttpHeaderNames.CONNECTION)) {
            for (String options : headers.getAll(HttpHeaderNames.CONNECTION)) {
                for (String option : options.split(",")) {
                    String name = option.strip().toLowerCase(Locale.ROOT);
                    if (!FRAMING.contains(name)) {
                        headers.remove(name);
                    }
                }
            }
        }
        for (AsciiString name : HOP_BY_HOP) {
            headers.remove(name);
        }
    }

    /** Removes the fields by which a client could claim another address, scheme or path. */
    static void removeForwarding(HttpHeaders headers) {
        List<CharSequence> claims = new ArrayList<>(0);
        for (var fields = headers.iteratorCharSequence(); fields.hasNext();) {
            CharSequence name = fields.next().getKey();
            if ("xXfF".indexOf(name.charAt(0)) >= 0 && FORWARDING.matcher(name).matches()) {
                claims.add(name);
            }
        }
        claims.forEach(headers::remove);
    }

    private static void setIfAbsent(HttpHeaders headers, AsciiString name, String value) {
        if (!headers.contains(name)) {
            headers.add(name, value);
        }
    }
}
