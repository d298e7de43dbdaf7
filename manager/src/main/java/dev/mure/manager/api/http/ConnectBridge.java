package dev.mure.manager.api.http;

import com.google.protobuf.Message;
import dev.mure.manager.api.common.BatchedResponses;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.MethodSchema;
import dev.mure.manager.api.common.ResponseBudget;
import dev.mure.manager.api.common.ResponseBudget.Reservation;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.control.StreamHeartbeats;
import dev.mure.manager.state.limits.HttpTimeouts;
import dev.mure.manager.state.limits.Limits;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Serves gRPC services over HTTP/1.1 with the Connect protocol: {@code POST /SERVICE/METHOD}, with messages as protobuf
 * or JSON. Compression is not supported. Bidirectional streaming is outside the protocol; see {@link DuplexCall}.
 */
public final class ConnectBridge extends Handler.Abstract {

    private static final int MAX_TIMEOUT_DIGITS = 10;
    /** Estimates the size of a message in JSON, before it is serialized. */
    private static final int JSON_EXPANSION = 3;
    private static final byte[] EMPTY_END = "{}".getBytes(StandardCharsets.UTF_8);

    private final Map<String, MethodDescriptor<Message, Message>> methods = new HashMap<>();
    private final List<String> servicePaths;
    private final InProcessChannel inProcess;
    private final Authenticator authenticator;
    private final ResponseBudget budget;
    private final HttpTimeouts timeouts;

    /** Identifies the caller of an HTTP request. */
    public interface Authenticator {

        /**
         * Returns the caller.
         *
         * @throws StatusException if the caller is denied access
         */
        Caller authenticate(Request request) throws StatusException;

        /** Like {@link #authenticate}, for an API that shows the whole cluster and is therefore closed to deployers. */
        default Caller authenticateClusterWide(Request request, String api) throws StatusException {
            Caller caller = authenticate(request);
            if (caller.isDeployer()) {
                throw Status.PERMISSION_DENIED
                        .withDescription(api + " is not allowed for " + caller.describe() + ": use 'mure stack'")
                        .asException();
            }
            return caller;
        }
    }

    /**
     * @param timeouts the time limits for clients
     */
    public ConnectBridge(InProcessChannel inProcess, Authenticator authenticator, ResponseBudget budget,
            HttpTimeouts timeouts) {
        this.inProcess = inProcess;
        this.authenticator = authenticator;
        this.budget = budget;
        this.timeouts = timeouts;
        servicePaths =
                inProcess.services().stream().map(service -> '/' + service.getServiceDescriptor().getName() + '/')
                        .toList();
        for (ServerServiceDefinition service : inProcess.services()) {
            for (MethodDescriptor<?, ?> method : service.getServiceDescriptor().getMethods()) {
                @SuppressWarnings("unchecked") // All services are generated from protobuf.
                MethodDescriptor<Message, Message> messages = (MethodDescriptor<Message, Message>) method;
                methods.put('/' + method.getFullMethodName(), messages);
            }
        }
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) {
        String path = Request.getPathInContext(request);
        if (servicePaths.stream().noneMatch(path::startsWith)) {
            return false;
        }
        MethodDescriptor<Message, Message> method = methods.get(path);
        if (method == null) {
            JsonResponse.error(response, callback, 404,
                    Status.UNIMPLEMENTED.withDescription("there is no method " + path));
        } else if (!request.getMethod().equals("POST")) {
            response.getHeaders().put(HttpHeader.ALLOW, "POST");
            JsonResponse.error(response, callback, 405,
                    Status.UNIMPLEMENTED.withDescription(path + " takes POST only"));
        } else if (method.getType() == MethodType.UNARY) {
            handleUnary(method, request, response, callback);
        } else if (method.getType() == MethodType.BIDI_STREAMING) {
            handleDuplex(method, request, response, callback);
        } else {
            handleServerStreaming(method, request, response, callback);
        }
        return true;
    }

