package dev.mure.manager.api.grpc;

import dev.mure.manager.state.limits.RateLimiter;
import dev.mure.manager.state.limits.Limits;
import io.grpc.Status;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Rate-limits callers that have no certificate yet, both per address and in total. */
final class AnonymousRateLimiter {

    /** An IPv6 end site controls at least a /64 prefix (RFC 6177). */
    private static final int IPV6_PREFIX_BYTES = 8;
    private static final String ALL = "all";

    private final RateLimiter each;
    private final RateLimiter all;

    AnonymousRateLimiter(LongSupplier nanoTime) {
        each = new RateLimiter(Limits.UNKNOWN_CALLS_AT_ONCE, Limits.UNKNOWN_CALLS_PER_SECOND, Limits.ADDRESSES, nanoTime);
        all = new RateLimiter(Limits.ALL_UNKNOWN_CALLS_AT_ONCE, Limits.ALL_UNKNOWN_CALLS_PER_SECOND, 1, nanoTime);
    }

    /**
     * Returns the status with which to reject a call from this address; empty if the call is allowed. A call rejected
     * by the per-address limit does not count towards the total.
     */
    Optional<Status> objection(@Nullable SocketAddress from) {
        String who = who(from);
        if (!each.allows(who)) {
            return Optional.of(Status.RESOURCE_EXHAUSTED
                    .withDescription("too many calls without a certificate from " + who + ": try again in a second"));
        }
        return all.allows(ALL)
                ? Optional.empty()
                : Optional.of(Status.RESOURCE_EXHAUSTED
                        .withDescription("too many calls without a certificate: try again in a second"));
    }

    /** Returns the address without its port; for IPv6, its /64 prefix. */
    static String who(@Nullable SocketAddress from) {
        InetAddress address = from instanceof InetSocketAddress internet ? internet.getAddress() : null;
        if (address == null) {
            return "somewhere";
        }
        return address instanceof Inet6Address
                ? HexFormat.ofDelimiter(":")
                        .formatHex(Arrays.copyOf(address.getAddress(), IPV6_PREFIX_BYTES)) + "::/64"
                : address.getHostAddress();
    }
}
