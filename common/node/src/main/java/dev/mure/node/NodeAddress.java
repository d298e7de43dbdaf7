package dev.mure.node;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The network address of a node. Its string form is {@code HOST:PORT}, with brackets around an IPv6 address.
 *
 * @param host a host name or IP address, without brackets
 */
public record NodeAddress(String host, int port) {

    private static final int MAX_PORT = 65_535;
    private static final Pattern HOST_AND_PORT = Pattern.compile("(\\[[^\\[\\]]+]|[^:\\[\\]]+):([0-9]{1,5})");
    /** Allows underscores, which are invalid in domain names but occur in container names. */
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9_.-]{0,252}");

    /** Parses {@code HOST:PORT}; returns empty for invalid input. */
    public static Optional<NodeAddress> parse(String text) {
        Matcher matcher = HOST_AND_PORT.matcher(text);
        if (!matcher.matches()) {
            return Optional.empty();
        }
        int port = Integer.parseInt(matcher.group(2));
        return parseHost(matcher.group(1)).filter(_ -> port > 0 && port <= MAX_PORT)
                .map(host -> new NodeAddress(host, port));
    }

    /** Parses a host name or IP address, which may be in brackets; returns empty for invalid input. */
    public static Optional<String> parseHost(String text) {
        String host = text.startsWith("[") && text.endsWith("]") ? text.substring(1, text.length() - 1) : text;
        boolean bracketed = host.length() < text.length();
        return Optional.of(host).filter(_ -> isIpv6(host) || (!bracketed && NAME.matcher(host).matches()));
    }

    /** True if the string is a plain IPv4 or IPv6 address. */
    public static boolean isIp(String text) {
        return text.indexOf('/') < 0 && (AddressRange.parse(text).isPresent() || isIpv6(text));
    }

    /** Returns an IP address as strict parsers want it: without leading zeros, spaces or brackets. Keeps other text. */
    public static String strictIp(String text) {
        if (!isIp(text)) {
            return text;
        }
        return AddressRange.parse(text).map(address -> address.address(0))
                .orElseGet(() -> text.replaceAll("[\\[\\]]", "").replaceAll("(?<=[:.])0+(?=\\d+\\.)|(?<=\\.)0+(?=\\d)",
                        ""));
    }

    private static boolean isIpv6(String host) {
        try {
            return host.indexOf(':') >= 0 && InetAddress.ofLiteral(host) != null;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** True if both hosts are IP addresses, and this one is neither the other nor a loopback address. */
    public boolean hasExternalIpOtherThan(String other) {
        return isIp(host) && isIp(other) && !InetAddress.ofLiteral(host).isLoopbackAddress()
                && !InetAddress.ofLiteral(host).equals(InetAddress.ofLiteral(other));
    }

    /** Resolves the host to all of its addresses. Blocks on name resolution. */
    public List<InetSocketAddress> resolve() throws UnknownHostException {
        return Arrays.stream(InetAddress.getAllByName(host)).map(address -> new InetSocketAddress(address, port))
                .toList();
    }

    /** Tries a TCP connection. Returns true only on evidence: a lack of sockets on this host is none. */
    public boolean isUnreachable(Duration timeout) {
        try (Socket socket = new Socket()) {
            socket.bind(null);
            try {
                socket.connect(new InetSocketAddress(host, port), Math.toIntExact(timeout.toMillis()));
                return false;
            } catch (IOException e) {
                return true;
            }
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public String toString() {
        return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
    }
}
