package dev.mure.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The HTTP proxy that {@code HTTPS_PROXY} and {@code NO_PROXY} select for a URL; for an {@code http} URL,
 * {@code HTTP_PROXY} applies instead. The JDK does not read these variables.
 *
 * @param authorization the value of the header {@code Proxy-Authorization}
 */
public record HttpsProxy(String host, int port, Optional<String> authorization) {

    private static final int HTTP_PORT = 80;
    private static final int HTTPS_PORT = 443;
    /** As in Go, and so in Docker: a proxy could not reach this host's loopback addresses. */
    private static final String LOOPBACK = "localhost,127.0.0.0/8,::1,";

    static {
        // By default the JDK withholds a password from a proxy. It reads the property when its client is first used.
        System.getProperties().putIfAbsent("jdk.http.auth.tunneling.disabledSchemes", "");
    }

    /** Thrown when the variable is invalid. Does not quote the value, which may have a password. */
    public static final class InvalidProxyException extends Exception {
        private static final long serialVersionUID = 1L;

        InvalidProxyException(String variable) {
            super("the leader's " + variable + " is invalid: expected http://[USER:PASSWORD@]HOST:PORT");
        }
    }

    /** @throws InvalidProxyException if the URL needs a proxy, and the variable is invalid */
    public static Optional<HttpsProxy> select(Map<String, String> environment, URI url) throws InvalidProxyException {
        String name = isPlain(url) ? "HTTP_PROXY" : "HTTPS_PROXY";
        String proxy = variable(environment, name);
        if (proxy.isEmpty()) {
            return Optional.empty();
        }
        for (String entry : (LOOPBACK + variable(environment, "NO_PROXY")).split("[,\\s]+", -1)) {
            if (matches(entry.toLowerCase(Locale.ROOT), url)) {
                return Optional.empty();
            }
        }
        return Optional.of(parse(name, proxy));
    }

    private static boolean isPlain(URI url) {
        return "http".equalsIgnoreCase(url.getScheme());
    }

    private static String variable(Map<String, String> environment, String name) {
        String value = environment.getOrDefault(name, "").strip();
        return value.isEmpty() ? environment.getOrDefault(name.toLowerCase(Locale.ROOT), "").strip() : value;
    }

    /** An entry is {@code *}, an IPv4 range, or a host with an optional port. A name includes its subdomains. */
    private static boolean matches(String entry, URI url) {
        String host = url.getHost().toLowerCase(Locale.ROOT);
        Optional<AddressRange> range = AddressRange.parse(entry);
        if (range.isPresent()) {
            return AddressRange.parse(host).filter(range.get()::contains).isPresent();
        }
        String suffix = '.' + entry.replaceFirst("^\\*?\\.", "");
        int defaultPort = isPlain(url) ? HTTP_PORT : HTTPS_PORT;
        int port = url.getPort() < 0 ? defaultPort : url.getPort();
        return entry.equals("*") || host.equals('[' + entry + ']')
                || (!entry.isEmpty() && (('.' + host).endsWith(suffix) || ('.' + host + ':' + port).endsWith(suffix)));
    }

    private static HttpsProxy parse(String variable, String text) throws InvalidProxyException {
        URI url;
        try {
            url = new URI(text.contains("://") ? text : "http://" + text);
        } catch (URISyntaxException e) {
            throw new InvalidProxyException(variable);
        }
        if (!"http".equalsIgnoreCase(url.getScheme()) || url.getHost() == null || url.getPort() > 0xFFFF) {
            throw new InvalidProxyException(variable);
        }
        return new HttpsProxy(url.getHost(), url.getPort() < 0 ? HTTP_PORT : url.getPort(),
                Optional.ofNullable(url.getUserInfo()).map(user -> user.contains(":") ? user : user + ':')
                        .map(login -> "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8))));
    }

    /** Omits the credentials. */
    @Override
    public String toString() {
        return host + ':' + port;
    }
}
