package dev.mure.spec.domain;

import dev.mure.node.AddressRange;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks the normalized parts of domains. An error states the problem and its fix, without a subject. */
public final class DomainSyntax {

    private static final int MAX_NAME = 253;
    private static final int MAX_LABEL = 63;
    private static final int MAX_PATH = 256;
    private static final String WILDCARD = "*.";

    private static final Pattern LABEL = Pattern.compile("[a-z0-9](?:[a-z0-9-]*[a-z0-9])?");
    /** Browsers read a name whose last label is a number as an IPv4 address. */
    private static final Pattern IP_ADDRESS = Pattern.compile("(?:.*\\.)?[0-9]+|\\[?[0-9a-f]*:[0-9a-f]*:[0-9a-f:.]*]?");
    /** The unreserved characters of RFC 3986, which need no percent-encoding. */
    private static final Pattern PATH = Pattern.compile("[A-Za-z0-9._~/-]*");

    private static final Pattern IPV6_RANGE = Pattern.compile("([\\p{XDigit}:.]+)(?:/([0-9]{1,3}))?");
    private static final int IPV6_BITS = 128;
    private static final Pattern HEADER = Pattern.compile("([\\w!#$%&'*+.^`|~-]+): *[!-~][ -~]*");
    private static final int MAX_HEADER = 4_096;
    /** The headers that delimit a message or belong to one connection. Netty uses the last for HTTP/2 streams. */
    private static final Pattern FRAMING_HEADER =
            Pattern.compile("(?i)content-(length|encoding|range)|transfer-encoding"
                    + "|(proxy-)?connection|keep-alive|upgrade|te|trailer|host|x-http2-.*");

    private DomainSyntax() {}

    public static boolean isWildcard(String name) {
        return name.startsWith(WILDCARD);
    }

    public static Optional<String> findNameError(String name) {
        if (name.isEmpty()) {
            return Optional.of("is missing: give one such as shop.example.com");
        } else if (name.length() > MAX_NAME) {
            return Optional.of("is too long: at most " + MAX_NAME + " characters");
        } else if (name.contains("://")) {
            return Optional.of("is a URL: leave out http:// or https://");
        } else if (IP_ADDRESS.matcher(name).matches()) {
            return Optional.of("is an IP address: use a host name such as shop.example.com");
        } else if (name.contains("/") || name.contains(":")) {
            return Optional.of("has a path or port: give only the host name");
        }
        String host = isWildcard(name) ? name.substring(WILDCARD.length()) : name;
        return Arrays.stream(host.split("\\.", -1)).flatMap(label -> findLabelError(label).stream()).findFirst();
    }

    private static Optional<String> findLabelError(String label) {
        if (label.contains("*")) {
            return Optional.of("has a misplaced wildcard: write it as in *.example.com");
        } else if (label.length() > MAX_LABEL) {
            return Optional.of("is too long: at most " + MAX_LABEL + " characters between two dots");
        } else if (label.chars().anyMatch(c -> c > Byte.MAX_VALUE)) {
            return Optional.of("has no unambiguous ASCII form: write its Punycode form, with xn--");
        }
        return LABEL.matcher(label).matches()
                ? Optional.empty()
                : Optional.of("is not a host name: between dots use letters, digits and '-', first and last a letter"
                        + " or digit");
    }

    public static Optional<String> findPathError(String path) {
        if (path.isEmpty()) {
            return Optional.empty();
        } else if (path.length() > MAX_PATH) {
            return Optional.of("is too long: at most " + MAX_PATH + " characters");
        } else if (!path.startsWith("/")) {
            return Optional.of("must start with a slash, as in /api");
        } else if (!PATH.matcher(path).matches()) {
            return Optional.of("is a plain prefix such as /api: use only letters, digits and -._~ between slashes");
        }
        return List.of("//", "/./", "/../").stream().anyMatch((path + '/')::contains)
                ? Optional.of("has an empty, '.' or '..' segment: leave it out")
                : Optional.empty();
    }

    /** Checks the address or range of clients or proxies. */
    public static Optional<String> findRangeError(String range) {
        return (range.equals(range.strip()) && AddressRange.parse(range).isPresent()) || isIpv6Range(range)
                ? Optional.empty()
                : Optional.of("is invalid: expected an address, or a range such as 10.0.0.0/8 or 2001:db8::/32");
    }

    private static boolean isIpv6Range(String text) {
        Matcher range = IPV6_RANGE.matcher(text);
        try {
            return range.matches() && InetAddress.ofLiteral(range.group(1)) instanceof Inet6Address
                    && (range.group(2) == null || Integer.parseInt(range.group(2)) <= IPV6_BITS);
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** Checks a response header, written as {@code Name: value}. */
    public static Optional<String> findHeaderError(String header) {
        if (header.length() > MAX_HEADER) {
            return Optional.of("is too long: at most " + MAX_HEADER + " characters");
        }
        Matcher field = HEADER.matcher(header);
        if (!field.matches()) {
            return Optional.of("is invalid: expected NAME: VALUE on one line, in ASCII");
        }
        return FRAMING_HEADER.matcher(field.group(1)).matches()
                ? Optional.of("would change how responses are transmitted: leave it out")
                : Optional.empty();
    }
}
