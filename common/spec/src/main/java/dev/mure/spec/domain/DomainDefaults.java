package dev.mure.spec.domain;

import dev.mure.v1.Domain;
import java.net.IDN;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** Brings domains into the form in which they are stored. Accepts any input; validation checks the result. */
public final class DomainDefaults {

    /**
     * Sharp s, final sigma and the two joiners. The JDK implements IDNA 2003, which maps a name with one of these to
     * another ASCII name than browsers do.
     */
    private static final Pattern IDNA_DEVIATION = Pattern.compile("[\\u00df\\u03c2\\u200c\\u200d]");

    private static final Comparator<Domain> BY_NAME_AND_PATH =
            Comparator.comparing(Domain::getName).thenComparing(Domain::getPath);

    private DomainDefaults() {}

    /** Completes each domain and sorts them. */
    public static List<Domain> complete(List<Domain> domains) {
        return domains.stream().map(DomainDefaults::complete).distinct().sorted(BY_NAME_AND_PATH).toList();
    }

    public static Domain complete(Domain domain) {
        Domain.Builder builder = domain.toBuilder()
                .setName(normalizeName(domain.getName()))
                .setPath(withoutTrailingSlash(domain.getPath()))
                .setRedirect(normalizeName(domain.getRedirect()));
        if (domain.getTls() == Domain.Tls.TLS_UNSPECIFIED) {
            builder.setTls(Domain.Tls.AUTO);
        }
        if (domain.getProtocol() == Domain.Protocol.PROTOCOL_UNSPECIFIED) {
            builder.setProtocol(Domain.Protocol.HTTP);
        }
        return builder.build();
    }

    /** Returns a host name in lower-case ASCII without a trailing dot, or unchanged if it cannot be converted. */
    public static String normalizeName(String name) {
        if (IDNA_DEVIATION.matcher(name).find()) {
            return name;
        }
        try {
            String ascii = IDN.toASCII(name).toLowerCase(Locale.ROOT);
            return ascii.length() > 1 && ascii.endsWith(".") ? ascii.substring(0, ascii.length() - 1) : ascii;
        } catch (IllegalArgumentException e) {
            return name;
        }
    }

    private static String withoutTrailingSlash(String path) {
        int end = path.length();
        while (end > 0 && path.charAt(end - 1) == '/') {
            end--;
        }
        return path.substring(0, end);
    }
}
