package dev.mure.agent.traffic.http;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The resource that a request addresses. Pure.
 *
 * @param host the name in lower case, without a port or a trailing dot
 * @param authority the name and port as the client sent them
 * @param uri the path and query, in ASCII
 */
record RequestTarget(String host, String authority, String uri) {
    private static final Pattern ABSOLUTE_URI = Pattern.compile("(?i)https?://([^/?#]*)(.*)");
    private static final int MAX_AUTHORITY_LENGTH = 260;
    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    /** Returns empty if the target is malformed, or the request has no single Host header. */
    static Optional<RequestTarget> of(HttpRequest request) {
        List<String> hosts = request.headers().getAll(HttpHeaderNames.HOST);
        // An HTTP/2 client may repeat its :authority in a Host header.
        if (hosts.isEmpty() || hosts.size() > 2 || !hosts.getFirst().equals(hosts.getLast())) {
            return Optional.empty();
        }
        String uri = request.uri();
        if (uri.startsWith("/") || (uri.equals("*") && request.method().equals(HttpMethod.OPTIONS))) {
            return of(hosts.getFirst(), uri);
        }
        Matcher absolute = ABSOLUTE_URI.matcher(uri);
        return absolute.matches()
                ? of(absolute.group(1), (absolute.group(2).startsWith("/") ? "" : "/") + absolute.group(2))
                : Optional.empty();
    }

    private static Optional<RequestTarget> of(String authority, String uri) {
        if (!isAuthority(authority)) {
            return Optional.empty();
        }
        int end = authority.lastIndexOf(':') > authority.lastIndexOf(']')
                ? authority.lastIndexOf(':')
                : authority.length();
        String host = authority.substring(0, end > 0 && authority.charAt(end - 1) == '.' ? end - 1 : end);
        return toAscii(uri).map(ascii -> new RequestTarget(host.toLowerCase(Locale.ROOT), authority, ascii));
    }

    /** Accepts only digits after a name, because tasks build links from the authority. */
    private static boolean isAuthority(String text) {
        int nameStart = text.startsWith("[") ? text.indexOf(']') + 1 : 0;
        boolean inPort = false;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            boolean digit = c >= '0' && c <= '9';
            boolean inName = digit || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || "-._".indexOf(c) >= 0;
            boolean valid = i < nameStart ? inName || "[:]".indexOf(c) >= 0 : inPort ? digit : inName || c == ':';
            if (!valid) {
                return false;
            }
            inPort |= i >= nameStart && c == ':';
        }
        return !text.isEmpty() && text.length() <= MAX_AUTHORITY_LENGTH;
    }

    /** Percent-encodes the raw bytes that some clients send. Empty if the text could end the request line. */
    private static Optional<String> toAscii(String uri) {
        boolean ascii = true;
        for (int i = 0; i < uri.length(); i++) {
            char c = uri.charAt(i);
            if (c <= ' ' || c == 0x7f || c == '#') {
                return Optional.empty();
            }
            ascii &= c < 0x80;
        }
        return Optional.of(ascii
                ? uri
                : uri.chars().mapToObj(c -> c < 0x80 ? Character.toString(c) : '%' + HEX.toHexDigits((byte) c))
                        .collect(Collectors.joining()));
    }

    boolean hasPort() {
        return authority.lastIndexOf(':') > authority.lastIndexOf(']');
    }

    /** Returns the path as it was sent, without the query. */
    String path() {
        int query = uri.indexOf('?');
        return query < 0 ? uri : uri.substring(0, query);
    }

    /**
     * Returns the path as the most lenient server would read it, so that no spelling evades the domain of a prefix and
     * its password. Empty if it has a dot segment, which servers resolve in different ways.
     */
    Optional<String> canonicalPath() {
        StringBuilder canonical = new StringBuilder();
        for (String segment : percentDecode(path()).replace('\\', '/').split("/")) {
            int parameters = segment.indexOf(';');
            String name = parameters < 0 ? segment : segment.substring(0, parameters);
            if (name.equals(".") || name.equals("..")) {
                return Optional.empty();
            }
            if (!name.isEmpty()) {
                canonical.append('/').append(name);
            }
        }
        return Optional.of(canonical.toString());
    }

    /** Returns one character for each decoded byte. */
    static String percentDecode(String text) {
        StringBuilder decoded = new StringBuilder(text.length());
        int i = 0;
        while (i < text.length()) {
            boolean escape = text.charAt(i) == '%' && i + 2 < text.length() && HexFormat.isHexDigit(text.charAt(i + 1))
                    && HexFormat.isHexDigit(text.charAt(i + 2));
            decoded.append(escape ? (char) HexFormat.fromHexDigits(text, i + 1, i + 3) : text.charAt(i));
            i += escape ? 3 : 1;
        }
        return decoded.toString();
    }
}
