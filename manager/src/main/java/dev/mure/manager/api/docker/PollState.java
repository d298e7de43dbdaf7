package dev.mure.manager.api.docker;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** What a client that waits was told last. Belongs to its connection, on which it asks the same over and over. */
public final class PollState {

    final ResponseCache service = new ResponseCache();
    final ResponseCache tasks = new ResponseCache();

    private final AtomicReference<@Nullable DockerResponse> told = new AtomicReference<>();

    /** Whether it has been told just that of its tasks already. */
    boolean isStill(DockerResponse now) {
        return now.equals(told.getAndSet(now));
    }

    boolean isNothing() {
        return told.get() == null;
    }
}
