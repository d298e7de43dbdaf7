package dev.mure.manager.api.grpc;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.control.trust.ClientCertificates;
import dev.mure.manager.api.forwarding.LeaderClient;
import dev.mure.manager.state.limits.Limits;
import dev.mure.manager.state.limits.RateLimiter;
import dev.mure.trust.Certificates;
import dev.mure.trust.PeerIdentity;
import dev.mure.v1.Denial;
import dev.mure.v1.EnrolmentGrpc;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates each call and authorizes it against the {@link AccessTable}. The caller is identified by the
 * connection's certificate, whose chain and cluster the TLS handshake has verified. A manager that forwards a call
 * names the original caller in a header.
 */
public final class AccessControl implements ServerInterceptor {

    private static final Attributes.Key<Peer> PEER = Attributes.Key.create("mure-peer");
    private static final Attributes.Key<String> TOO_MANY_CONNECTIONS =
            Attributes.Key.create("mure-too-many-connections");
    /** The method called by nodes that have no certificate yet, or no valid one. */
    private static final String ENROLMENT_METHOD = EnrolmentGrpc.getIssueCertificateMethod().getFullMethodName();

    private final AppliedState state;
    private final InstantSource wallTime;
    private final AnonymousRateLimiter anonymousLimiter;
    private final ConnectionCounts connections = new ConnectionCounts();

    /**
     * Creates the access control of one manager.
     *
     * @param wallTime the clock against which certificate expiry is checked
     * @param nanoTime monotonic time in nanoseconds
     */
    public AccessControl(AppliedState state, InstantSource wallTime, LongSupplier nanoTime) {
        this.state = state;
        this.wallTime = wallTime;
        anonymousLimiter = new AnonymousRateLimiter(nanoTime);
    }

