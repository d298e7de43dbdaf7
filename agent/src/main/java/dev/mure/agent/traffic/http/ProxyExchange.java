package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.http.RequestRouter.Routing;
import dev.mure.agent.traffic.ports.ConnectRetry;
import dev.mure.agent.traffic.ports.LoadBalancer.Selection;
import dev.mure.v1.Domain;
import dev.mure.v1.RouteTarget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one request and its response: streams both bodies with backpressure, and retries or ends the
 * exchange after a failure. Runs on the client's event loop.
 */
final class ProxyExchange {
    private enum State {
        /** No task has the request yet. */
        CONNECTING, AWAITING_RESPONSE, RESPONDING, UPGRADED, ENDED
    }

    private final Downstream client;
    private final ProxyContext proxy;
    private final HttpRequest request;
    private final boolean hasBody;
    private final RequestBodyBuffer body = new RequestBodyBuffer();
    private final RetryRule retries;
    private final TaskConnector connector;
    private final ResponseEditor editor;
    private final RequestCharge charge;
    private State state = State.CONNECTING;
    private boolean connecting;
    private boolean requestComplete;
    private boolean clientHalfClosed;
    private long halfClosedNanos;
    /** True while registered with {@link OpenStreams}. */
    private boolean stream;
    private Routing.@Nullable Forward route;
    private @Nullable ForwardedRequest forwarded;
    /** Runs from the first transmission to a task. */
    private @Nullable ResponseTimeout timeout;
    private @Nullable Upstream upstream;
    private RouteTarget target = RouteTarget.getDefaultInstance();
    private @Nullable RequestAttempt attempt;
    private boolean taskKeepsAlive;

    ProxyExchange(Downstream client, HttpRequest request) {
        this.client = client;
        this.request = request;
        proxy = client.connection.proxy;
        connector = new TaskConnector(client);
        editor = new ResponseEditor(client, request);
        hasBody = request.decoderResult().isFailure() || (!(request instanceof FullHttpRequest)
                && (HttpUtil.isTransferEncodingChunked(request) || HttpUtil.getContentLength(request, 0L) > 0));
        requestComplete = !hasBody;
        retries = new RetryRule(ForwardedRequest.isRepeatable(request, hasBody));
        charge = new RequestCharge(proxy.budget, request);
    }

    HttpRequest request() {
        return request;
    }

    boolean isAdmitted() {
        return charge.isAdmitted();
    }

    boolean isRequestComplete() {
        return requestComplete;
    }

    // --- The request

    void start() {
        client.timer.suspend();
        if (!isAdmitted()) {
            respond(LocalResponses.error(HttpResponseStatus.SERVICE_UNAVAILABLE));
            return;
        }
        switch (proxy.router.route(request, proxy.hosts(), client.connection.peer(), client.connection.tls)) {
            case Routing.Respond(FullHttpResponse response) -> respond(response);
            case Routing.Forward forward -> {
                route = forward;
                authenticate(forward.guards());
            }
        }
    }

    private Site site() {
        return Objects.requireNonNull(route).site();
    }

    /** Forwards the request once it has passed all these sites' checks. */
    private void authenticate(List<Site> guards) {
        if (guards.isEmpty()) {
            forward();
            return;
        }
        Map<String, String> passwords = guards.getFirst().passwords().orElseThrow();
        var _ = proxy.authenticator.check(request.headers(), passwords).whenCompleteAsync((access, failure) -> {
            if (state != State.CONNECTING) {
                return;
            }
            switch (failure == null ? access : BasicAuthenticator.Access.DENIED) {
                case GRANTED -> authenticate(guards.subList(1, guards.size()));
                case DENIED -> respond(LocalResponses.unauthorized(guards.getFirst()));
                case OVERLOADED -> respond(LocalResponses.error(HttpResponseStatus.TOO_MANY_REQUESTS));
            }
        }, client.channel.eventLoop());
    }

    private void forward() {
        if (!charge.tryAttribute(site().route().getServiceName())) {
            respond(LocalResponses.error(HttpResponseStatus.SERVICE_UNAVAILABLE));
            return;
        }
        forwarded = new ForwardedRequest(request, hasBody, Objects.requireNonNull(route), client.connection.peerText());
        if (forwarded.protocol() == Domain.Protocol.H2C) {
            body.retainSent();
        }
        connect();
    }

