package dev.mure.manager.api.http;

import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.metrics.Metrics;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/** Serves {@code GET /metrics}, or a path below it, in the Prometheus format. */
public final class MetricsHandler extends Handler.Abstract {

    /** Collects the metrics to serve; may block. */
    public interface Source {
        Metrics get() throws InterruptedException;
    }

    private final String path;
    private final ConnectBridge.Authenticator authenticator;
    private final Source metrics;

    public MetricsHandler(String path, ConnectBridge.Authenticator authenticator, Source metrics) {
        this.authenticator = authenticator;
        this.path = path;
        this.metrics = metrics;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        if (!ReadOnlyRequests.matches(request, path)) {
            return false;
        }
        try {
            Caller _ = authenticator.authenticateClusterWide(request, path);
            Metrics.Scrape page = metrics.get().scrape(request.getHeaders().get(HttpHeader.ACCEPT));
            JsonResponse.send(response, callback, 200, page.contentType(),
                    page.text().getBytes(StandardCharsets.UTF_8));
        } catch (StatusException e) {
            JsonResponse.error(response, callback, e.getStatus());
        } catch (IOException e) {
            JsonResponse.error(response, callback,
                    Status.INTERNAL.withDescription("the metrics can't be written: " + e.getMessage()));
        } catch (InterruptedException e) {
            JsonResponse.error(response, callback, Status.UNAVAILABLE.withDescription("this manager is stopping"));
            Thread.currentThread().interrupt();
        }
        return true;
    }
}
