package dev.mure.manager.api.forwarding;

import dev.mure.features.MethodRules;
import dev.mure.manager.api.common.BuildQueue;
import dev.mure.manager.api.common.CapturedResponse;
import dev.mure.manager.api.common.MethodSchema;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.node.Deadline;
import dev.mure.v1.ControlGrpc;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Routes requests that only the leader can handle, whichever manager receives them: they run locally on the leader, and
 * are otherwise forwarded with at most one hop. A request that was definitely not applied is retried until the timeout,
 * so that a short election causes a delay rather than an error. A request that may have been applied is never retried.
 *
 * <p>Only for unary methods whose handlers respond before they return.
 */
public final class LeaderForwarding implements ServerInterceptor {

    /** Upper bound of {@link #timeLeft}; also applies to callers without a deadline. */
    static final Duration MAX_TIME_LEFT = Duration.ofSeconds(20);

    /**
     * Delay before a retry without a leader change, because not every failure to reach the leader is followed by a
     * signal.
     */
    private static final Duration RETRY_DELAY = Duration.ofMillis(25);

    /**
     * Maximum time that a forwarded request waits for this manager's term to open, so that the sender can try another
     * manager.
     */
    private static final Duration TERM_OPEN_TIMEOUT = Duration.ofMillis(250);

    private final Decisions decisions;
    private final LeaderClient leader;
    private final LeaderChangeSignal leaderChanges;
    private final Quorum quorum;
    private final Duration timeout;
    /**
     * Plans are expensive, and a burst of them would fill the connection to the leader, which every read needs. They
     * may wait for a registry, so more of them run than there are processors.
     */
    private final BuildQueue plans = new BuildQueue(16);

    /**
     * Creates the interceptor of one manager.
     *
     * @param quorum while it is lost, requests do not wait for a leader
     * @param timeout how long a request may wait for a leader
     */
    public LeaderForwarding(Decisions decisions, LeaderClient leader, LeaderChangeSignal leaderChanges, Quorum quorum,
            Duration timeout) {
        this.decisions = decisions;
        this.leader = leader;
        this.leaderChanges = leaderChanges;
        this.quorum = quorum;
        this.timeout = timeout;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers,
            ServerCallHandler<Q, R> next) {
        if (!MethodRules.requiresLeader(MethodSchema.of(call.getMethodDescriptor()))) {
            return next.startCall(call, headers);
        }
        return CapturedResponse.onRequest(call, new ForwardedCall<>(call, headers, next)::respond);
    }

    /** Handles one request on the caller's (virtual) thread. */
    private final class ForwardedCall<Q, R> {

        private final ServerCall<Q, R> call;
        private final Metadata headers;
        private final ServerCallHandler<Q, R> next;

        ForwardedCall(ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            this.call = call;
            this.headers = headers;
            this.next = next;
        }

        void respond(Q requestMessage) {
            try {
                MethodDescriptor<Q, R> method = call.getMethodDescriptor();
                if (method.isSafe() && ControlGrpc.SERVICE_NAME.equals(method.getServiceName())) {
                    buildInTurn(requestMessage).replay(call);
                } else {
                    buildResponse(requestMessage).replay(call);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                StatusRuntimeException unknown = Statuses.of(new OutcomeUnknownException("this manager is stopping"));
                call.close(unknown.getStatus(), Statuses.trailers(unknown));
            }
        }

        private CapturedResponse<R> buildInTurn(Q requestMessage) throws InterruptedException {
            return plans.inTurn(() -> Context.current().isCancelled()
                    ? CapturedResponse.failure(Status.CANCELLED, new Metadata())
                    : buildResponse(requestMessage));
        }

        private CapturedResponse<R> buildResponse(Q requestMessage) throws InterruptedException {
            boolean forwarded = headers.containsKey(LeaderClient.FORWARDED);
            Deadline deadline = Deadline.after(waitBudget(forwarded ? TERM_OPEN_TIMEOUT : timeout, timeLeft()));
            while (true) {
                int generation = leaderChanges.generation();
                String lastFailure;
                if (decisions.isLeader()) {
                    CapturedResponse<R> local = CapturedResponse.of(call, headers, next, requestMessage);
                    if (!Statuses.isNotLeading(local.status(), local.trailers())) {
                        return local;
                    }
                    lastFailure =
                            Objects.requireNonNullElse(local.status().getDescription(),
                                    "this manager is no longer the leader");
                } else if (forwarded) {
                    if (!leader.isSelfElected()) {
                        return notLeading("the request was forwarded to a manager that is not the leader");
                    }
                    lastFailure = "this manager was elected but is not ready to lead yet";
                } else {
                    switch (leader.forward(call.getMethodDescriptor(), requestMessage, timeLeft())) {
                        case LeaderClient.Outcome.Succeeded<R>(R message) -> {
                            return CapturedResponse.success(message);
                        }
                        case LeaderClient.Outcome.Failed<R>(Status status, Metadata trailers) -> {
                            return CapturedResponse.failure(status, trailers);
                        }
                        case LeaderClient.Outcome.NotApplied<R>(String reason) -> lastFailure = reason;
                    }
                }
                Optional<String> lost = quorum.lossReason();
                if (lost.isPresent()) {
                    return quorumLost(lost.get());
                }
                if (deadline.isExpired() || timeLeft().isZero() || call.isCancelled()) {
                    return notLeading("no leader: " + lastFailure + "; try again");
                }
                leaderChanges.await(generation, RETRY_DELAY);
            }
        }

        private static <R> CapturedResponse<R> quorumLost(String description) {
            StatusException lost = Statuses.quorumLost(description);
            return CapturedResponse.failure(lost.getStatus(), Statuses.trailers(lost));
        }

        private static <R> CapturedResponse<R> notLeading(String description) {
            StatusRuntimeException error = Statuses.notLeading(description);
            return CapturedResponse.failure(error.getStatus(), Statuses.trailers(error));
        }
    }

    /**
     * Returns how long a request may wait for a leader, or for another precondition. A quarter of the caller's time is
     * reserved, so that the caller receives a definite rejection instead of timing out with an unknown outcome.
     */
    public static Duration waitBudget(Duration timeout, Duration timeLeft) {
        Duration max = timeLeft.dividedBy(4).multipliedBy(3);
        return timeout.compareTo(max) < 0 ? timeout : max;
    }

    /** Returns the time left until the caller's deadline, at most {@link #MAX_TIME_LEFT}. */
    public static Duration timeLeft() {
        return Optional.ofNullable(Context.current().getDeadline())
                .map(deadline -> Math.max(0, deadline.timeRemaining(TimeUnit.NANOSECONDS)))
                .filter(left -> left < MAX_TIME_LEFT.toNanos())
                .map(Duration::ofNanos)
                .orElse(MAX_TIME_LEFT);
    }
}