    private ForwardedRequest forwarded() {
        return Objects.requireNonNull(forwarded);
    }

    private void connect() {
        connecting = true;
        connector.connect(forwarded(), retries.reuse(), () -> state == State.CONNECTING && !mayBeAbandoned(),
                this::onConnected);
    }

    /** A client that has half-closed may have left and sent the request again, so it must not wait for a task. */
    private boolean mayBeAbandoned() {
        return clientHalfClosed && System.nanoTime() - halfClosedNanos >= HttpLimits.HALF_CLOSE_WINDOW.toNanos();
    }

    private void onConnected(Optional<ConnectRetry.Connected<Upstream>> connected) {
        connecting = false;
        if (state != State.CONNECTING) {
            connected.ifPresent(unused -> unused.connection().release());
            charge.release();
        } else if (connected.isEmpty()) {
            respond(LocalResponses.error(HttpResponseStatus.SERVICE_UNAVAILABLE));
        } else {
            send(connected.get().connection(), connected.get().selection());
        }
    }

    private void send(Upstream task, Selection.Target selection) {
        state = State.AWAITING_RESPONSE;
        upstream = task;
        target = selection.target();
        attempt = connector.startAttempt(forwarded(), selection);
        task.attach(this);
        if (timeout == null) {
            timeout = new ResponseTimeout(client.timer, site().timeout(), request.headers());
        }
        task.write(forwarded().head());
        if (!body.isEmpty()) {
            task.write(body.take()); // No progress: an earlier transmission may have sent it too.
        }
        flushRequest();
        task.channel().flush();
    }

    /** Takes over a part of the request's body. {@link #flushRequest} sends it. */
    void onRequestContent(HttpContent content) {
        if (content.decoderResult().isFailure()) {
            content.release();
            fail(HttpResponseStatus.BAD_REQUEST);
        } else if (requestComplete || state == State.ENDED) {
            requestComplete |= content instanceof LastHttpContent;
            content.release();
        } else {
            requestComplete = content instanceof LastHttpContent;
            body.add(content);
        }
    }

    /** Takes over bytes that the client has sent after an upgrade. */
    void onRawBytes(ByteBuf bytes) {
        if (upstream == null) {
            bytes.release();
        } else {
            upstream.write(bytes);
        }
    }

    /** Continues although the client has finished sending. The task's response is judged like any other. */
    void onClientHalfClosed() {
        clientHalfClosed = true;
        halfClosedNanos = System.nanoTime();
        if (state == State.UPGRADED) {
            Objects.requireNonNull(upstream).endOutput();
        }
    }

    /** Sends what has arrived if the task can take it, and reads more only if so. */
    void flushRequest() {
        if (state == State.ENDED || (!hasBody && state != State.UPGRADED)) {
            return;
        }
        Upstream task = upstream;
        if (task != null && !body.isEmpty() && (requestComplete || task.isWritable())) {
            if (state == State.AWAITING_RESPONSE) {
                Objects.requireNonNull(timeout).onProgress();
                Objects.requireNonNull(attempt).onRequestSent();
            }
            task.write(body.take());
        }
        if (task != null) {
            task.channel().flush();
        }
        if (state != State.ENDED) {
            client.setReading(task == null ? requestComplete : task.isWritable());
        }
    }

    // --- The response

    /** Takes over a message from the task. */
    void onResponsePart(Object part) {
        if (part instanceof HttpObject object && object.decoderResult().isFailure()) {
            ReferenceCountUtil.release(part);
            if (state == State.AWAITING_RESPONSE
                    && Objects.requireNonNull(upstream).failure() == RetryRule.Failure.STALE_CONNECTION) {
                onUnanswered(); // The bytes may be a late surplus of the previous response.
            } else {
                onBrokenResponse();
            }
        } else if (part instanceof HttpResponse head && state == State.AWAITING_RESPONSE) {
            onResponseHead(head);
        } else if (part instanceof HttpContent content && state == State.RESPONDING) {
            onResponseContent(content);
        } else if (part instanceof ByteBuf bytes && state == State.UPGRADED) {
            editor.count(bytes);
            var _ = client.channel.write(bytes);
        } else {
            ReferenceCountUtil.release(part); // The end of an interim response.
        }
    }

