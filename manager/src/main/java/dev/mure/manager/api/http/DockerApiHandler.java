package dev.mure.manager.api.http;

import dev.mure.manager.api.docker.DockerApi;
import dev.mure.manager.api.docker.DockerApiException;
import dev.mure.manager.api.docker.DockerRequest;
import dev.mure.manager.api.docker.DockerResponse;
import dev.mure.manager.api.docker.PollState;
import dev.mure.manager.state.limits.HttpTimeouts;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpVersion;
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
    private final HttpTimeouts timeouts;

    /**
     * @param timeouts the time limits for clients
     */
    public DockerApiHandler(InProcessChannel inProcess, ConnectBridge.Authenticator authenticator, DockerApi api,
            HttpTimeouts timeouts) {
        this.inProcess = inProcess;
        this.authenticator = authenticator;
        this.api = api;
        this.timeouts = timeouts;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        DockerResponse dockerResponse;
        // The calls behind a streamed response start in this context, so that they are cancelled when the request ends.
        Context.CancellableContext context = Context.current().withCancellation();
        Context previous = context.attach();
        try {
            Optional<List<String>> path = DockerApi.parsePath(Request.getPathInContext(request));
            if (path.isEmpty()) {
                return false;
            }
            dockerResponse = api.handle(toDockerRequest(request, path.get()));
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
            case DockerResponse.Buffered(int status, String contentType, String text) -> JsonResponse.send(response,
                    ConnectionTimeout.until(callback, request, timeouts.response()), status, contentType,
                    text.getBytes(StandardCharsets.UTF_8));
            case DockerResponse.Streamed(String contentType, DockerResponse.BodyWriter writer) -> {
                response.getHeaders().put(HttpHeader.CONTENT_TYPE, contentType);
                stream(writer, request, response, callback, context);
            }
        }
        return true;
    }

    private DockerRequest toDockerRequest(Request request, List<String> path) throws StatusException {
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
        return new DockerRequest(request.getMethod(), segments, query,
                Objects.requireNonNullElse(request.getHeaders().get("X-Registry-Auth"), ""),
                new String(RequestBody.read(request, timeouts.body()), StandardCharsets.UTF_8),
                inProcess.forCaller(authenticator.authenticateClusterWide(request, "Docker's API")),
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

    private void stream(DockerResponse.BodyWriter writer, Request request, Response response, Callback callback,
            Context.CancellableContext context) {
        // Do not reuse the connection, so that a disconnect can be detected while nothing is being sent.
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        if (request.getConnectionMetaData().getHttpVersion() == HttpVersion.HTTP_1_1) {
            // docker-py treats a stream that is not chunked as an error.
            response.getHeaders().put(HttpHeader.TRANSFER_ENCODING, "chunked");
        }
        DisconnectDetector.watch(request, () -> context.cancel(new IOException("the client disconnected")));
        StreamBody body = new StreamBody(response, timeouts.message());
        try {
            // Flush the headers, because clients wait for them before they wait for lines.
            body.write(BufferUtil.EMPTY_BUFFER);
            context.call(() -> {
                writer.writeTo(bytes -> body.write(ByteBuffer.wrap(bytes)));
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
