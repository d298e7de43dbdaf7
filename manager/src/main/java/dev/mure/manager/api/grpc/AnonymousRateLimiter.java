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
    private static final String TOTAL_KEY = "all";

    private final RateLimiter perAddress;
    private final RateLimiter total;

    AnonymousRateLimiter(LongSupplier nanoTime) {
        perAddress = new RateLimiter(Limits.ANONYMOUS_CALL_BURST, Limits.ANONYMOUS_CALLS_PER_SECOND, Limits.TRACKED_ADDRESSES, nanoTime);
        total = new RateLimiter(Limits.TOTAL_ANONYMOUS_CALL_BURST, Limits.TOTAL_ANONYMOUS_CALLS_PER_SECOND, 1, nanoTime);
    }

    /**
     * Returns the status with which to reject a call from this address; empty if the call is allowed. A call rejected
     * by the per-address limit does not count towards the total.
     */
    Optional<Status> check(@Nullable SocketAddress remote) {
        String key = addressKey(remote);
        if (!perAddress.tryAcquire(key)) {
            return Optional.of(Status.RESOURCE_EXHAUSTED
                    .withDescription("too many calls without a certificate from " + key + ": try again in a second"));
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
