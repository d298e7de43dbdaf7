package dev.mure.cli.command.swarm;

import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.node.SubnetLayout;
import dev.mure.v1.AddressPoolSettings;
import java.util.List;
import java.util.Optional;

/** The flags of {@code swarm init} and {@code swarm update} that set the address pool. */
final class AddressPoolFlags {
    static final String POOL = "--default-addr-pool";
    private static final String MASK_LENGTH = "--default-addr-pool-mask-length";

    private AddressPoolFlags() {}

    static FlagSpecs declare(FlagSpecs specs) {
        return specs
                .list(POOL, "CIDR", "Range from which new networks get their addresses (default 10.64.0.0/10, then"
                        + " 172.16.0.0/12 and 192.168.0.0/16).")
                .value(MASK_LENGTH, "N", "Prefix length of new networks, 8 to 26; or 0 (default) for 18, and 16 if"
                        + " a network is attachable or the cluster is large.");
    }

    /** Returns empty if neither flag is given. */
    static Optional<AddressPoolSettings> parse(Flags flags) {
        AddressPoolSettings.Builder settings = AddressPoolSettings.newBuilder();
        flags.values(POOL).forEach(value -> settings.addAllRanges(List.of(value.split(",", -1))));
        if (flags.has(MASK_LENGTH)) {
            settings.setMaskLength(flags.count(MASK_LENGTH, SubnetLayout.MAX_PREFIX));
        }
        return flags.has(POOL) || flags.has(MASK_LENGTH) ? Optional.of(settings.build()) : Optional.empty();
    }
}
