package dev.mure.manager.replication.encryption;

import java.util.Optional;

/**
 * The lock that protects a manager's data keys.
 *
 * @param key the unlock key; if empty, read access to the data directory is enough to get the keys
 * @param sinceIndex the state index at which this lock applied; an older state, such as that of a manager that has just
 *     started, does not override it
 */
public record KeyLock(Optional<UnlockKey> key, long sinceIndex) {

    /** No lock; any later state overrides it. */
    public static final KeyLock NONE = new KeyLock(Optional.empty(), 0);
}
