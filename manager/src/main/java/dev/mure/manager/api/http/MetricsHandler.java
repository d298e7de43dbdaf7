package dev.mure.manager.api.http;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.BuildQueue;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.ResponseBudget;
import dev.mure.manager.api.common.ResponseBudget.Reservation;
import dev.mure.manager.api.metrics.Metrics;
import dev.mure.manager.state.limits.HttpTimeouts;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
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
    private final ResponseBudget budget;
    private final Source metrics;
    private final BuildQueue queue = new BuildQueue();

    public MetricsHandler(String path, ConnectBridge.Authenticator authenticator, ResponseBudget budget,
            Source metrics) {
        this.budget = budget;
        this.authenticator = authenticator;
        this.path = path;
        this.metrics = metrics;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        if (!ReadOnlyRequests.matches(request, path)) {
            return false;
        }
        ResponseBody body = new ResponseBody(request, response);
        try (Reservation reservation = budget.open(body)) {
            Caller _ = authenticator.authenticateClusterWide(request, path);
            switch (reservation.build(() -> scrape(request, reservation))) {
                case Result.Page(String contentType, ByteString text) -> {
                    body.setHead(200, contentType);
                    response.getHeaders().put(HttpHeader.CONTENT_LENGTH, text.size());
                    body.finish(text::writeTo, HttpTimeouts.DEFAULT.response(), callback);
                }
                case Result.Failure(Status status) -> JsonResponse.error(response, callback, status);
            }
        } catch (StatusException e) {
            JsonResponse.error(response, callback, e.getStatus());
        }
        return true;
    }

    private Result scrape(Request request, Reservation reservation) {
        try {
            String accept = request.getHeaders().get(HttpHeader.ACCEPT);
            Metrics.Scrape page = queue.inTurn(() -> metrics.get().scrape(accept));
            reservation.settle(page.text().length());
            return new Result.Page(page.contentType(), ByteString.copyFromUtf8(page.text()));
        } catch (StatusRuntimeException e) {
            return new Result.Failure(e.getStatus());
        } catch (IOException e) {
            return new Result.Failure(
                    Status.INTERNAL.withDescription("the metrics can't be written: " + e.getMessage()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new Result.Failure(Status.UNAVAILABLE.withDescription("this manager is stopping"));
        }
    }

    private sealed interface Result {

        record Page(String contentType, ByteString text) implements Result {}

        record Failure(Status status) implements Result {}
    }
}