    private void onResponseHead(HttpResponse head) {
        taskKeepsAlive = HttpUtil.isKeepAlive(head);
        String newProtocol = head.headers().get(HttpHeaderNames.UPGRADE, forwarded().upgrade.orElse(""));
        ProxyHeaders.removeHopByHop(head.headers());
        if (head.status().codeClass() == HttpStatusClass.INFORMATIONAL) {
            FullHttpResponse interim = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, head.status(),
                    Unpooled.EMPTY_BUFFER, head.headers(), EmptyHttpHeaders.INSTANCE);
            ReferenceCountUtil.release(head);
            if (interim.status().equals(HttpResponseStatus.SWITCHING_PROTOCOLS)) {
                switchProtocols(interim, newProtocol);
            } else {
                onInterimResponse(interim);
            }
            return;
        }
        begin(State.RESPONDING, head);
        editor.startBody(head, forwarded());
        if (head instanceof HttpContent whole) {
            onResponseContent(whole);
        } else {
            var _ = client.channel.write(head);
        }
    }

    private void onInterimResponse(FullHttpResponse interim) {
        if (client.channel.isWritable()) { // Or they would pile up without end for a client that reads nothing.
            Objects.requireNonNull(timeout).onProgress();
        }
        if (request.protocolVersion().equals(HttpVersion.HTTP_1_1)) {
            var _ = client.channel.writeAndFlush(interim);
        }
    }

    private void switchProtocols(FullHttpResponse response, String protocol) {
        if (forwarded().upgrade.isEmpty() || !ProxyHeaders.isAllowedUpgrade(protocol)) {
            onBrokenResponse();
            return;
        }
        if (!requestComplete || !body.isEmpty()) {
            fail(HttpResponseStatus.BAD_GATEWAY); // No error of the task: any client can withhold its body.
            return;
        }
        begin(State.UPGRADED, response);
        ProxyHeaders.addUpgrade(response.headers(), protocol);
        var _ = client.channel.writeAndFlush(response);
        client.switchToRawBytes();
        if (upstream != null) {
            upstream.switchToRawBytes();
        }
        if (upstream != null && clientHalfClosed) {
            upstream.endOutput();
        }
    }

    private void begin(State next, HttpResponse head) {
        state = next;
        body.releaseSent();
        client.timer.suspend();
        if (next == State.UPGRADED || ProxyHeaders.isEventStream(head.headers())) {
            stream = true;
            proxy.streams(client.channel).add(target.getTaskId(), this);
        }
        editor.editHead(head, forwarded(), target);
        Objects.requireNonNull(attempt).countResponse(head);
    }

    private void onResponseContent(HttpContent received) {
        HttpContent content = editor.editContent(received);
        if (!(content instanceof LastHttpContent last)) {
            var _ = client.channel.write(content);
            return;
        }
        Objects.requireNonNull(attempt).countTrailers(last.trailingHeaders());
        boolean sentAll = requestComplete && body.isEmpty();
        detachUpstream(sentAll ? taskKeepsAlive ? Upstream::release : Upstream::finish : Upstream::abort);
        end();
        client.onResponseEnd(client.channel.writeAndFlush(content));
    }

    void flushResponse() {
        client.channel.flush();
    }

    void onClientWritabilityChanged() {
        if (upstream == null || state == State.AWAITING_RESPONSE) {
            return;
        }
        boolean writable = client.channel.isWritable();
        if (writable) {
            client.timer.suspend();
        } else {
            client.timer.restartUntilStalled();
        }
        upstream.channel().config().setAutoRead(writable);
    }

    // --- Failures and the end

    /** Handles the task's half-close, which is the normal end only of an upgraded connection. */
    void onUpstreamEnded() {
        if (state == State.UPGRADED) {
            detachUpstream(Upstream::finish);
            end();
            client.onResponseEnd(client.channel.writeAndFlush(Unpooled.EMPTY_BUFFER));
        } else {
            onUpstreamClosed();
        }
    }

    /** Handles the end of the task's connection before the end of its response. */
    void onUpstreamClosed() {
        if (state == State.UPGRADED) {
            truncate();
        } else if (state == State.AWAITING_RESPONSE) {
            onUnanswered();
        } else {
            onBrokenResponse();
        }
    }

    private void onUnanswered() {
        RetryRule.Failure failure = Objects.requireNonNull(upstream).failure();
        if (failure == RetryRule.Failure.STALE_CONNECTION) {
            proxy.pool(client.channel).onStaleConnection(target);
        }
        RetryRule.Decision decision = retries.onFailure(failure, body.isRewindable());
        if (decision.isTaskError()) {
            Objects.requireNonNull(attempt).countBroken();
            forwarded().stickyTask.ifPresent(sticky -> sticky.avoid(target));
        }
        if (decision.action() == RetryRule.Action.RETRY) {
            retry();
        } else if (decision.action() == RetryRule.Action.REFUSE && client instanceof Http2Downstream http2) {
            detachUpstream(Upstream::abort);
            end();
            http2.refuse();
        } else {
            fail(HttpResponseStatus.BAD_GATEWAY);
        }
    }

    private void retry() {
        detachUpstream(Upstream::abort);
        attempt = null;
        state = State.CONNECTING;
        body.rewind();
        connect();
    }

    private void onBrokenResponse() {
        Objects.requireNonNull(attempt).countBroken();
        if (state == State.RESPONDING) {
            truncate();
        } else {
            fail(HttpResponseStatus.BAD_GATEWAY);
        }
    }

    private void truncate() {
        detachUpstream(Upstream::abort);
        end();
        client.abortAfterDelivery();
    }

    /** Ends an upgraded connection or an event stream normally, so that its client reconnects. */
    void closeStream() {
        if (stream) {
            Object last = state == State.UPGRADED ? Unpooled.EMPTY_BUFFER : LastHttpContent.EMPTY_LAST_CONTENT;
            detachUpstream(Upstream::reset);
            end();
            client.onResponseEnd(client.channel.writeAndFlush(last));
        }
    }

    void onTimeout() {
        if (timeout == null || (state != State.CONNECTING && state != State.AWAITING_RESPONSE)) {
            fail(HttpResponseStatus.REQUEST_TIMEOUT); // The client has stalled.
        } else if (!timeout.tryContinue()) {
            boolean waitsForTask = upstream == null || requestComplete || !upstream.channel().isWritable();
            if (waitsForTask && attempt != null) {
                attempt.countUnanswered();
            }
            fail(timeout.status(waitsForTask));
        } else if (state == State.AWAITING_RESPONSE && connector.shouldLeave(site(), target) && retries.tryRepeat()) {
            retry();
        }
    }

    /** Responds with the status, or aborts the response if it has begun. */
    void fail(HttpResponseStatus error) {
        detachUpstream(Upstream::abort);
        if (state == State.CONNECTING || state == State.AWAITING_RESPONSE) {
            respond(LocalResponses.error(error));
        } else if (state != State.ENDED) {
            end();
            client.abort();
        }
    }

    private void respond(FullHttpResponse response) {
        editor.editLocal(response, route);
        end();
        client.onResponseEnd(client.channel.writeAndFlush(response));
    }

    private void detachUpstream(Consumer<Upstream> disposal) {
        Upstream task = upstream;
        upstream = null;
        if (task != null) {
            Objects.requireNonNull(attempt).close();
            task.detach();
            disposal.accept(task);
        }
    }

    private void end() {
        state = State.ENDED;
        if (stream) {
            stream = false;
            proxy.streams(client.channel).remove(target.getTaskId(), this);
        }
        body.discard();
        editor.end(route);
    }

    /** Releases everything, after the response or because the client is gone. Idempotent. */
    void close() {
        if (state != State.ENDED) {
            if (attempt != null && requestComplete) {
                attempt.countAbandoned();
            }
            detachUpstream(state == State.UPGRADED ? Upstream::finish : Upstream::abort);
            end();
        }
        if (!connecting) { // A pending connection attempt still references the request, and releases it itself.
            charge.release();
        }
    }
}
