package dev.mure.manager.doors.docker;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** What a client that waits was told last. Belongs to its connection, on which it asks the same over and over. */
public final class LastShown {

    final Rendered service = new Rendered();
    final Rendered tasks = new Rendered();

    private final AtomicReference<@Nullable DockerAnswer> told = new AtomicReference<>();

    /** Whether it has been told just that of its tasks already. */
    boolean isStill(DockerAnswer now) {
        return now.equals(told.getAndSet(now));
    }

    boolean isNothing() {
        return told.get() == null;
    }
}
