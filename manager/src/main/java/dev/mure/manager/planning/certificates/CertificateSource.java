package dev.mure.manager.planning.certificates;

import com.google.protobuf.ByteString;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.Domain;
import dev.mure.v1.DomainCertificate;
import dev.mure.v1.DomainSettings;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.ServerCertificate;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The origin from which a name gets its certificate.
 *
 * @param id as in {@link ServerCertificate#getSource}
 */
public record CertificateSource(Kind kind, String id) {

    public static final String DEFAULT_DIRECTORY = "https://acme-v02.api.letsencrypt.org/directory";
    public static final String AGREE_COMMAND = "mure swarm update --acme-agree-terms";

    private static final String SECRET_PREFIX = "secret:";
    private static final Pattern LETS_ENCRYPT =
            Pattern.compile("(?i)https://acme-v02[.]api[.]letsencrypt[.]org[.]?(:443)?/.*");

    public enum Kind {
        ACME,
        INTERNAL,
        SECRET
    }

    /** Returns the source of a domain's certificate; empty if the domain has no TLS. */
    public static Optional<CertificateSource> of(ClusterState state, Domain domain) {
        if (!domain.getCertificate().isEmpty()) {
            return Optional.of(new CertificateSource(Kind.SECRET, SECRET_PREFIX
                    + state.objectNamed(KindCase.SECRET, domain.getCertificate()).map(NamedObject::getId).orElse("")));
        }
        return switch (domain.getTls()) {
            case AUTO, TLS_UNSPECIFIED -> Optional.of(new CertificateSource(Kind.ACME, directory(settings(state))));
            case INTERNAL -> Optional.of(new CertificateSource(Kind.INTERNAL, "internal"));
            case OFF, UNRECOGNIZED -> Optional.empty();
        };
    }

    /**
     * Returns the sources of all names that need a certificate. The paths of a name disagree only while a stack is
     * being deployed; the first one with TLS then counts.
     */
    public static SortedMap<String, CertificateSource> byName(ClusterState state) {
        SortedMap<String, CertificateSource> sources = new TreeMap<>();
        ServiceDomain.all(state).map(ServiceDomain::domain).forEach(
                domain -> of(state, domain).ifPresent(source -> sources.putIfAbsent(domain.getName(), source)));
        return sources;
    }

    public static DomainSettings settings(ClusterState state) {
        return state.cluster().map(Cluster::getDomainSettings).orElseGet(DomainSettings::getDefaultInstance);
    }

    public static String directory(DomainSettings settings) {
        return settings.getAcmeDirectory().isEmpty() ? DEFAULT_DIRECTORY : settings.getAcmeDirectory();
    }

    /** True if the authority is Let's Encrypt, other than its staging server, which has far higher limits. */
    public static boolean usesLetsEncrypt(ClusterState state) {
        return isLetsEncrypt(directory(settings(state)));
    }

    /** As {@link #usesLetsEncrypt}, for the URL of a directory. */
    public static boolean isLetsEncrypt(String directory) {
        return LETS_ENCRYPT.matcher(directory).matches();
    }

    /** Returns the content of the secret that a source id refers to; empty for other sources, or if it is removed. */
    public static Optional<ByteString> secretContent(ClusterState state, String id) {
        return id.startsWith(SECRET_PREFIX)
                ? state.object(id.substring(SECRET_PREFIX.length())).map(secret -> secret.getSecret().getData())
                : Optional.empty();
    }

    /** True if the record's current certificate is from this source. */
    public boolean issued(DomainCertificate record) {
        return record.getCurrent().getSource().equals(id);
    }
}
