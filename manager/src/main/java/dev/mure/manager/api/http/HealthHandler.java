package dev.mure.manager.api.http;

import com.google.gson.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * {@code GET /health/live}: 200 whenever somebody answers at all; a process that can't go on ends by itself.
 * {@code GET /health/ready}: 200 while this manager can serve, else 503 and, in the same JSON object, why not.
 */
public final class HealthHandler extends Handler.Abstract {

    /** Tells what is wrong. */
    @FunctionalInterface
    public interface Health {

        /** One line, or empty when all is well. */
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
