package dev.mure.trust;

import dev.mure.node.NodeAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1IA5String;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;

/**
 * The host names and addresses under which clients reach a manager. Third-party clients such as Docker's require them
 * in the manager's certificate.
 *
 * @param all the names in canonical form
 */
public record ServerNames(Set<String> all) {

    public static final ServerNames NONE = new ServerNames(Set.of());

    /** Allows underscores, which are invalid in domain names but occur in container names. */
    private static final Pattern LABEL = Pattern.compile("[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?");
    private static final int MAX_NAME_LENGTH = 253;

    public ServerNames {
        all = Set.copyOf(all);
    }

    /** Normalizes the names and drops the invalid ones, because a host's configured name can be any string. */
    public static ServerNames of(Collection<String> hosts) {
        Set<String> all = new TreeSet<>();
        hosts.forEach(host -> normalizeAddress(host).or(() -> normalizeName(host)).ifPresent(all::add));
        return new ServerNames(all);
    }

    /** True if the string is a host name or IP address that a certificate can contain. */
    public static boolean isValidHost(String text) {
        return normalizeAddress(text).or(() -> normalizeName(text)).isPresent();
    }

    private static Optional<String> normalizeName(String text) {
        String name = text.toLowerCase(Locale.ROOT);
        return Optional.of(name).filter(_ -> name.length() <= MAX_NAME_LENGTH
                && Stream.of(name.split("\\.", -1)).allMatch(LABEL.asMatchPredicate()));
    }

    /** Rejects addresses with a zone id, because interface names differ between hosts. */
    private static Optional<String> normalizeAddress(String text) {
        try {
            return NodeAddress.isIp(text) && text.indexOf('%') < 0
                    ? Optional.of(InetAddress.ofLiteral(text).getHostAddress())
                    : Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns a certificate's subject alternative names, including the role and node id that every node certificate
     * has.
     */
    public static ServerNames fromCertificate(X509Certificate certificate) {
        try {
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            return of(names == null ? List.of() : names.stream().map(name -> Objects.toString(name.get(1))).toList());
        } catch (CertificateParsingException e) {
            return NONE;
        }
    }

    /**
     * Parses the names in a certificate request.
     *
     * @throws IllegalArgumentException with a one-line reason if a name is not a valid host
     */
    static ServerNames parse(GeneralNames names) {
        List<String> hosts = Stream.of(names.getNames()).map(ServerNames::decode).toList();
        for (String host : hosts) {
            if (!isValidHost(host)) {
                throw new IllegalArgumentException("the certificate request contains an invalid host name");
            }
        }
        return of(hosts);
    }

    private static String decode(GeneralName name) {
        try {
            return switch (name.getTagNo()) {
                case GeneralName.dNSName -> ASN1IA5String.getInstance(name.getName()).getString();
                case GeneralName.iPAddress -> InetAddress
                        .getByAddress(ASN1OctetString.getInstance(name.getName()).getOctets()).getHostAddress();
                default -> "";
            };
        } catch (IOException e) {
            return "";
        }
    }

    public boolean containsAll(ServerNames others) {
        return all.containsAll(others.all);
    }

    /** Returns the names as encoded in certificates and requests. */
    Stream<GeneralName> encoded() {
        return all.stream().sorted()
                .map(host -> new GeneralName(NodeAddress.isIp(host) ? GeneralName.iPAddress : GeneralName.dNSName,
                        host));
    }
}
