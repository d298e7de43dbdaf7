package dev.mure.manager.api.http;

import com.google.gson.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Serves the health endpoints. {@code GET /health/live} always returns 200, because a process that cannot continue
 * exits by itself. {@code GET /health/ready} returns 200 while this manager can serve, otherwise 503 with the reason in
 * the same JSON object.
 */
public final class HealthHandler extends Handler.Abstract {

    /** Reports why the manager is not ready. */
    @FunctionalInterface
    public interface Health {

        /** Returns a one-line reason; empty if the manager is ready. */
        Optional<String> trouble();
    }

    private final Health health;

    public HealthHandler(Health health) {
        this.health = health;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        if (ReadOnlyRequests.of(request, "/health/live")) {
            JsonObject answer = new JsonObject();
            answer.addProperty("live", true);
            send(response, callback, 200, answer);
            return true;
        }
        if (ReadOnlyRequests.of(request, "/health/ready")) {
            Optional<String> trouble = health.trouble();
            JsonObject answer = new JsonObject();
            answer.addProperty("ready", trouble.isEmpty());
            trouble.ifPresent(reason -> answer.addProperty("reason", reason));
            send(response, callback, trouble.isEmpty() ? 200 : 503, answer);
            return true;
        }
        return false;
    }

    private static void send(Response response, Callback callback, int status, JsonObject answer) {
        JsonResponse.send(response, callback, status, "application/json",
                answer.toString().getBytes(StandardCharsets.UTF_8));
    }
}
