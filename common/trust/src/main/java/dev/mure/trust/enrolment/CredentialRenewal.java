package dev.mure.trust.enrolment;

import dev.mure.node.DataDirectory;
import dev.mure.node.ExponentialBackoff;
import dev.mure.trust.CertificateAuthority;
import dev.mure.trust.CredentialFile;
import dev.mure.trust.Credentials;
import dev.mure.trust.NodeTls;
import java.io.IOException;
import java.nio.channels.Channel;
import java.nio.channels.FileLock;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Renews a node's certificate before it expires, and immediately if it differs from the desired credentials, lacks a
 * host name, or is not currently valid. Manager and agent of a node share the certificate: the first one renews it, and
 * the other loads the result from the data directory.
 *
 * <p>{@link #setDesired} is thread-safe.
 */
public final class CredentialRenewal {

    private static final Logger log = LoggerFactory.getLogger(CredentialRenewal.class);

    /** Interval between checks of the data directory. Bounds the effect of a clock step or a long suspend. */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);
    /** Retry delay while the certificate differs from the desired credentials or is not valid. */
    private static final Duration URGENT_RETRY_DELAY = Duration.ofMillis(500);
    /** Retry delay for problems that only an operator can fix. */
    private static final Duration SLOW_RETRY_DELAY = Duration.ofMinutes(1);
    private static final ExponentialBackoff CONFIRMATION_BACKOFF =
            new ExponentialBackoff(URGENT_RETRY_DELAY, Duration.ofSeconds(64));

    private final DataDirectory directory;
    private final CredentialFile file;
    private final NodeTls tls;
    private final CertificateEnroller.Signer signer;
    private final CertificateEnroller.Signer signerByKey;
    private final CertificateEnroller.Confirmer confirmer;
    private final RandomGenerator random;
    private final CompletableFuture<String> keyRejected = new CompletableFuture<>();
    private double jitter;
    private int failures;
    private int confirmationFailures;
    private Instant retryAt = Instant.MIN;
    private final Semaphore wakeUps = new Semaphore(0);
    private final AtomicReference<Optional<DesiredCredentials>> desired = new AtomicReference<>(Optional.empty());

    /**
     * Creates a renewal loop for the credentials that {@code tls} uses.
     *
     * @param signer calls a manager, authenticated by the current certificate
     * @param signerByKey calls a manager without presenting the certificate, for when it is not currently valid
     * @param confirmer reports the root in use when the cluster's record of it is stale
     */
    public CredentialRenewal(DataDirectory directory, NodeTls tls, CertificateEnroller.Signer signer,
            CertificateEnroller.Signer signerByKey,
            CertificateEnroller.Confirmer confirmer, RandomGenerator random) {
        this.directory = directory;
        this.file = new CredentialFile(directory);
        this.tls = tls;
        this.signer = signer;
        this.signerByKey = signerByKey;
        this.confirmer = confirmer;
        this.random = random;
        jitter = random.nextDouble();
    }

    /** Starts the loop on its own thread, which runs until it is interrupted. */
    public Thread start() {
        return start(() -> true);
    }

    /**
     * Starts the loop for a process that may be a clone. A renewal replaces the key that the cluster has recorded for
     * the node, without which the original could not rejoin. An invalid certificate is still reissued, which changes
     * no key.
     *
     * @param ownsNode true while this process is known to be the node
     */
    public Thread start(BooleanSupplier ownsNode) {
        return Thread.ofVirtual().name("certificate-renewal").start(() -> {
            try {
                while (true) {
                    Duration delay = step(Instant.now(), ownsNode.getAsBoolean());
                    boolean _ = wakeUps.tryAcquire(delay.toMillis(), TimeUnit.MILLISECONDS);
                    wakeUps.drainPermits();
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    /** Sets the desired credentials and wakes the loop. */
    public void setDesired(DesiredCredentials target) {
        desired.set(Optional.of(target));
        wakeUps.release();
    }

    /**
     * Returns a future that completes with a one-line reason when the cluster rejects a new certificate for this node's
     * key.
     */
    public CompletableFuture<String> keyRejected() {
        return keyRejected;
    }

    private boolean isValidAt(Instant now) {
        return tls.credentials().isValidAt(now);
    }

    private boolean matchesDesired() {
        return desired.get().filter(target -> !target.isSatisfiedBy(tls.credentials())).isEmpty();
    }

    private Optional<RootStatus> rootStatus() {
        return desired.get().flatMap(DesiredCredentials::root);
    }

    private boolean shouldDropOutgoingRoot() {
        return rootStatus().filter(root -> root.shouldDropOutgoingRoot(tls.credentials())).isPresent();
    }

    private boolean needsConfirmation() {
        return rootStatus().filter(root -> root.needsConfirmation(tls.credentials())).isPresent();
    }

    Duration step(Instant now) throws InterruptedException {
        return step(now, true);
    }

    /** Performs any work that is due, and returns the delay until the next check. */
    Duration step(Instant now, boolean ownsNode) throws InterruptedException {
        try {
            reloadFromDisk();
            Instant due = RenewalTime.of(tls.credentials().certificate(), jitter);
            boolean outdated =
                    !now.isBefore(due) || !matchesDesired() || lacksNames();
            if (((outdated && ownsNode) || !isValidAt(now)) && !isBackingOff(retryAt, now)) {
                renew(now);
            }
            if (shouldDropOutgoingRoot()) {
                dropOutgoingRoot();
            }
            if (ownsNode && needsConfirmation()) {
                confirmRoot();
            }
        } catch (UnknownKeyException e) {
            retryAt = now.plus(SLOW_RETRY_DELAY);
            log.warn("Cannot renew the certificate (valid from {}): {}", tls.credentials().formatValidity(),
                    e.getMessage());
            boolean _ = keyRejected.complete(e.getMessage());
        } catch (IOException | RuntimeException e) {
            failures++;
            boolean urgent = !matchesDesired() || !isValidAt(now);
            retryAt = now.plus(urgent ? URGENT_RETRY_DELAY : RenewalTime.retryDelay(failures));
            // Urgent renewals are retried twice a second, so only warn when the failure count is a power of two.
            Level level = !urgent || Integer.bitCount(failures) == 1 ? Level.WARN : Level.DEBUG;
            log.atLevel(level).log("Certificate renewal failed (valid from {}); will retry: {}",
                    tls.credentials().formatValidity(), e.getMessage());
        }
        return nextDelay(now);
    }

    /**
     * True if the deadline has not passed. A deadline beyond the maximum backoff came from a wrong clock and is
     * ignored.
     */
    private static boolean isBackingOff(Instant deadline, Instant now) {
        return now.isBefore(deadline) && !deadline.isAfter(now.plus(RenewalTime.MAX_RETRY_DELAY));
    }

    private boolean lacksNames() throws IOException {
        return !tls.credentials().coversHosts(file.hosts());
    }

    private Duration nextDelay(Instant now) {
        if (!matchesDesired() || shouldDropOutgoingRoot()) {
            return URGENT_RETRY_DELAY;
        }
        Duration maxDelay = needsConfirmation() ? CONFIRMATION_BACKOFF.delay(confirmationFailures) : POLL_INTERVAL;
        Instant next =
                isValidAt(now) ? RenewalTime.of(tls.credentials().certificate(), jitter) : now.plus(URGENT_RETRY_DELAY);
        Duration delay = Duration.between(now, next.isBefore(retryAt) ? retryAt : next);
        return delay.compareTo(maxDelay) > 0 || delay.isNegative() || delay.isZero() ? maxDelay : delay;
    }

    private void reloadFromDisk() throws IOException {
        Optional<Credentials> onDisk = file.read();
        if (onDisk.isPresent()
                && !onDisk.get().equals(tls.credentials())) {
            adopt(onDisk.get());
        }
    }

    private void renew(Instant now) throws IOException, InterruptedException {
        Optional<FileLock> lock = directory.lock("certificates");
        if (lock.isEmpty()) {
            return;
        }
        try (Channel _ = lock.get().acquiredBy()) {
            Credentials previous = tls.credentials();
            reloadFromDisk();
            if (tls.credentials().equals(previous)) {
                CertificateEnroller enroller = new CertificateEnroller(file);
                adopt(previous.isValidAt(now)
                        ? enroller.renew(previous, signer)
                        : enroller.reissue(previous, signerByKey));
                checkClockSkew(now);
            }
        }
    }

    private void dropOutgoingRoot() throws IOException {
        Optional<FileLock> lock = directory.lock("certificates");
        if (lock.isEmpty()) {
            return;
        }
        try (Channel _ = lock.get().acquiredBy()) {
            reloadFromDisk();
            Credentials updated = tls.credentials().withoutOutgoingRoot();
            file.write(updated);
            adopt(updated);
        }
    }

    private void confirmRoot() throws InterruptedException {
        Optional<DesiredCredentials> snapshot = desired.get();
        Credentials credentials = tls.credentials();
        try {
            confirmer.confirmInUse(credentials.root());
            confirmationFailures = 0;
            desired.compareAndSet(snapshot, snapshot.map(target -> target.withConfirmedRoot(credentials)));
        } catch (IOException e) {
            confirmationFailures++;
            log.debug("Cannot yet report the root of this node's certificate to the cluster: {}", e.getMessage());
        }
    }

    private void adopt(Credentials credentials) {
        Credentials previous = tls.credentials();
        tls.adopt(credentials);
        if (credentials.certificate().equals(previous.certificate())) {
            log.info("The cluster's previous root certificate is no longer trusted");
            return;
        }
        jitter = random.nextDouble();
        failures = 0;
        retryAt = Instant.MIN;
        log.info("A new certificate is in use, valid until {}", credentials.expiresAt());
    }

    private void checkClockSkew(Instant now) {
        if (!isValidAt(now)) {
            retryAt = now.plus(SLOW_RETRY_DELAY);
            log.warn(
                    "The new certificate is valid from {}, but the local time is {}: set the clocks of this node"
                            + " and of the managers",
                    tls.credentials().formatValidity(), now);
        }
    }

    /**
     * Computes when to renew a certificate: at a random point in its lifetime, so that a cluster's nodes do not all
     * renew at the same time.
     */
    static final class RenewalTime {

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
}
