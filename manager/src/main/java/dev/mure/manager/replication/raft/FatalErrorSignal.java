package dev.mure.manager.replication.raft;

import com.google.common.base.Throwables;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Signals a member's fatal error once; the first report wins. Thread-safe; never blocks. */
final class FatalErrorSignal {

    private static final Logger log = LoggerFactory.getLogger(FatalErrorSignal.class);

    private final CompletableFuture<FatalReason> future = new CompletableFuture<>();
    private final AtomicBoolean suppressed = new AtomicBoolean();
    private volatile @Nullable FatalReason reason;

    /** Reports a fatal error. No-op if one was already reported or the member is being closed. */
    void raise(FatalReason.Kind kind, String message) {
        if (suppressed.compareAndSet(false, true)) {
            log.error("Fatal manager error: {}", message);
            FatalReason fatal = new FatalReason(kind, message);
            reason = fatal;
            // The caller may hold Ratis' locks, so dependent callbacks must run on another thread.
            Thread.ofVirtual().name("raft-died").start(() -> future.complete(fatal));
        }
    }

    /** Reports that a part of Raft's state could not be written. */
    void raiseWriteFailure(Throwable failure) {
        // The failing Ratis task may only repeat that an earlier one failed.
        raise(FatalReason.Kind.LOG_FAILED, "the log can't be written: " + Throwables.getRootCause(failure));
    }

    /** Ignores all further errors, because the member is being closed deliberately. */
    void suppress() {
        suppressed.set(true);
    }

    Optional<FatalReason> reason() {
        return Optional.ofNullable(reason);
    }

    CompletableFuture<FatalReason> future() {
        return future;
    }
}
