package dev.mure.manager.api.docker;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the task list last sent to a polling client. Belongs to the connection, on which the client repeats the same
 * requests.
 */
public final class PollState {

    /** A hash suffices, because mistaking a list for the previous one only delays it. */
    private final AtomicReference<@Nullable Integer> lastHash = new AtomicReference<>();

    /** Records a task list response. Returns true if it equals the previous one. */
    boolean recordAndCheckUnchanged(DockerResponse.Document response) {
        Integer hash = response.body().hashCode();
        return hash.equals(lastHash.getAndSet(hash));
    }

    boolean isFirstPoll() {
        return lastHash.get() == null;
    }
}
