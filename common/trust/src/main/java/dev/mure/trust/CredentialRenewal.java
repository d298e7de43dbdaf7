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
 * Renews a node's certificate in time, and at once when it has to say something else, lacks a name, or is not good at this time. Manager and agent of one node share it: who comes
 * first renews, the other finds the new one in the data directory. {@link #run} is for one thread, {@link #want} for any.
 */
public final class CredentialRenewal {

    private static final Logger log = LoggerFactory.getLogger(CredentialRenewal.class);

    /** How often the data directory is looked at; bounds what a stepped clock or a long sleep can do. */
    private static final Duration LOOK = Duration.ofSeconds(5);
    /** While the certificate says what it should not, or nobody accepts it. */
    private static final Duration SOON = Duration.ofMillis(500);
    /** Where only people can help. */
    private static final Duration RARELY = Duration.ofMinutes(1);
    /** Of that pause while the cluster does not take note of what is in use: to about a minute. */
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
     * Renews what the connections of {@code tls} use.
     *
     * @param signer a manager of the cluster that knows the node by its present certificate
     * @param signerByKey one that is not shown that certificate, since nobody accepts it at this time
     * @param listener told what is in use where the cluster does not know it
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

    /** Goes on until the thread is interrupted. */
    public void run() throws InterruptedException {
        while (true) {
            boolean _ = news.tryAcquire(step(Instant.now()).toMillis(), TimeUnit.MILLISECONDS);
            news.drainPermits();
        }
    }

    /** The credentials have to be like that from now on. */
    public void want(DesiredCredentials standing) {
        wanted.set(Optional.of(standing));
        news.release();
    }

    /** Completed, with one line that says why, when the cluster gives this node no other certificate for the key that it has. */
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

    /** Does what is due; returns when to look again. */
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
            // Where it is urgent there are two tries a second.
            Level level = !urgent || Integer.bitCount(failures) == 1 ? Level.WARN : Level.DEBUG;
            log.atLevel(level).log("The certificate, good from {}, is not renewed yet: {}",
                    tls.credentials().dates(), e.getMessage());
        }
        return pause(now);
    }

    /** A wait that is longer than any was set by a clock that went wrong. */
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

    /** A leader of an older build signs no names. The next one may be newer. */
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
