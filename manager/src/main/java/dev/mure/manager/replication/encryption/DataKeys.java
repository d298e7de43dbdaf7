package dev.mure.manager.replication.encryption;

import java.io.IOException;
import java.util.Collection;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The data keys of this manager while it runs. What is added is in the key file when the call returns. Thread-safe. */
public final class DataKeys {

    /** Where they outlive the process. */
    @FunctionalInterface
    public interface Store {

        /**
         * Keeps them in place of what was kept before.
         *
         * @param lock with which they are locked
         */
        void keep(KeyRing ring, KeyLock lock) throws IOException;
    }

    private static final Logger log = LoggerFactory.getLogger(DataKeys.class);

    private final Store store;
    private final RandomGenerator random;
    private volatile KeyRing ring;
    private KeyLock lock;

    /**
     * Begins with what is kept already.
     *
     * @param lock with which it is locked
     * @param random where salts and nonces come from; a secure one
     */
    public DataKeys(KeyRing ring, KeyLock lock, Store store, RandomGenerator random) {
        this.random = random;
        this.ring = ring;
        this.lock = lock;
        this.store = store;
    }

    public KeyRing ring() {
        return ring;
    }

    /** So many bytes that nobody can guess and that never come again. */
    byte[] randomBytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    /**
     * Adds keys, as far as they are not there.
     *
     * @throws IOException if they can't be kept; then they are not added
     */
    public synchronized void add(Collection<DataKey> keys) throws IOException {
        change(ring.with(keys), lock);
    }

    /**
     * Adds keys that must not lie there for a moment without a lock.
     *
     * @param given how the state that they come with says that they are locked; not taken if the present lock is newer
     * @throws IOException if they can't be kept; then nothing changed
     */
    public synchronized void add(Collection<DataKey> keys, KeyLock given) throws IOException {
        change(ring.with(keys), given.since() > lock.since() ? given : lock);
    }

    /**
     * Locks them so from now on, unless they are or the present lock is newer.
     *
     * @throws IOException if they can't be kept; they are as they were
     */
    public synchronized void lockWith(KeyLock next) throws IOException {
        if (next.since() > lock.since() && !ring.keys().isEmpty()) {
            change(ring, next);
        }
    }

    private void change(KeyRing nextRing, KeyLock nextLock) throws IOException {
        boolean more = !nextRing.equals(ring);
        boolean otherLock = !nextLock.key().equals(lock.key());
        if (!more && !otherLock) {
            return;
        }
        store.keep(nextRing, nextLock);
        ring = nextRing;
        lock = nextLock;
        if (more) {
            log.info("This manager has data key {}", nextRing.newestId());
        }
        if (otherLock) {
            log.info("The data keys in the directory {}",
                    nextLock.key().isPresent() ? "are locked with a new key" : "are not locked any more");
        }
    }
}
