package dev.mure.trust;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;

/**
 * Computes when to renew a certificate: at a random point in its lifetime, so that a cluster's nodes do not all renew
 * at the same time.
 */
final class RenewalTime {

    /** As in SwarmKit: renewing from half of the lifetime on leaves time for retries before expiry. */
    private static final double EARLIEST = 0.5;
    private static final double LATEST = 0.8;
    private static final Duration FIRST_RETRY = Duration.ofSeconds(5);
    static final Duration LONGEST_RETRY = Duration.ofHours(1);

    private RenewalTime() {}

    /**
     * Returns the renewal time. The lifetime is counted from the time of issue, without the backdating.
     *
     * @param jitter a random value from 0 to 1
     */
    static Instant of(X509Certificate certificate, double chance) {
        Instant begin = certificate.getNotBefore().toInstant().plus(CertificateAuthority.BACKDATED);
        Duration life = Duration.between(begin, certificate.getNotAfter().toInstant());
        double part = EARLIEST + chance * (LATEST - EARLIEST);
        return begin.plusMillis(Math.round(life.toMillis() * part));
    }

    /** Returns the backoff after this many failures (at least one), which doubles from 5 s to 1 h. */
    static Duration retry(int failures) {
        Duration pause = FIRST_RETRY.multipliedBy(1L << Math.min(failures - 1, 20));
        return pause.compareTo(LONGEST_RETRY) < 0 ? pause : LONGEST_RETRY;
    }
}
