package dev.mure.agent.traffic.http;

import io.netty.handler.ipfilter.IpFilterRuleType;
import io.netty.handler.ipfilter.IpSubnetFilterRule;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A set of IPv4 and IPv6 ranges. Immutable. */
final class AddressRanges {

    private final List<IpSubnetFilterRule> ranges = new ArrayList<>();

    /** @param ranges addresses or CIDR ranges, which the managers have validated */
    AddressRanges(List<String> ranges) {
        for (String range : ranges) {
            int slash = range.indexOf('/');
            InetAddress address = InetAddress.ofLiteral(slash < 0 ? range : range.substring(0, slash));
            int bits = address.getAddress().length * Byte.SIZE;
            int prefix = slash < 0 ? bits : Math.min(bits, Integer.parseInt(range.substring(slash + 1)));
            this.ranges.add(new IpSubnetFilterRule(address, prefix, IpFilterRuleType.ACCEPT));
        }
    }

    boolean contains(@Nullable InetAddress address) {
        if (address != null) {
            for (IpSubnetFilterRule range : ranges) {
                if (range.matches(new InetSocketAddress(address, 0))) {
                    return true;
                }
            }
        }
        return false;
    }
}
