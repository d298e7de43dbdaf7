package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.http.HostTable.VirtualHost;
import dev.mure.agent.traffic.http.RequestRouter.Routing;
import io.netty.handler.codec.DateFormatter;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http2.HttpConversionUtil.ExtensionHeaderNames;
import io.netty.util.AsciiString;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Rewrites the headers of a message for its next hop. */
final class ProxyHeaders {
    private static final AsciiString FORWARDED_PORT = AsciiString.cached("X-Forwarded-Port");
    private static final AsciiString FORWARDED_PROTO = AsciiString.cached("X-Forwarded-Proto");
    private static final AsciiString FORWARDED_FOR = AsciiString.cached("X-Forwarded-For");
    private static final AsciiString FORWARDED_HOST = AsciiString.cached("X-Forwarded-Host");
    private static final AsciiString FORWARDED_PREFIX = AsciiString.cached("X-Forwarded-Prefix");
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
    /** Also matches underscores, which CGI and its descendants do not distinguish from hyphens. */
    private static final Pattern FORWARDING =
            Pattern.compile("(?i)forwarded|x[-_](forwarded[-_].*|real[-_]ip|(original|rewrite)[-_]url)");
    /**
     * The fields that load balancers pass on from their clients unchecked. Some PHP frameworks take the path from the
     * last two, which would bypass its password.
     */
    private static final Pattern NEVER_TRUSTED =
            Pattern.compile("(?i)x[-_](real[-_]ip|(original|rewrite)[-_]url)");
    /** Protocols that carry further HTTP requests, with which a client could bypass the routes and their passwords. */
    private static final Pattern CARRIES_HTTP = Pattern.compile("(?i)(?<![\\w-])(h2c?(-[0-9]+)?|http|tls)(?![\\w-])");
    /** The statuses that blame the server: UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED to DATA_LOSS. */
    private static final Set<String> GRPC_ERRORS = Set.of("2", "4", "12", "13", "14", "15");
    private static final AsciiString GRPC_STATUS = AsciiString.cached("grpc-status");
    /** An address with a port, as Azure's load balancers write it, or in brackets. */
    private static final Pattern ADDRESS_AND_PORT = Pattern.compile("([0-9.]+|\\[.*])(?::[0-9]+)?");

    private record FormattedDate(long epochSecond, AsciiString text) {}

    /** Formatted once a second. */
    private static volatile FormattedDate date = new FormattedDate(0, AsciiString.EMPTY_STRING);

    private ProxyHeaders() {}

    /** True if the first of the proxies in front of this node was reached over TLS. */
    static boolean isForwardedFromTls(HttpHeaders headers) {
        String scheme = firstValue(headers.get(FORWARDED_PROTO, ""));
        return scheme.equalsIgnoreCase("https") || scheme.equalsIgnoreCase("wss");
    }

    private static String firstValue(String list) {
        int comma = list.indexOf(',');
        return (comma < 0 ? list : list.substring(0, comma)).strip();
    }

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
        String client = clientOf(headers, forward, peer);
        boolean secure = forward.secure();
        if (forward.trusted()) {
            if (headers.contains(FORWARDED_FOR)) {
                String earlier = String.join(", ", headers.getAll(FORWARDED_FOR));
                chain = earlier + ", " + peer;
            }
            if (headers.contains(FORWARDED_PROTO)) {
                secure = isForwardedFromTls(headers);
            }
            removeMatching(headers, NEVER_TRUSTED);
        } else {
            removeForwarding(headers);
        }
        headers.set(FORWARDED_FOR, chain).set(REAL_IP, client).set(FORWARDED_PROTO, secure ? "https" : "http");
        if (forward.site().domain().getStripPath()) {
            headers.set(FORWARDED_PREFIX, forward.site().domain().getPath());
        }
        setIfAbsent(headers, FORWARDED_HOST, forward.target().authority());
        setIfAbsent(headers, FORWARDED_PORT, portOf(firstValue(headers.get(FORWARDED_HOST)), secure));
    }

    /** Returns the client's address. The result is the same before and after {@link #prepareRequest}. */
    static String clientOf(HttpHeaders request, Routing.Forward forward, String peer) {
        return forward.trusted() && request.contains(FORWARDED_FOR)
                ? findClient(request, forward.host()).map(NetUtil::toAddressString).orElse(peer)
                : peer;
    }

    /**
     * Returns the last address that is not trusted, because that party may have invented all before it. If there is
     * none, returns the earliest proxy that is known.
     */
    static Optional<InetAddress> findClient(HttpHeaders headers, VirtualHost host) {
        String chain = String.join(",", headers.getAll(FORWARDED_FOR));
        InetAddress client = null;
        for (String entry : List.of(chain.split(",")).reversed()) {
            Matcher withPort = ADDRESS_AND_PORT.matcher(entry.strip());
            InetAddress address =
                    NetUtil.createInetAddressFromIpAddressString(
                            withPort.matches() ? withPort.group(1) : entry.strip());
            if (address == null) {
                break;
            }
            client = address;
            if (!host.trusts(address)) {
                break;
            }
        }
        return Optional.ofNullable(client);
    }

    /** Returns the port that the client has addressed, which a router or proxy may have mapped to this node's. */
    private static String portOf(String authority, boolean secure) {
        int colon = authority.lastIndexOf(':');
        if (colon > authority.lastIndexOf(']') && colon < authority.length() - 1) {
            return authority.substring(colon + 1);
        }
        return secure ? "443" : "80";
    }

    /** Adds the Date that caches need, unless the task has sent one. */
    static void addDate(HttpHeaders response) {
        if (response.contains(HttpHeaderNames.DATE)) {
            return;
        }
        Instant now = Instant.now();
        FormattedDate current = date;
        if (current.epochSecond() != now.getEpochSecond()) {
            current = new FormattedDate(now.getEpochSecond(), AsciiString.of(DateFormatter.format(Date.from(now))));
            date = current;
        }
        response.add(HttpHeaderNames.DATE, current.text());
    }

    /** Labels a body that has a transfer coding such as gzip. HTTP/2 has none, and few clients understand any. */
    static void moveTransferCodings(HttpHeaders response) {
        if (!response.contains(HttpHeaderNames.TRANSFER_ENCODING)) {
            return;
        }
        for (String codings : response.getAll(HttpHeaderNames.TRANSFER_ENCODING)) {
            for (String entry : codings.split(",")) {
                String coding = entry.strip();
                if (!coding.isEmpty() && !HttpHeaderValues.CHUNKED.contentEqualsIgnoreCase(coding)
                        && !HttpHeaderValues.IDENTITY.contentEqualsIgnoreCase(coding)) {
                    response.add(HttpHeaderNames.CONTENT_ENCODING, coding);
                }
            }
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
        removeMatching(headers, FORWARDING);
    }

    /** Removes fields whose names start with X or F. */
    private static void removeMatching(HttpHeaders headers, Pattern names) {
        List<CharSequence> claims = new ArrayList<>(0);
        for (var fields = headers.iteratorCharSequence(); fields.hasNext();) {
            CharSequence name = fields.next().getKey();
            if ("xXfF".indexOf(name.charAt(0)) >= 0 && names.matcher(name).matches()) {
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
