package dev.mure.manager.replication.encryption;

import java.util.Optional;

/**
 * What the data keys of a manager are locked with.
 *
 * @param key empty: nothing; whoever reads the directory has them
 * @param since state index at which that was so; an older state does not change it, as the state of a manager that was just started is
 */
public record KeyLock(Optional<UnlockKey> key, long since) {

    /** Not locked, since ever. */
    public static final KeyLock NONE = new KeyLock(Optional.empty(), 0);
}
