package dev.mure.manager.api.forwarding;

import dev.mure.features.MethodRules;
import dev.mure.manager.api.common.MethodSchema;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.node.Deadline;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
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
import org.jspecify.annotations.Nullable;

/**
 * Routes requests that only the leader can handle, whichever manager receives them: they run locally on the leader, and
 * are otherwise forwarded with at most one hop. A request that was definitely not applied is retried until the timeout,
 * so that a short election causes a delay rather than an error. A request that may have been applied is never retried.
 *
 * <p>Only for unary methods whose handlers respond before they return.
 */
public final class LeaderForwarding implements ServerInterceptor {

    /** Upper bound of {@link #timeLeft}; also applies to callers without a deadline. */
    static final Duration LONGEST = Duration.ofSeconds(20);

    /**
     * Delay before a retry without a leader change, because not every failure to reach the leader is followed by a
     * signal.
     */
    private static final Duration LOOK_AGAIN = Duration.ofMillis(25);

    /**
     * Maximum time that a forwarded request waits for this manager's term to open, so that the sender can try another
     * manager.
     */
    private static final Duration BEGINNING = Duration.ofMillis(250);

    private final Decisions decisions;
    private final LeaderClient leader;
    private final LeaderChangeSignal news;
    private final Quorum quorum;
    private final Duration timeout;

    /**
     * Creates the interceptor of one manager.
     *
     * @param quorum while it is lost, requests do not wait for a leader
     * @param timeout how long a request may wait for a leader
     */
    public LeaderForwarding(Decisions decisions, LeaderClient leader, LeaderChangeSignal news, Quorum quorum, Duration timeout) {
        this.decisions = decisions;
        this.leader = leader;
        this.news = news;
        this.quorum = quorum;
        this.timeout = timeout;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers,
            ServerCallHandler<Q, R> next) {
        if (!MethodRules.leaderAnswers(MethodSchema.of(call.getMethodDescriptor()))) {
            return next.startCall(call, headers);
        }
        // Request one more message than a unary call may have, so that a second one is delivered too.
        call.request(2);
        return new Collecting<>(call, headers, next);
    }

    /** Waits for the complete request, then handles it on the caller's (virtual) thread. */
    private final class Collecting<Q, R> extends ServerCall.Listener<Q> {
        private final ServerCall<Q, R> call;
        private final Metadata headers;
        private final ServerCallHandler<Q, R> next;
        private @Nullable Q request;

        Collecting(ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            this.call = call;
            this.headers = headers;
            this.next = next;
        }

        @Override
        public void onMessage(Q message) {
            request = message;
        }

        @Override
        public void onHalfClose() {
            Q whole = request;
            if (whole == null) {
                call.close(Status.INVALID_ARGUMENT.withDescription("the request has no message"), new Metadata());
                return;
            }
            try {
                answer(whole).replay(call);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                StatusRuntimeException unknown = Statuses.of(new OutcomeUnknownException("this manager is stopping"));
                call.close(unknown.getStatus(), Statuses.trailers(unknown));
            }
        }

        private Answer<R> answer(Q whole) throws InterruptedException {
            boolean passedOn = headers.containsKey(LeaderClient.FORWARDED);
            Deadline deadline = Deadline.in(waiting(passedOn ? BEGINNING : timeout, timeLeft()));
            while (true) {
                int seen = news.latest();
                String why;
                if (decisions.leading()) {
                    Answer<R> here = here(whole);
                    if (!Statuses.saysNotLeading(here.status, here.trailers)) {
                        return here;
                    }
                    why = Objects.requireNonNullElse(here.status.getDescription(), "this manager no longer leads");
                } else if (passedOn) {
                    if (!leader.isHere()) {
                        return notLeading("the request was passed on to a manager that does not lead");
                    }
                    why = "this manager is elected and has not begun";
                } else {
                    switch (leader.passOn(call.getMethodDescriptor(), whole, timeLeft())) {
                        case LeaderClient.Outcome.Answered<R>(R message) -> {
                            return new Answer<>(new Metadata(), Optional.of(message), Status.OK, new Metadata());
                        }
                        case LeaderClient.Outcome.Failed<R>(Status status, Metadata trailers) -> {
                            return new Answer<>(new Metadata(), Optional.empty(), status, trailers);
                        }
                        case LeaderClient.Outcome.NotTaken<R>(String reason) -> why = reason;
                    }
                }
                Optional<String> lost = quorum.lost();
                if (lost.isPresent()) {
                    return quorumLost(lost.get());
                }
                if (deadline.isOver() || timeLeft().isZero() || call.isCancelled()) {
                    return notLeading("no leader: " + why + "; try again");
                }
                news.await(seen, LOOK_AGAIN);
            }
        }

        private Answer<R> here(Q whole) {
            CapturingCall<Q, R> capturing = new CapturingCall<>(call);
            ServerCall.Listener<Q> listener = next.startCall(capturing, headers);
            listener.onMessage(whole);
            listener.onHalfClose();
            return capturing.answer();
        }

        private static <R> Answer<R> quorumLost(String line) {
            StatusException lost = Statuses.quorumLost(line);
            return new Answer<>(new Metadata(), Optional.empty(), lost.getStatus(), Statuses.trailers(lost));
        }

        private static <R> Answer<R> notLeading(String line) {
            return new Answer<>(new Metadata(), Optional.empty(), Status.UNAVAILABLE.withDescription(line),
                    Statuses.notTaken());
        }
    }

    /**
     * Returns how long a request may wait for a leader, or for another precondition. A quarter of the caller's time is
     * reserved, so that the caller receives a definite rejection instead of timing out with an unknown outcome.
     */
    public static Duration waiting(Duration timeout, Duration timeLeft) {
        Duration most = timeLeft.dividedBy(4).multipliedBy(3);
        return timeout.compareTo(most) < 0 ? timeout : most;
    }

    /** Returns the time left until the caller's deadline, at most {@link #MAX_TIME_LEFT}. */
    public static Duration timeLeft() {
        return Optional.ofNullable(Context.current().getDeadline())
                .map(callers -> Math.max(0, callers.timeRemaining(TimeUnit.NANOSECONDS)))
                .filter(left -> left < LONGEST.toNanos())
                .map(Duration::ofNanos)
                .orElse(LONGEST);
    }

    private record Answer<R>(Metadata headers, Optional<R> message, Status status, Metadata trailers) {

        void replay(ServerCall<?, R> call) {
            if (call.isCancelled()) {
                return;
            }
            if (message.isPresent()) {
                call.sendHeaders(headers);
                call.sendMessage(message.get());
            }
            call.close(status, trailers);
        }
    }

    /** Holds back a handler's response until it is known to be final. */
    private static final class CapturingCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
        private Metadata headers = new Metadata();
        private Optional<R> message = Optional.empty();
        private @Nullable Answer<R> answer;

        CapturingCall(ServerCall<Q, R> call) {
            super(call);
        }

        @Override
        public void request(int numMessages) {
            // The message has already been received.
        }

        @Override
        public void sendHeaders(Metadata headers) {
            this.headers = headers;
        }

        @Override
        public void sendMessage(R message) {
            this.message = Optional.of(message);
        }

        @Override
        public void close(Status status, Metadata trailers) {
            answer = new Answer<>(headers, message, status, trailers);
        }

        Answer<R> answer() {
            return answer == null
                    ? new Answer<>(headers, Optional.empty(),
                            Status.INTERNAL.withDescription("the request was not answered"),
                            new Metadata())
                    : answer;
        }
    }
}
