package dev.mure.spec.domain;

import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import dev.mure.features.ProtoTime;
import dev.mure.node.template.GoDuration;
import dev.mure.spec.CsvFields;
import dev.mure.v1.Domain;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Parses and formats a domain: the short form {@code shop.example.com/api:8080}, the long form
 * {@code name=shop.example.com,target=8080,sticky}, or the short form followed by keys of the long one.
 */
public final class DomainText {

    public static final String EXPECTED = "NAME[/PATH]:PORT such as shop.example.com:8080, or name=NAME with"
            + " target=PORT or redirect=NAME";

    /** The value of {@code allow} or {@code basic-auth} with which {@code --domain-add} removes that protection. */
    public static final String NONE = "none";

    private static final String EXPECTED_KEYS = "only the keys name, target, path, tls, certificate, protocol,"
            + " redirect, basic-auth, allow-preflight, allow, compress, strip-path, header, http1-only, sticky,"
            + " timeout and access-log";
    private static final Set<String> BOOLEAN_KEYS =
            Set.of("allow-preflight", "http1-only", "sticky", "access-log", "compress", "strip-path");
    private static final Set<String> REPEATABLE_KEYS = Set.of("allow", "header");
    private static final Pattern PORT = Pattern.compile("[1-9][0-9]{0,4}");
    private static final Pattern HEADER_NAME = Pattern.compile("\\s*header=[^:]*:");
    private static final int MAX_PORT = 65_535;

    private DomainText() {}

    /**
     * Parses a domain without normalizing or validating it.
     *
     * @throws IllegalArgumentException with the expected format, phrased to follow the word "expected"
     */
    public static Domain parse(String text) {
        try {
            return parseFields(CsvFields.split(text, start -> HEADER_NAME.matcher(start).lookingAt()));
        } catch (IllegalArgumentException e) {
            return parseFields(CsvFields.split(text)); // Quotes that enclose a comma are no part of the header.
        }
    }

    private static Domain parseFields(List<String> fields) {
        Domain.Builder domain = Domain.newBuilder();
        Set<String> keys = new HashSet<>();
        for (String field : longFormFields(fields)) {
            int equals = field.indexOf('=');
            String key = equals < 0 ? field : field.substring(0, equals);
            set(domain, key, equals >= 0 ? field.substring(equals + 1) : BOOLEAN_KEYS.contains(key) ? "true" : "");
            require(keys.add(key) || REPEATABLE_KEYS.contains(key), key + " only once");
        }
        require(keys.contains("name") && (keys.contains("target") || keys.contains("redirect")), EXPECTED);
        return domain.build();
    }

    /** Expands a short form in the first field. */
    private static List<String> longFormFields(List<String> written) {
        List<String> fields = new ArrayList<>();
        for (String field : written) {
            fields.add(field.strip());
            require(!field.contains("://") || fields.getLast().startsWith("header="),
                    "names without http:// or https://");
        }
        String first = fields.getFirst();
        if (first.contains("=") || BOOLEAN_KEYS.contains(first)) {
            return fields;
        }
        int colon = first.lastIndexOf(':');
        Domain address = parseAddress(colon < 0 ? first : first.substring(0, colon));
        require(!address.getName().isEmpty(), EXPECTED);
        fields.set(0, "name=" + address.getName());
        if (!address.getPath().isEmpty()) {
            fields.add("path=" + address.getPath());
        }
        if (colon >= 0) {
            fields.add("target=" + first.substring(colon + 1));
        }
        return fields;
    }

