package dev.mure.agent.runtime.docker.images;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.node.registry.StoredLogin;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deduplicates pulls: each image is pulled once for all tasks on the node that wait for it. While the registry is busy
 * or unreachable the tasks also share one exponential backoff, because retries per task would keep a busy registry
 * busy.
 */
public final class SharedPulls {

    private static final Logger log = LoggerFactory.getLogger(SharedPulls.class);

    private static final String AGAIN = "; it is asked again within a minute";

    /**
     * The backoff for an unavailable registry.
     *
     * @param initialDelay doubles up to {@code maxDelay}
     * @param timeout the time after which a task that has seen more than one pull fail gives up, because another node
     *     may have the image or be able to reach the registry
     */
    public record Patience(Duration firstPause, Duration longestPause, Duration limit) {

        public static final Patience USUAL =
                new Patience(Duration.ofSeconds(2), Duration.ofMinutes(1), Duration.ofSeconds(30));
    }

    /** Makes one attempt to pull an image. */
    @FunctionalInterface
    public interface Puller {
        public void pull(RegistryAccess access, Consumer<String> silence) throws ContainerRuntimeException, InterruptedException;
    }

    /** Includes the login, because a different login may have more permissions. */
    private record Wanted(String image, Optional<StoredLogin> login) {}

    private final Puller puller;
    private final Patience timeout;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final Map<Wanted, Pull> pulls = new HashMap<>(); // Guarded by lock, including the values.

    public SharedPulls(Puller puller, Patience timeout) {
        this.puller = puller;
        this.timeout = timeout;
    }

    /** The shared state of one image's pull. */
    private static final class Pull {
        int waiting;
        boolean underWay;
        int ended;
        Optional<ContainerRuntimeException> failure = Optional.empty();
        /** Consecutive failures of kind REGISTRY. */
        int failures;
        long pausedUntilNanos = System.nanoTime();
        String trouble = "";
    }

    /**
     * Blocks until the engine has pulled the image.
     *
     * @param onWait receives the reason while the registry delays the pull, otherwise an empty string; may receive the
     *     same value repeatedly
     * @throws ContainerRuntimeException like {@link ImagePuller#pull}; REGISTRY only after the retry timeout
     */
    public void pull(RegistryAccess access, Consumer<String> registryTrouble)
            throws ContainerRuntimeException, InterruptedException {
        long since = System.nanoTime();
        lock.lockInterruptibly();
        Pull pull = join(new Wanted(access.image().reference(), access.login()));
        try {
            int first = pull.ended;
            int seen = first;
            while (true) {
                if (pull.ended != seen) {
                    seen = pull.ended;
                    if (pull.failure.isEmpty()) {
                        return;
                    }
                    boolean patient = seen - first < 2 || System.nanoTime() - since < timeout.limit().toNanos();
                    if (pull.failures == 0 || !patient) {
                        throw again(pull.failure.get());
                    }
                }
                registryTrouble.accept(pull.trouble);
                long left = pull.pausedUntilNanos - System.nanoTime();
                if (pull.underWay) {
                    changed.await();
                } else if (left > 0) {
                    boolean _ = changed.await(left, TimeUnit.NANOSECONDS);
                } else {
                    tryOnce(pull, access, registryTrouble);
                }
            }
        } finally {
            pull.waiting--;
            lock.unlock();
        }
    }

    /**
     * Retains a failed pull for a while after its last waiter has left, so that the backoff also applies to later
     * tasks.
     */
    private Pull join(Wanted wanted) {
        long now = System.nanoTime();
        pulls.values().removeIf(known -> known.waiting == 0
                && now - known.pausedUntilNanos > (known.failures == 0 ? 0 : timeout.longestPause().toNanos()));
        Pull pull = pulls.computeIfAbsent(wanted, _ -> new Pull());
        pull.waiting++;
        return pull;
    }

    /** Runs on the thread of one waiting task. If that thread is interrupted, another waiter takes over. */
    private void tryOnce(Pull pull, RegistryAccess access, Consumer<String> registryTrouble)
            throws InterruptedException {
        pull.underWay = true;
        lock.unlock();
        Optional<ContainerRuntimeException> failure = Optional.empty();
        boolean ended = false;
        try {
            puller.pull(access, trouble -> {
                lock.lock();
                try {
                    pull.trouble = trouble;
                    changed.signalAll();
                } finally {
                    lock.unlock();
                }
                registryTrouble.accept(trouble);
            });
            ended = true;
        } catch (ContainerRuntimeException e) {
            failure = Optional.of(e);
            ended = true;
        } finally {
            lock.lock();
            pull.underWay = false;
            if (ended) {
                note(pull, failure);
            }
            changed.signalAll();
        }
    }

    private void note(Pull pull, Optional<ContainerRuntimeException> failure) {
        pull.ended++;
        pull.failure = failure;
        boolean passes = failure.filter(known -> known.kind() == ContainerRuntimeException.Kind.REGISTRY).isPresent();
        pull.failures = passes ? pull.failures + 1 : 0;
        if (pull.failures == 1) {
            log.warn("Waiting for a registry: {}", pull.failure.get().reason());
        }
        pull.trouble = passes ? failure.map(ContainerRuntimeException::reason).orElse("") + AGAIN : "";
        pull.pausedUntilNanos = System.nanoTime() + (passes ? pauseNanos(pull.failures) : 0);
    }

    private long pauseNanos(int failures) {
        return Math.min(timeout.firstPause().toNanos() << Math.min(failures - 1, 20),
                timeout.longestPause().toNanos());
    }

    /** Gives each task its own exception instance. */
    private static ContainerRuntimeException again(ContainerRuntimeException failure) {
        return new ContainerRuntimeException(failure.kind(), failure.reason(), failure);
    }
}