    private void handleUnary(MethodDescriptor<Message, Message> method, Request request, Response response,
            Callback callback) {
        Optional<MessageCodec> codec = MessageCodec.ofContentType(contentType(request), "application/");
        if (codec.isEmpty()) {
            rejectContentType(response, callback, "application/proto", "application/json");
            return;
        }
        ResponseBody body = new ResponseBody(request, response);
        try (Reservation reservation = budget.open(body)) {
            Channel channel = inProcess.forCaller(authenticator.authenticate(request), reservation);
            requireIdentityEncoding(request, "Content-Encoding");
            CallOptions options = callOptions(request);
            Message message = parse(codec.get(), RequestBody.read(request, timeouts.body()), method);
            Supplier<Result> call = () -> {
                try {
                    Message result = ClientCalls.blockingUnaryCall(channel, method, options, message);
                    reservation.settle(result.getSerializedSize());
                    return new Result.Success(result);
                } catch (StatusRuntimeException e) {
                    return new Result.Failure(ConnectErrorBody.of(e.getStatus(), e.getTrailers()));
                }
            };
            switch (method.isSafe() ? reservation.build(call) : call.get()) {
                case Result.Success(Message result) -> {
                    body.setHead(200, "application/" + codec.get().id());
                    if (codec.get() == MessageCodec.PROTO) {
                        response.getHeaders().put(HttpHeader.CONTENT_LENGTH, result.getSerializedSize());
                    }
                    body.finish(out -> codec.get().write(result, out), timeouts.response(), callback);
                }
                case Result.Failure(ConnectErrorBody error) -> JsonResponse.error(response, callback, error);
            }
        } catch (StatusException e) {
            // The request was rejected before the call, or it is a read.
            JsonResponse.error(response, callback,
                    ConnectErrorBody.of(e.getStatus(), Statuses.nothingChanged(e.getStatus())));
        }
    }

    private sealed interface Result {

        record Success(Message message) implements Result {}

        record Failure(ConnectErrorBody error) implements Result {}
    }