    private static void set(Domain.Builder domain, String key, String value) {
        switch (key) {
            case "name" -> domain.setName(nonEmpty(value, "name=NAME"));
            case "path" -> domain.setPath(value);
            case "target" -> domain.setTarget(parsePort(value));
            case "tls" -> domain.setTls(switch (value) {
                case "auto" -> Domain.Tls.AUTO;
                case "internal" -> Domain.Tls.INTERNAL;
                case "off" -> Domain.Tls.OFF;
                default -> throw new IllegalArgumentException("tls=auto, tls=internal or tls=off");
            });
            case "certificate" -> domain.setCertificate(nonEmpty(value, "certificate=SECRET"));
            case "protocol" -> domain.setProtocol(switch (value) {
                case "http" -> Domain.Protocol.HTTP;
                case "h2c" -> Domain.Protocol.H2C;
                default -> throw new IllegalArgumentException("protocol=http or protocol=h2c");
            });
            case "redirect" -> domain.setRedirect(nonEmpty(value, "redirect=NAME"));
            // An unset shell variable must not silently remove the protection.
            case "basic-auth" -> domain.setBasicAuth(nonEmpty(value, "basic-auth=SECRET"));
            case "allow-preflight" -> domain.setAllowPreflight(parseBoolean(key, value));
            case "http1-only" -> domain.setHttp1Only(parseBoolean(key, value));
            case "sticky" -> domain.setSticky(parseBoolean(key, value));
            case "timeout" -> domain.setTimeout(parseTimeout(value));
            case "access-log" -> domain.setAccessLog(parseBoolean(key, value));
            case "allow" -> domain.addAllow(nonEmpty(value, "allow=CIDR"));
            case "compress" -> domain.setCompress(parseBoolean(key, value));
            case "strip-path" -> domain.setStripPath(parseBoolean(key, value));
            case "header" -> domain.addHeader(nonEmpty(value, "header=NAME: VALUE"));
            default -> throw new IllegalArgumentException(domain.getHeaderCount() == 0
                    ? EXPECTED_KEYS
                    : "a header with a comma in double quotes, as in \"header=Vary: A, B\", and " + EXPECTED_KEYS);
        }
    }

    private static int parsePort(String value) {
        require(PORT.matcher(value).matches() && Integer.parseInt(value) <= MAX_PORT,
                "the port on which the tasks listen, from 1 to " + MAX_PORT);
        return Integer.parseInt(value);
    }

    private static boolean parseBoolean(String key, String value) {
        require(value.equals("true") || value.equals("false"), key + ", " + key + "=true or " + key + "=false");
        return value.equals("true");
    }

    private static Duration parseTimeout(String value) {
        try {
            return ProtoTime.toProto(GoDuration.parse(value));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("timeout with " + GoDuration.EXPECTED, e);
        }
    }

    private static String nonEmpty(String value, String expected) {
        require(!value.isEmpty(), expected);
        return value;
    }

    private static void require(boolean condition, String expected) {
        if (!condition) {
            throw new IllegalArgumentException(expected);
        }
    }

    /** Parses {@code NAME[/PATH]} into a domain that has only these two fields. */
    public static Domain parseAddress(String text) {
        int slash = text.indexOf('/');
        return slash < 0
                ? Domain.newBuilder().setName(text).build()
                : Domain.newBuilder().setName(text.substring(0, slash)).setPath(text.substring(slash)).build();
    }

    /** Returns {@code NAME[/PATH]}, which identifies a normalized domain in the cluster. */
    public static String address(Domain domain) {
        return domain.getName() + domain.getPath();
    }

    /** Formats a valid domain as {@link #parse} accepts it: the short form, then the keys that are not defaults. */
    public static String format(Domain domain) {
        StringBuilder text = new StringBuilder(address(domain));
        if (domain.getTarget() != 0) {
            text.append(':').append(domain.getTarget());
        }
        appendUnlessEmpty(text, "redirect", domain.getRedirect());
        if (domain.getTls() == Domain.Tls.INTERNAL || domain.getTls() == Domain.Tls.OFF) {
            text.append(",tls=").append(domain.getTls().name().toLowerCase(Locale.ROOT));
        }
        appendUnlessEmpty(text, "certificate", domain.getCertificate());
        text.append(domain.getProtocol() == Domain.Protocol.H2C ? ",protocol=h2c" : "");
        appendUnlessEmpty(text, "basic-auth", domain.getBasicAuth());
        text.append(domain.getAllowPreflight() ? ",allow-preflight" : "");
        domain.getAllowList().forEach(range -> text.append(",allow=").append(range));
        text.append(domain.getCompress() ? ",compress" : "");
        text.append(domain.getStripPath() ? ",strip-path" : "");
        domain.getHeaderList().forEach(header -> text.append(',').append(CsvFields.quote("header=" + header)));
        text.append(domain.getHttp1Only() ? ",http1-only" : "");
        text.append(domain.getSticky() ? ",sticky" : "");
        if (domain.hasTimeout()) {
            text.append(",timeout=").append(GoDuration.formatMillis(Durations.toMillis(domain.getTimeout())));
        }
        return text.append(domain.getAccessLog() ? ",access-log" : "").toString();
    }

    private static void appendUnlessEmpty(StringBuilder text, String key, String value) {
        if (!value.isEmpty()) {
            text.append(',').append(key).append('=').append(value);
        }
    }
}
