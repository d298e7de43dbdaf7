package dev.mure.cli.format;

import dev.mure.docker.DockerText;
import dev.mure.v1.Domain;
import dev.mure.v1.DomainView;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;

/** Formats the status of a domain's certificate. */
public final class CertificateText {

    private CertificateText() {}

    /** Describes the certificate that is being served, which may predate a change of the domain's TLS settings. */
    public static String source(DomainView view) {
        String source = view.getCertificate().getSource();
        if (view.getDomain().getTls() == Domain.Tls.OFF) {
            return "off";
        } else if (!view.hasCertificate()) {
            return "pending";
        } else if (source.startsWith("secret:")) {
            return ("secret " + view.getDomain().getCertificate()).strip();
        }
        // The host of an ACME directory, or "internal".
        return source.replaceFirst("^https?://([^/]+).*", "$1");
    }

    /** Returns a text such as {@code in 2 months} or {@code expired 3 days ago}; empty without a certificate. */
    public static String expiry(DomainView view, Instant now) {
        return expiry(view, now, "");
    }

    /** Like {@link #expiry}, for a place without a heading: {@code expires in 2 months}. */
    public static String expiryWithVerb(DomainView view, Instant now) {
        return expiry(view, now, "expires ");
    }

    private static String expiry(DomainView view, Instant now, String verb) {
        if (!view.getCertificate().hasNotAfter()) {
            return "";
        }
        Duration elapsed = DockerText.since(view.getCertificate().getNotAfter(), now);
        return elapsed.isNegative() ? verb + in(elapsed.negated()) : "expired " + HumanDuration.ago(elapsed);
    }

    /** Returns a text such as {@code in 5 minutes} or {@code now}; empty if no attempt is scheduled. */
    public static String nextAttempt(DomainView view, Instant now) {
        if (!view.hasNextAttempt()) {
            return "";
        }
        Duration elapsed = DockerText.since(view.getNextAttempt(), now);
        return elapsed.isNegative() ? in(elapsed.negated()) : "now";
    }

    private static String in(Duration remaining) {
        return "in " + HumanDuration.print(remaining).toLowerCase(Locale.ROOT);
    }
}
