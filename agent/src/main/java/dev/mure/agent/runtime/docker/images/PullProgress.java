package dev.mure.agent.runtime.docker.images;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Tracks the progress messages of one pull. */
final class PullProgress {

    /** The latest status and byte count of each layer. */
    private final Map<String, String> layers = new HashMap<>();

    /**
     * Records a message and returns true if it shows progress. Some engines repeat the same message ten times a second
     * even while the registry sends nothing.
     */
    boolean update(JsonObject message) {
        String progress = message.get("status") + " "
                + (message.get("progressDetail") instanceof JsonObject detail ? detail.get("current") : "");
        return !progress.equals(layers.put(String.valueOf(message.get("id")), progress));
    }

    /** Returns the error in a message, if any. Old engines send only `error`, which is deprecated in newer ones. */
    static Optional<String> error(JsonObject message) {
        JsonElement reported = message.get("errorDetail") instanceof JsonObject detail && detail.has("message")
                ? detail.get("message")
                : message.get("error");
        return Optional.ofNullable(reported).filter(error -> !error.isJsonNull())
                .map(error -> error.isJsonPrimitive() ? error.getAsString() : error.toString());
    }
}
