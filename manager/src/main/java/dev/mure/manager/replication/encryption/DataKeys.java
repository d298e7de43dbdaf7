package dev.mure.manager.replication.encryption;

import java.io.IOException;
import java.util.Collection;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Holds a running manager's data keys. An added key is in the key file when the call returns. Thread-safe. */
public final class DataKeys {

    /** Persistent storage for the keys. */
    @FunctionalInterface
    public interface Store {

        /**
         * Replaces the stored keys.
         *
         * @param lock the lock that protects the keys
         */
        void save(KeyRing ring, KeyLock lock) throws IOException;
    }

    private static final Logger log = LoggerFactory.getLogger(DataKeys.class);

    private final Store store;
    private final RandomGenerator random;
    private volatile KeyRing ring;
    private KeyLock lock;

    /**
     * Creates an instance with the keys that are already stored.
     *
     * @param lock the lock that protects the stored keys
     * @param random a cryptographically secure source of salts and nonces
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

    /** Returns unpredictable bytes that are, in practice, never repeated. */
    byte[] randomBytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    /**
     * Adds the keys that are not in the ring yet.
     *
     * @throws IOException if the keys cannot be stored, in which case they are not added
     */
    public synchronized void add(Collection<DataKey> keys) throws IOException {
        update(ring.with(keys), lock);
    }

    /**
     * Adds keys and applies a lock in one step, so that the keys are never on disk unlocked.
     *
     * @param newLock the lock according to the state that introduced the keys; ignored if the current lock is newer
     * @throws IOException if the keys cannot be stored, in which case nothing has changed
     */
    public synchronized void add(Collection<DataKey> keys, KeyLock newLock) throws IOException {
        update(ring.with(keys), newLock.sinceIndex() > lock.sinceIndex() ? newLock : lock);
    }

    /**
     * Protects the keys with the given lock, unless it is already in use or the current lock is newer.
     *
     * @throws IOException if the keys cannot be stored, in which case nothing has changed
     */
    public synchronized void lockWith(KeyLock next) throws IOException {
        if (next.sinceIndex() > lock.sinceIndex() && !ring.keys().isEmpty()) {
            update(ring, next);
        }
    }

    private void update(KeyRing nextRing, KeyLock nextLock) throws IOException {
        boolean ringChanged = !nextRing.equals(ring);
        boolean lockChanged = !nextLock.key().equals(lock.key());
        if (!ringChanged && !lockChanged) {
            return;
        }
        store.save(nextRing, nextLock);
        ring = nextRing;
        lock = nextLock;
        if (ringChanged) {
            log.info("Stored data key {}", nextRing.newestId());
        }
        if (lockChanged) {
            log.info("Data keys on disk {}",
                    nextLock.key().isPresent() ? "are locked with a new key" : "are no longer locked");
        }
    }
}
