package dev.mure.manager.api.docker;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The responses last sent to a polling client. Belongs to the connection, on which the client repeats the same
 * requests.
 */
public final class PollState {

    final ResponseCache service = new ResponseCache();
    final ResponseCache tasks = new ResponseCache();

    private final AtomicReference<@Nullable DockerResponse> told = new AtomicReference<>();

    /** Records a task list response. Returns true if it equals the previous one. */
    boolean isStill(DockerResponse now) {
        return now.equals(told.getAndSet(now));
    }

    boolean isNothing() {
        return told.get() == null;
    }
}
