package dev.mure.manager.api.http;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.ResponseBudget;
import dev.mure.manager.api.common.ResponseBudget.Reservation;
import dev.mure.manager.api.docker.DockerApi;
import dev.mure.manager.api.docker.DockerApiException;
import dev.mure.manager.api.docker.DockerRequest;
import dev.mure.manager.api.docker.DockerResponse;
import dev.mure.manager.api.docker.PollState;
import dev.mure.manager.state.limits.HttpTimeouts;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Attributes;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.Fields;

/** Adapts the HTTP requests of Docker clients to {@link DockerApi}. */
public final class DockerApiHandler extends Handler.Abstract {

    private static final String POLL_STATE_ATTRIBUTE = PollState.class.getName();

    private final InProcessChannel inProcess;
    private final ConnectBridge.Authenticator authenticator;
    private final DockerApi api;
    private final ResponseBudget budget;
    private final HttpTimeouts timeouts;

    /**
     * @param timeouts the time limits for clients
     */
    public DockerApiHandler(InProcessChannel inProcess, ConnectBridge.Authenticator authenticator, DockerApi api,
            ResponseBudget budget, HttpTimeouts timeouts) {
        this.inProcess = inProcess;
        this.authenticator = authenticator;
        this.api = api;
        this.budget = budget;
        this.timeouts = timeouts;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        ResponseBody body = new ResponseBody(request, response);
        try (Reservation reservation = budget.open(body)) {
            return handle(request, response, callback, body, reservation);
        }
    }

    private boolean handle(Request request, Response response, Callback callback, ResponseBody body,
            Reservation reservation) {
        DockerResponse dockerResponse;
        // The calls behind a streamed response start in this context, so that they are cancelled when the request ends.
        Context.CancellableContext context = Context.current().withCancellation();
        Context previous = context.attach();
        try {
            Optional<List<String>> path = DockerApi.parsePath(Request.getPathInContext(request));
            if (path.isEmpty()) {
                return false;
            }
            DockerRequest parsed = toDockerRequest(request, path.get(), reservation);
            Supplier<DockerResponse> builder = () -> settled(reservation, () -> api.handle(parsed));
            dockerResponse = parsed.method().equals("GET") ? reservation.build(builder) : builder.get();
        } catch (DockerApiException e) {
            dockerResponse = DockerResponse.of(e);
        } catch (StatusException e) {
            dockerResponse = DockerResponse.of(DockerApiException.of(e.getStatus()));
        } finally {
            context.detach(previous);
        }
        response.getHeaders().put("Api-Version", DockerApi.VERSION);
        response.getHeaders().put("Docker-Experimental", "false");
        response.getHeaders().put("Ostype", "linux");
        response.getHeaders().put("Swarm", api.swarmStatus());
        switch (dockerResponse) {
            case DockerResponse.Buffered(int status, String contentType, ByteString bytes) -> {
                body.setHead(status, contentType);
                response.getHeaders().put(HttpHeader.CONTENT_LENGTH, bytes.size());
                body.finish(bytes::writeTo, timeouts.response(), callback);
            }
            case DockerResponse.Partial first -> {
                body.setHead(200, DockerResponse.JSON);
                sendParts(first, body, reservation, callback);
            }
            case DockerResponse.Streamed(String contentType, DockerResponse.BodyWriter writer) -> {
                response.getHeaders().put(HttpHeader.CONTENT_TYPE, contentType);
                stream(writer, request, response, body, callback, context);
            }
        }
        return true;
    }

    private interface Builder {
        DockerResponse build() throws DockerApiException;
    }

    /** Builds a response, and leaves only its body charged. Returns a failure as an error response. */
    private static DockerResponse settled(Reservation reservation, Builder builder) {
        try {
            DockerResponse response = builder.build();
            reservation.settle(response instanceof DockerResponse.Document document ? document.body().size() : 0);
            return response;
        } catch (DockerApiException e) {
            return DockerResponse.of(e);
        } catch (StatusRuntimeException e) {
            return DockerResponse.of(DockerApiException.of(e.getStatus()));
        }
    }

    /** Aborts the connection if a later part fails, so that the list cannot look complete. */
    private void sendParts(DockerResponse.Partial first, ResponseBody body, Reservation reservation,
            Callback callback) {
        DockerResponse part = first;
        try {
            while (part instanceof DockerResponse.Partial(ByteString bytes, DockerResponse.Renderer rest)) {
                body.write(bytes::writeTo, timeouts.response());
                part = reservation.build(() -> settled(reservation, rest::render));
            }
        } catch (IOException | StatusException e) {
            callback.failed(e);
            return;
        }
        if (part instanceof DockerResponse.Buffered last && last.status() == 200) {
            body.finish(last.body()::writeTo, timeouts.response(), callback);
        } else {
            callback.failed(new IOException("a page of the list could not be read"));
        }
    }

    private DockerRequest toDockerRequest(Request request, List<String> path, Reservation reservation)
            throws StatusException {
        Map<String, String> query = new HashMap<>();
        List<String> segments;
        try {
            for (Fields.Field parameter : Request.extractQueryParameters(request)) {
                query.put(parameter.getName(), Objects.requireNonNullElse(parameter.getValue(), ""));
            }
            segments = path.stream()
                    .map(segment -> URLDecoder.decode(segment.replace("+", "%2B"), StandardCharsets.UTF_8))
                    .toList();
        } catch (IllegalArgumentException e) {
            throw Status.INVALID_ARGUMENT.withDescription("the URL has a % without two hexadecimal digits")
                    .withCause(e)
                    .asException();
        }
        String body = new String(RequestBody.read(request, timeouts.body()), StandardCharsets.UTF_8);
        Caller caller = authenticator.authenticateClusterWide(request, "Docker's API");
        return new DockerRequest(request.getMethod(), segments, query,
                Objects.requireNonNullElse(request.getHeaders().get("X-Registry-Auth"), ""),
                body, caller.kind(), inProcess.forCaller(caller, reservation),
                reservation,
                pollState(request));
    }

    private static PollState pollState(Request request) {
        Attributes connection = request.getConnectionMetaData();
        if (connection.getAttribute(POLL_STATE_ATTRIBUTE) instanceof PollState existing) {
            return existing;
        }
        PollState created = new PollState();
        connection.setAttribute(POLL_STATE_ATTRIBUTE, created);
        return created;
    }

    private void stream(DockerResponse.BodyWriter writer, Request request, Response response, ResponseBody body,
            Callback callback,
            Context.CancellableContext context) {
        // Do not reuse the connection, so that a disconnect can be detected while nothing is being sent.
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        DisconnectDetector.watch(request, () -> context.cancel(new IOException("the client disconnected")));
        try {
            // Flush the headers, because clients wait for them before they wait for lines.
            body.write(ByteString.EMPTY::writeTo, timeouts.message());
            context.call(() -> {
                writer.writeTo(bytes -> body.write(out -> out.write(bytes), timeouts.message()));
                return true;
            });
            response.write(true, BufferUtil.EMPTY_BUFFER, callback);
        } catch (Exception e) {
            // The client has disconnected.
            callback.failed(e);
        } finally {
            context.cancel(null);
        }
    }
}
