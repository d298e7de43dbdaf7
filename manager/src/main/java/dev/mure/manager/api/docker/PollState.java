package dev.mure.manager.api.docker;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The responses last sent to a polling client. Belongs to the connection, on which the client repeats the same
 * requests.
 */
public final class PollState {

    final ResponseCache serviceCache = new ResponseCache();
    final ResponseCache tasksCache = new ResponseCache();

    private final AtomicReference<@Nullable DockerResponse> lastResponse = new AtomicReference<>();

    /** Records a task list response. Returns true if it equals the previous one. */
    boolean recordAndCheckUnchanged(DockerResponse response) {
        return response.equals(lastResponse.getAndSet(response));
    }

    boolean isFirstPoll() {
        return lastResponse.get() == null;
    }
}
