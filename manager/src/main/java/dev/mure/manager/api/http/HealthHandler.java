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
        Optional<String> problem();
    }

    private final Health health;

    public HealthHandler(Health health) {
        this.health = health;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        if (ReadOnlyRequests.matches(request, "/health/live")) {
            JsonObject body = new JsonObject();
            body.addProperty("live", true);
            send(response, callback, 200, body);
            return true;
        }
        if (ReadOnlyRequests.matches(request, "/health/ready")) {
            Optional<String> problem = health.problem();
            JsonObject body = new JsonObject();
            body.addProperty("ready", problem.isEmpty());
            problem.ifPresent(reason -> body.addProperty("reason", reason));
            send(response, callback, problem.isEmpty() ? 200 : 503, body);
            return true;
        }
        return false;
    }

    private static void send(Response response, Callback callback, int status, JsonObject body) {
        JsonResponse.send(response, callback, status, "application/json",
                body.toString().getBytes(StandardCharsets.UTF_8));
    }
}
