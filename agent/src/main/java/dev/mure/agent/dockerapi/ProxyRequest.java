package dev.mure.agent.dockerapi;

import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A request to Docker's API.
 *
 * @param uri the path and query, still percent-encoded
 * @param body one character per byte, so that a body that is not UTF-8 is forwarded unchanged
 */
record ProxyRequest(HttpVersion protocol, HttpMethod method, String uri, HttpHeaders headers, String body) {

    private static final Pattern API_VERSION = Pattern.compile("/v\\d{1,4}\\.\\d{1,4}(?=/)");

    static ProxyRequest of(HttpRequest head) {
        // Netty decodes the request line as ISO 8859-1 and encodes it as UTF-8.
        return new ProxyRequest(head.protocolVersion(), head.method(), utf8(head.uri()), head.headers(), "");
    }

    static ProxyRequest of(HttpMethod method, String uri) {
        return new ProxyRequest(HttpVersion.HTTP_1_1, method, uri, new DefaultHttpHeaders(), "");
    }

    static ProxyRequest get(String uri) {
        return of(HttpMethod.GET, uri);
    }

    boolean isRead() {
        return method.equals(HttpMethod.GET) || method.equals(HttpMethod.HEAD);
    }

    /** Returns the body decoded as UTF-8. */
    String text() {
        return utf8(body);
    }

    private static String utf8(String bytes) {
        return new String(bytes.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    }

    /** Returns the decoded path segments after the API version; never empty. */
    List<String> segments() {
        String path = path().substring(versionPrefix().length());
        return Arrays.stream(path.substring(path.startsWith("/") ? 1 : 0).split("/", -1))
                .map(segment -> decode(segment.replace("+", "%2B")))
                .toList();
    }

    /** Returns, for example, {@code 1.41}; empty if the path has no version. */
    Optional<String> apiVersion() {
        return Optional.of(versionPrefix()).filter(prefix -> !prefix.isEmpty()).map(prefix -> prefix.substring(2));
    }

    Optional<String> query(String name) {
        return parameters().filter(parameter -> parameter.startsWith(name + "="))
                .map(parameter -> decode(parameter.substring(name.length() + 1)))
                .findFirst();
    }

    ProxyRequest withQuery(String name, String value) {
        String otherParameters = parameters().filter(parameter -> !parameter.startsWith(name + "="))
                .map(parameter -> parameter + "&")
                .collect(Collectors.joining());
        return withUri(path() + "?" + otherParameters + name + "=" + encode(value));
    }

    /** Replaces the path, and keeps the API version and the query. */
    ProxyRequest withPath(String... segments) {
        return withUri(versionPrefix() + Arrays.stream(segments).map(segment -> "/" + encode(segment))
                .collect(Collectors.joining()) + uri.substring(path().length()));
    }

    /** Returns a GET of the same URI, without the client's headers. */
    ProxyRequest asGet() {
        return get(uri);
    }

    ProxyRequest withBody(byte[] bytes) {
        return new ProxyRequest(protocol, method, uri, headers, new String(bytes, StandardCharsets.ISO_8859_1));
    }

    ProxyRequest withText(String text) {
        return withBody(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Builds the complete HTTP request for a backend. */
    FullHttpRequest toMessage() {
        FullHttpRequest message = new DefaultFullHttpRequest(protocol, method, uri,
                Unpooled.wrappedBuffer(body.getBytes(StandardCharsets.ISO_8859_1)));
        message.headers().set(headers)
                .remove(HttpHeaderNames.TRANSFER_ENCODING)
                .remove(HttpHeaderNames.EXPECT)
                .remove(HttpHeaderNames.CONNECTION)
                .setInt(HttpHeaderNames.CONTENT_LENGTH, body.length());
        if (!headers.contains(HttpHeaderNames.HOST)) {
            message.headers().set(HttpHeaderNames.HOST, "localhost");
        }
        return message;
    }

    /**
     * Builds the request line and headers that open a tunnel. The engine closes the connection after its response, so
     * the client's next request arrives on a new connection and is routed again.
     */
    HttpRequest toTunnelHead() {
        HttpRequest head = new DefaultHttpRequest(protocol, method, uri, headers.copy());
        if (protocol.majorVersion() == 1) {
            head.headers().set("Connection", headers.contains(HttpHeaderNames.UPGRADE)
                    ? headers.get(HttpHeaderNames.CONNECTION, "Upgrade") + ", close"
                    : HttpHeaderValues.CLOSE);
        }
        return head;
    }

    private ProxyRequest withUri(String newUri) {
        return new ProxyRequest(protocol, method, newUri, headers, body);
    }

    private String path() {
        int query = uri.indexOf('?');
        return query < 0 ? uri : uri.substring(0, query);
    }

    private String versionPrefix() {
        Matcher version = API_VERSION.matcher(uri);
        return version.lookingAt() ? version.group() : "";
    }

    private Stream<String> parameters() {
        int query = uri.indexOf('?');
        return query < 0 ? Stream.empty() : Arrays.stream(uri.substring(query + 1).split("&"));
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    private static String decode(String text) {
        try {
            return URLDecoder.decode(text, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return text; // The backend reports the malformed escape.
        }
    }
}