    private void handleServerStreaming(MethodDescriptor<Message, Message> method, Request request, Response response,
            Callback callback) {
        Optional<MessageCodec> codec = MessageCodec.ofContentType(contentType(request), "application/connect+");
        if (codec.isEmpty()) {
            rejectContentType(response, callback, "application/connect+proto", "application/connect+json");
            return;
        }
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, "application/connect+" + codec.get().id());
        response.getHeaders().put(HttpHeader.CACHE_CONTROL, "no-store");
        // Do not reuse the connection, so that a disconnect can be detected while nothing is being sent.
        response.getHeaders().put(HttpHeader.CONNECTION, "close");
        ByteBuffer end;
        Context.CancellableContext context = Context.current().withCancellation();
        ResponseBody body = new ResponseBody(request, response);
        Reservation reservation = budget.open(body);
        context.addListener(_ -> reservation.close(), Runnable::run);
        try {
            Channel channel = withHeartbeatHeader(inProcess.forCaller(authenticator.authenticate(request)), request);
            requireIdentityEncoding(request, "Connect-Content-Encoding");
            CallOptions options = callOptions(request);
            Message message = parse(codec.get(),
                    RequestBody.unwrapSingleMessage(RequestBody.read(request, timeouts.body())), method);
            DisconnectDetector.watch(request, () -> {
                if (reservation.charged() > Limits.SMALL_RESPONSE_BYTES) {
                    // The client may have closed only its own direction, which would leave the message in memory.
                    body.disconnect();
                }
                context.cancel(new IOException("the client disconnected"));
            });
            var _ = context.call(() -> {
                if (MethodSchema.isWatch(method)) {
                    sendWatch(ClientCalls.blockingServerStreamingCall(channel, method, options, message), codec.get(),
                            body, reservation);
                } else {
                    BatchedResponses.read(channel, method, options, message, batch -> send(batch, codec.get(), body));
                }
                return true;
            });
            end = successFrame();
        } catch (StatusException e) {
            end = errorFrame(e.getStatus());
        } catch (StatusRuntimeException e) {
            end = StreamFrame.of(StreamFrame.END_OF_STREAM,
                    ConnectErrorBody.of(e.getStatus(), e.getTrailers()).endOfStream());
        } catch (IOException e) {
            // The client has disconnected.
            callback.failed(e);
            return;
        } catch (Exception e) {
            end = errorFrame(Status.INTERNAL.withDescription("the stream failed"));
        } finally {
            context.cancel(null);
        }
        response.write(true, end, callback);
    }

    private static Channel withHeartbeatHeader(Channel channel, Request request) {
        Metadata headers = new Metadata();
        headers.put(StreamHeartbeats.HEADER,
                Boolean.toString(request.getHeaders().contains(StreamHeartbeats.HEADER.name(), "true")));
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    /** Does not read ahead, because a watch's messages may be large, and count against the budget. */
    private void sendWatch(Iterator<Message> messages, MessageCodec codec, ResponseBody body, Reservation reservation)
            throws IOException, StatusException {
        while (messages.hasNext()) {
            Message next = messages.next();
            int expansion = codec == MessageCodec.JSON ? JSON_EXPANSION : 1;
            reservation.awaitAndCharge((long) next.getSerializedSize() * expansion);
            send(List.of(next), codec, body);
            reservation.settle(0);
        }
    }

    private void send(List<Message> messages, MessageCodec codec, ResponseBody body) throws IOException {
        body.write(out -> {
            for (Message message : messages) {
                StreamFrame.write(codec.serialize(message), out);
            }
        }, timeouts.message());
    }

    private void handleDuplex(MethodDescriptor<Message, Message> method, Request request, Response response,
            Callback callback) {
        Optional<MessageCodec> codec = MessageCodec.ofContentType(contentType(request), "application/connect+");
        if (codec.isEmpty() || !DuplexCall.isUpgradeRequest(request)) {
            JsonResponse.error(response, callback, 426, Status.INVALID_ARGUMENT.withDescription(
                    "this method is a bidirectional stream: call it over gRPC, or with Connection: Upgrade,"
                            + " Upgrade: "
                            + DuplexCall.PROTOCOL + " and Content-Type: application/connect+proto"));
            return;
        }
        try {
            DuplexCall.open(request, response, callback, inProcess.executor(), codec.get(),
                    inProcess.forCaller(authenticator.authenticate(request)),
                    method);
        } catch (StatusException e) {
            JsonResponse.error(response, callback, e.getStatus());
        }
    }

    /** Returns the frame that ends a stream successfully. */
    static ByteBuffer successFrame() {
        return StreamFrame.of(StreamFrame.END_OF_STREAM, EMPTY_END);
    }

    private static ByteBuffer errorFrame(Status status) {
        return StreamFrame.of(StreamFrame.END_OF_STREAM, ConnectErrorBody.of(status).endOfStream());
    }

    static Message parse(MessageCodec codec, byte[] bytes, MethodDescriptor<Message, Message> method)
            throws StatusException {
        try {
            PrototypeMarshaller<Message> marshaller = (PrototypeMarshaller<Message>) method.getRequestMarshaller();
            return codec.parse(bytes, Objects.requireNonNull(marshaller.getMessagePrototype()));
        } catch (IOException | IllegalStateException e) {
            // Gson's parse errors arrive as either of these exceptions.
            throw Status.INVALID_ARGUMENT
                    .withDescription("the request body is not a valid " + codec.id() + " message: " + firstLine(e))
                    .asException();
        }
    }

    private static String firstLine(Exception e) {
        String text = Objects.requireNonNullElse(e.getMessage(), e.getClass().getSimpleName());
        return text.lines().findFirst().orElse("").strip();
    }

    private static String contentType(Request request) {
        return Objects.requireNonNullElse(request.getHeaders().get(HttpHeader.CONTENT_TYPE), "");
    }

    private static void rejectContentType(Response response, Callback callback, String... supported) {
        response.getHeaders().put("Accept-Post", String.join(", ", supported));
        JsonResponse.error(response, callback, 415,
                Status.INVALID_ARGUMENT.withDescription("the content type must be " + String.join(" or ", supported)));
    }

    private static void requireIdentityEncoding(Request request, String header) throws StatusException {
        String encoding = request.getHeaders().get(header);
        if (encoding != null && !encoding.equalsIgnoreCase("identity")) {
            throw Status.UNIMPLEMENTED.withDescription(header + " " + encoding + " is not supported: use identity")
                    .asException();
        }
    }

    /** Returns call options with the client's deadline, if it sets one. The services bound their own waits. */
    private static CallOptions callOptions(Request request) throws StatusException {
        String millis = request.getHeaders().get("Connect-Timeout-Ms");
        if (millis == null) {
            return CallOptions.DEFAULT;
        }
        if (millis.isEmpty() || millis.length() > MAX_TIMEOUT_DIGITS
                || !millis.chars().allMatch(c -> c >= '0' && c <= '9')) {
            throw Status.INVALID_ARGUMENT
                    .withDescription("Connect-Timeout-Ms must be a number of milliseconds of at most 10 digits")
                    .asException();
        }
        return CallOptions.DEFAULT.withDeadlineAfter(Long.parseLong(millis), TimeUnit.MILLISECONDS);
    }
}
