package dev.mure.trust.enrolment;

import dev.mure.node.ExponentialBackoff;
import dev.mure.trust.CertificateAuthority;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;

/**
 * Computes when to renew a certificate: at a random point in its lifetime, so that a cluster's nodes do not all renew
 * at the same time.
 */
final class RenewalTime {

    /** As in SwarmKit: renewing from half of the lifetime on leaves time for retries before expiry. */
    private static final double MIN_FRACTION = 0.5;
    private static final double MAX_FRACTION = 0.8;
    static final Duration MAX_RETRY_DELAY = Duration.ofHours(1);

    private RenewalTime() {}

    /**
     * Returns the renewal time. The lifetime is counted from the time of issue, without the backdating.
     *
     * @param jitter a random value from 0 to 1
     */
    static Instant of(X509Certificate certificate, double jitter) {
        Instant issuedAt = certificate.getNotBefore().toInstant().plus(CertificateAuthority.CLOCK_SKEW_ALLOWANCE);
        Duration lifetime = Duration.between(issuedAt, certificate.getNotAfter().toInstant());
        double fraction = MIN_FRACTION + jitter * (MAX_FRACTION - MIN_FRACTION);
        return issuedAt.plusMillis(Math.round(lifetime.toMillis() * fraction));
    }

    /** Returns the backoff after this many failures (at least one), which doubles from 5 s to 1 h. */
    static Duration retryDelay(int failures) {
        return new ExponentialBackoff(Duration.ofSeconds(5), MAX_RETRY_DELAY).delay(failures - 1);
    }
}