    /**
     * Returns an interceptor that trusts the caller given by {@link Caller#headers}. Only for services that are
     * reachable solely through a server that authenticates callers itself. A call without the header is anonymous.
     */
    public static ServerInterceptor callerFromHeader() {
        return new ServerInterceptor() {
            @Override
            public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers,
                    ServerCallHandler<Q, R> next) {
                return authorize(callerFromHeader(headers).orElse(Caller.NOBODY), false, call, headers, next);
            }
        };
    }

    /**
     * Returns the caller for a certificate that a TLS handshake has accepted.
     *
     * @throws StatusException if the holder is currently denied access
     */
    public Caller admit(X509Certificate certificate) throws StatusException {
        Peer peer = Peer.of(certificate);
        Optional<Status> rejection = checkOperatorCertificate(peer).or(() -> checkNotRemoved(peer.caller));
        if (rejection.isPresent()) {
            throw rejection.get().asException(Statuses.nothingChanged(rejection.get()));
        }
        return effectiveCaller(peer);
    }

    /**
     * Returns a filter that parses a connection's certificate once for all of its calls, and counts the connections of
     * each peer.
     */
    ServerTransportFilter transportFilter() {
        return new ServerTransportFilter() {
            @Override
            public Attributes transportReady(Attributes attributes) {
                Peer peer = identifyPeer(attributes);
                Attributes.Builder known = attributes.toBuilder().set(PEER, peer);
                connections.onOpened(peer).ifPresent(message -> known.set(TOO_MANY_CONNECTIONS, message));
                return known.build();
            }

            @Override
            public void transportTerminated(@Nullable Attributes attributes) {
                // A connection whose handshake failed has no peer.
                Peer peer = attributes == null ? null : attributes.get(PEER);
                if (peer != null) {
                    connections.onClosed(peer);
                }
            }
        };
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers,
            ServerCallHandler<Q, R> next) {
        Peer peer = Optional.ofNullable(call.getAttributes().get(PEER)).orElse(Peer.UNKNOWN);
        Caller directCaller = effectiveCaller(peer);
        Caller caller = originalCaller(directCaller, headers);
        if (!directCaller.equals(peer.caller) && headers.containsKey(LeaderClient.FORWARDED)) {
            return rejectForwardedCall(call);
        }
        Optional<Status> rejection = checkLimits(call, peer).or(() -> checkOperatorCertificate(peer))
                .or(() -> checkNotRemoved(directCaller))
                .or(() -> checkNotRemoved(caller));
        if (rejection.isPresent()) {
            return reject(call, rejection.get());
        }
        boolean forwarded = directCaller.kind() == Caller.Kind.MANAGER && headers.containsKey(LeaderClient.FORWARDED);
        return authorize(caller, forwarded, call, headers, untilRevoked(directCaller, next));
    }

    /** Returns an interceptor that ends the streaming calls of {@link #callerFromHeader} on revocation. */
    public ServerInterceptor revocation() {
        return new ServerInterceptor() {
            @Override
            public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers,
                    ServerCallHandler<Q, R> next) {
                return untilRevoked(Caller.current().withKeyFrom(headers), next).startCall(call, headers);
            }
        };
    }

    /** Spares unary calls: they are short, and one of them may be the revocation itself. */
    private <Q, R> ServerCallHandler<Q, R> untilRevoked(Caller caller, ServerCallHandler<Q, R> next) {
        return (call, headers) -> caller.keyDigest().isEmpty()
                || call.getMethodDescriptor().getType() == MethodType.UNARY
                        ? next.startCall(call, headers)
                        : RevocableCall.start(state, () -> checkNotRevoked(caller), call, headers, next);
    }

    private static <Q, R> ServerCall.Listener<Q> authorize(Caller caller, boolean forwarded, ServerCall<Q, R> call,
            Metadata headers, ServerCallHandler<Q, R> next) {
        String method = call.getMethodDescriptor().getFullMethodName();
        if (AccessTable.allows(caller.kind(), method)) {
            Context context = Context.current().withValues(Caller.CONTEXT_KEY, caller, Caller.FORWARDED_KEY, forwarded);
            return Contexts.interceptCall(context, call, headers, next);
        }
        if (caller.kind() == Caller.Kind.NOBODY) {
            return reject(call,
                    Status.UNAUTHENTICATED.withDescription(method + " requires a certificate issued by this cluster"));
        }
        Denial denial = Denial.newBuilder().setReason(" is not allowed for " + caller.describe()).build();
        Status status = Status.PERMISSION_DENIED.withDescription(method + denial.getReason());
        call.close(status, Statuses.denied(status, denial));
        return new ServerCall.Listener<>() {};
    }

    /**
     * Rejects the call as retryable: a demoted manager may not have learned of its demotion yet, and its client has
     * done nothing wrong.
     */
    private static <Q, R> ServerCall.Listener<Q> rejectForwardedCall(ServerCall<Q, R> call) {
        StatusRuntimeException error = Statuses.notLeading(LeaderClient.CALLER_NOT_A_MANAGER);
        call.close(error.getStatus(), Statuses.trailers(error));
        return new ServerCall.Listener<>() {};
    }

    private static <Q, R> ServerCall.Listener<Q> reject(ServerCall<Q, R> call, Status status) {
        call.close(status, Statuses.nothingChanged(status));
        return new ServerCall.Listener<>() {};
    }

    /** Checks the connection and rate limits. Calls that a manager forwards were already counted by that manager. */
    private Optional<Status> checkLimits(ServerCall<?, ?> call, Peer peer) {
        String tooMany = call.getAttributes().get(TOO_MANY_CONNECTIONS);
        if (tooMany != null) {
            return Optional.of(Status.RESOURCE_EXHAUSTED.withDescription(tooMany));
        }
        boolean rateLimited = peer.caller.kind() == Caller.Kind.NOBODY
                || (peer.caller.kind() != Caller.Kind.MANAGER
                        && call.getMethodDescriptor().getFullMethodName().equals(ENROLMENT_METHOD));
        return rateLimited
                ? anonymousLimiter.check(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR))
                : Optional.empty();
    }

    private Optional<Status> checkNotRemoved(Caller caller) {
        return state.current().isNodeRemoved(caller.nodeId())
                ? Optional.of(Statuses.removed(caller.nodeId()))
                : Optional.empty();
    }

    /**
     * Checks an operator's certificate for expiry and revocation on every call, because connections are long-lived.
     * Node certificates are not checked: nodes renew them long before they expire, but keep their connections open.
     */
    private Optional<Status> checkOperatorCertificate(Peer peer) {
        if (peer.operatorCertificate.isEmpty()) {
            return Optional.empty();
        }
        X509Certificate certificate = peer.operatorCertificate.get();
        if (wallTime.instant().isAfter(certificate.getNotAfter().toInstant())) {
            return Optional.of(Status.UNAUTHENTICATED.withDescription(
                    "the certificate of " + peer.caller.operator() + " has expired: request a new one"));
        }
        return checkNotRevoked(peer.caller);
    }

    private Optional<Status> checkNotRevoked(Caller operator) {
        return ClientCertificates.isRevoked(state.current(), operator.keyDigest())
                ? Optional.of(Status.PERMISSION_DENIED.withDescription(
                        "the certificate of " + operator.operator() + " was revoked"))
                : Optional.empty();
    }

    /** Treats a demoted manager as a worker, regardless of its certificate. */
    private Caller effectiveCaller(Peer peer) {
        return peer.caller.kind() == Caller.Kind.MANAGER && state.current().isKeyRevoked(peer.keyDigest)
                ? peer.caller.asWorker()
                : peer.caller;
    }

    /**
     * Returns the original caller of a forwarded call, otherwise the peer. The forwarding manager may not know yet that
     * the caller was demoted; the leader does.
     */
    private Caller originalCaller(Caller peer, Metadata headers) {
        if (peer.kind() != Caller.Kind.MANAGER || !headers.containsKey(Caller.HEADER)) {
            return peer;
        }
        Caller caller = callerFromHeader(headers).orElse(Caller.NOBODY);
        return caller.kind() == Caller.Kind.MANAGER && state.current().isWorker(caller.nodeId())
                ? caller.asWorker()
                : caller;
    }

    private static Optional<Caller> callerFromHeader(Metadata headers) {
        return Optional.ofNullable(headers.get(Caller.HEADER)).flatMap(Caller::parseHeader);
    }

    private static Peer identifyPeer(Attributes attributes) {
        SSLSession session = attributes.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
        Peer anonymous =
                Peer.anonymousAt(AnonymousRateLimiter.addressKey(attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)));
        try {
            return session == null ? anonymous : Peer.of((X509Certificate) session.getPeerCertificates()[0]);
        } catch (SSLPeerUnverifiedException e) {
            return anonymous;
        }
    }

    /**
     * The remote end of a connection.
     *
     * @param name the key by which its connections are counted; also appears in errors sent to the peer
     * @param keyDigest SHA-256 of its public key; empty for an anonymous peer
     */
    private record Peer(Caller caller, String name, ByteString keyDigest,
            Optional<X509Certificate> operatorCertificate) {

        static final Peer UNKNOWN = anonymousAt("somewhere");

        static Peer anonymousAt(String address) {
            return new Peer(Caller.NOBODY, address, ByteString.EMPTY, Optional.empty());
        }

        static Peer of(X509Certificate certificate) {
            try {
                ByteString keyDigest = ByteString.copyFrom(Certificates.keyDigest(certificate));
                Caller caller = Caller.of(PeerIdentity.of(certificate), keyDigest);
                return new Peer(caller, caller.describe(), keyDigest,
                        caller.operator().isEmpty() ? Optional.empty() : Optional.of(certificate));
            } catch (CertificateException e) {
                // A certificate that is neither a node's nor an operator's does not pass the handshake.
                return UNKNOWN;
            }
        }
    }

    /** Rate-limits callers that have no certificate yet, both per address and in total. */
    private static final class AnonymousRateLimiter {

        /** An IPv6 end site controls at least a /64 prefix (RFC 6177). */
        private static final int IPV6_PREFIX_BYTES = 8;
        private static final String TOTAL_KEY = "all";

        private final RateLimiter perAddress;
        private final RateLimiter total;

        AnonymousRateLimiter(LongSupplier nanoTime) {
            perAddress = new RateLimiter(Limits.ANONYMOUS_CALL_BURST, Limits.ANONYMOUS_CALLS_PER_SECOND,
                    Limits.TRACKED_ADDRESSES, nanoTime);
            total = new RateLimiter(Limits.TOTAL_ANONYMOUS_CALL_BURST, Limits.TOTAL_ANONYMOUS_CALLS_PER_SECOND, 1,
                    nanoTime);
        }

        /**
         * Returns the status with which to reject a call from this address; empty if the call is allowed. A call
         * rejected by the per-address limit does not count towards the total.
         */
        Optional<Status> check(@Nullable SocketAddress remote) {
            String key = addressKey(remote);
            if (!perAddress.tryAcquire(key)) {
                return Optional.of(Status.RESOURCE_EXHAUSTED
                        .withDescription(
                                "too many calls without a certificate from " + key + ": try again in a second"));
            }
            return total.tryAcquire(TOTAL_KEY)
                    ? Optional.empty()
                    : Optional.of(Status.RESOURCE_EXHAUSTED
                            .withDescription("too many calls without a certificate: try again in a second"));
        }

        /** Returns the address without its port; for IPv6, its /64 prefix. */
        static String addressKey(@Nullable SocketAddress remote) {
            InetAddress address = remote instanceof InetSocketAddress inet ? inet.getAddress() : null;
            if (address == null) {
                return "somewhere";
            }
            return address instanceof Inet6Address
                    ? HexFormat.ofDelimiter(":")
                            .formatHex(Arrays.copyOf(address.getAddress(), IPV6_PREFIX_BYTES)) + "::/64"
                    : address.getHostAddress();
        }
    }

    /** Counts the connections of each peer, so that a single peer cannot use them all. Thread-safe. */
    private static final class ConnectionCounts {

        private final ConcurrentMap<String, Integer> open = new ConcurrentHashMap<>();
        private final AtomicInteger operators = new AtomicInteger();

        /** Counts a new connection. Returns the error message for its calls if it exceeds a limit. */
        Optional<String> onOpened(Peer peer) {
            int ofOperators = peer.operatorCertificate.isPresent() ? operators.incrementAndGet() : 0;
            if (open.merge(peer.name, 1, Integer::sum) > Limits.CONNECTIONS_PER_PEER) {
                return Optional.of(tooMany(peer.name, Limits.CONNECTIONS_PER_PEER));
            }
            return ofOperators > Limits.OPERATOR_CONNECTIONS
                    ? Optional.of(tooMany("all operators", Limits.OPERATOR_CONNECTIONS))
                    : Optional.empty();
        }

        private static String tooMany(String source, int limit) {
            return "too many connections from " + source + ": at most " + limit + " at a time";
        }

        /** Counts a closed connection, whether or not it was within the limits. */
        void onClosed(Peer peer) {
            if (peer.operatorCertificate.isPresent()) {
                operators.decrementAndGet();
            }
            open.computeIfPresent(peer.name, (_, count) -> count == 1 ? null : count - 1);
        }
    }
}
