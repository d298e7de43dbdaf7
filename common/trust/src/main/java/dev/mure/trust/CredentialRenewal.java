package dev.mure.trust;

import dev.mure.node.DataDirectory;
import java.io.IOException;
import java.nio.channels.Channel;
import java.nio.channels.FileLock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Renews a node's certificate before it expires, and immediately if it differs from the desired credentials, lacks a
 * host name, or is not currently valid. Manager and agent of a node share the certificate: the first one renews it, and
 * the other loads the result from the data directory.
 *
 * <p>{@link #run} is for a single thread; {@link #setDesired} is thread-safe.
 */
public final class CredentialRenewal {

    private static final Logger log = LoggerFactory.getLogger(CredentialRenewal.class);

    /** Interval between checks of the data directory. Bounds the effect of a clock step or a long suspend. */
    private static final Duration LOOK = Duration.ofSeconds(5);
    /** Retry delay while the certificate differs from the desired credentials or is not valid. */
    private static final Duration SOON = Duration.ofMillis(500);
    /** Retry delay for problems that only an operator can fix. */
    private static final Duration RARELY = Duration.ofMinutes(1);
    /**
     * Limits the backoff between failed confirmations, which starts at {@link #URGENT_RETRY_DELAY}, to about a minute.
     */
    private static final int DOUBLINGS = 7;

    private final DataDirectory directory;
    private final CredentialFile file;
    private final NodeTls tls;
    private final CertificateEnroller.Signer signer;
    private final CertificateEnroller.Signer signerByKey;
    private final CertificateEnroller.Listener listener;
    private final RandomGenerator random;
    private final CompletableFuture<String> disowned = new CompletableFuture<>();
    private double chance;
    private int failures;
    private int unheard;
    private Instant notBefore = Instant.MIN;
    private int unnamed;
    private Instant namesNotBefore = Instant.MIN;
    private final Semaphore news = new Semaphore(0);
    private final AtomicReference<Optional<DesiredCredentials>> wanted = new AtomicReference<>(Optional.empty());

    /**
     * Creates a renewal loop for the credentials that {@code tls} uses.
     *
     * @param signer calls a manager, authenticated by the current certificate
     * @param signerByKey calls a manager without presenting the certificate, for when it is not currently valid
     * @param confirmer reports the root in use when the cluster's record of it is stale
     */
    public CredentialRenewal(DataDirectory directory, NodeTls tls, CertificateEnroller.Signer signer, CertificateEnroller.Signer signerByKey,
            CertificateEnroller.Listener listener, RandomGenerator random) {
        this.directory = directory;
        this.file = new CredentialFile(directory);
        this.tls = tls;
        this.signer = signer;
        this.signerByKey = signerByKey;
        this.listener = listener;
        this.random = random;
        chance = random.nextDouble();
    }

    /** Runs until the thread is interrupted. */
    public void run() throws InterruptedException {
        while (true) {
            boolean _ = news.tryAcquire(step(Instant.now()).toMillis(), TimeUnit.MILLISECONDS);
            news.drainPermits();
        }
    }

    /** Sets the desired credentials and wakes the loop. */
    public void want(DesiredCredentials standing) {
        wanted.set(Optional.of(standing));
        news.release();
    }

    /**
     * Returns a future that completes with a one-line reason when the cluster rejects a new certificate for this node's
     * key.
     */
    public CompletableFuture<String> disowned() {
        return disowned;
    }

    private boolean isGood(Instant now) {
        return tls.credentials().isGood(now);
    }

    private boolean isAsWanted() {
        return wanted.get().filter(standing -> !standing.fits(tls.credentials())).isEmpty();
    }

    private Optional<RootStatus> root() {
        return wanted.get().flatMap(DesiredCredentials::root);
    }

    private boolean trustsTooMuch() {
        return root().filter(root -> root.ends(tls.credentials())).isPresent();
    }

    private boolean isUntold() {
        return root().filter(root -> root.lags(tls.credentials())).isPresent();
    }

    /** Performs any work that is due, and returns the delay until the next check. */
    Duration step(Instant now) throws InterruptedException {
        try {
            adoptWhatIsThere();
            Instant due = RenewalTime.of(tls.credentials().certificate(), chance);
            if ((!now.isBefore(due) || !isAsWanted() || !isGood(now) || (lacksNames() && !isAhead(namesNotBefore, now)))
                    && !isAhead(notBefore, now)) {
                renew(now);
            }
            if (trustsTooMuch()) {
                dropOutgoingRoot();
            }
            if (isUntold()) {
                tell();
            }
        } catch (UnknownKeyException e) {
            notBefore = now.plus(RARELY);
            log.warn("The certificate, good from {}, can't be renewed: {}", tls.credentials().dates(), e.getMessage());
            boolean _ = disowned.complete(e.getMessage());
        } catch (IOException e) {
            failures++;
            boolean urgent = !isAsWanted() || !isGood(now);
            notBefore = now.plus(urgent ? SOON : RenewalTime.retry(failures));
            // Urgent renewals are retried twice a second, so only warn when the failure count is a power of two.
            Level level = !urgent || Integer.bitCount(failures) == 1 ? Level.WARN : Level.DEBUG;
            log.atLevel(level).log("The certificate, good from {}, is not renewed yet: {}",
                    tls.credentials().dates(), e.getMessage());
        }
        return pause(now);
    }

    /**
     * True if the deadline has not passed. A deadline beyond the maximum backoff came from a wrong clock and is
     * ignored.
     */
    private static boolean isAhead(Instant end, Instant now) {
        return now.isBefore(end) && !end.isAfter(now.plus(RenewalTime.LONGEST_RETRY));
    }

    private boolean lacksNames() throws IOException {
        return !tls.credentials().isFoundAt(file.hosts());
    }

    private Duration pause(Instant now) {
        if (!isAsWanted() || trustsTooMuch()) {
            return SOON;
        }
        Duration longest = isUntold() ? SOON.multipliedBy(1L << Math.min(unheard, DOUBLINGS)) : LOOK;
        Instant next = isGood(now) ? RenewalTime.of(tls.credentials().certificate(), chance) : now.plus(SOON);
        Duration until = Duration.between(now, next.isBefore(notBefore) ? notBefore : next);
        return until.compareTo(longest) > 0 || until.isNegative() || until.isZero() ? longest : until;
    }

    private void adoptWhatIsThere() throws IOException {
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
            Credentials before = tls.credentials();
            adoptWhatIsThere();
            if (tls.credentials().equals(before)) {
                CertificateEnroller enrolment = new CertificateEnroller(file);
                adopt(before.isGood(now) ? enrolment.next(before, signer) : enrolment.again(before, signerByKey));
                requireSameTime(now);
                noteNames(now);
            }
        }
    }

    /**
     * Backs off if host names are still missing: a leader of an older version signs none, but the next leader may be
     * newer.
     */
    private void noteNames(Instant now) throws IOException {
        if (lacksNames()) {
            unnamed++;
            namesNotBefore = now.plus(RenewalTime.retry(unnamed));
        }
    }

    private void dropOutgoingRoot() throws IOException {
        Optional<FileLock> lock = directory.lock("certificates");
        if (lock.isEmpty()) {
            return;
        }
        try (Channel _ = lock.get().acquiredBy()) {
            adoptWhatIsThere();
            Credentials without = tls.credentials().withoutOutgoingRoot();
            file.write(without);
            adopt(without);
        }
    }

    private void tell() throws InterruptedException {
        Optional<DesiredCredentials> answered = wanted.get();
        Credentials credentials = tls.credentials();
        try {
            listener.inUse(credentials.root());
            unheard = 0;
            wanted.compareAndSet(answered, answered.map(standing -> standing.knowing(credentials)));
        } catch (IOException e) {
            unheard++;
            log.debug("The cluster does not know yet which root is behind this node's certificate: {}", e.getMessage());
        }
    }

    private void adopt(Credentials credentials) {
        Credentials before = tls.credentials();
        tls.adopt(credentials);
        if (credentials.certificate().equals(before.certificate())) {
            log.info("The cluster's root before the present one is trusted no more");
            return;
        }
        chance = random.nextDouble();
        failures = 0;
        notBefore = Instant.MIN;
        log.info("A new certificate is in use, good until {}", credentials.end());
    }

    private void requireSameTime(Instant now) {
        if (!isGood(now)) {
            notBefore = now.plus(RARELY);
            log.warn(
                    "The new certificate is good from {}, and here it is {}: set the clocks of this node and of the managers",
                    tls.credentials().dates(), now);
        }
    }
}
