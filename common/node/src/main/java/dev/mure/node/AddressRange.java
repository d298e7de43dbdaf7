package dev.mure.node;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A range of IPv4 addresses. Its string form is CIDR notation: {@code 10.64.0.0/18}.
 *
 * @param first the lowest address, as an unsigned number
 * @param prefix the prefix length in bits
 */
public record AddressRange(int first, int prefix) {

    private static final int BITS = 32;
    private static final Pattern CIDR =
            Pattern.compile("([0-9]{1,3})\\.([0-9]{1,3})\\.([0-9]{1,3})\\.([0-9]{1,3})(?:/([0-9]{1,2}))?");

    public AddressRange {
        first &= mask(prefix);
    }

    /**
     * Parses {@code ADDRESS/BITS}, where the address may be any address in the range. An address without a prefix
     * length is a /32. Returns empty for invalid input.
     */
    public static Optional<AddressRange> parse(String text) {
        Matcher matcher = CIDR.matcher(text.strip());
        if (!matcher.matches()) {
            return Optional.empty();
        }
        int address = 0;
        for (int i = 1; i <= 4; i++) {
            int octet = Integer.parseInt(matcher.group(i));
            if (octet > 255) {
                return Optional.empty();
            }
            address = (address << 8) | octet;
        }
        int prefix = matcher.group(5) == null ? BITS : Integer.parseInt(matcher.group(5));
        return prefix > BITS ? Optional.empty() : Optional.of(new AddressRange(address, prefix));
    }

    public long size() {
        return 1L << (BITS - prefix);
    }

    /** Returns the address at the zero-based index. */
    public String address(long index) {
        if (index < 0 || index >= size()) {
            throw new IllegalArgumentException(this + " has no address number " + index);
        }
        return formatAddress(first + (int) index);
    }

    public boolean contains(AddressRange other) {
        return other.prefix >= prefix && (other.first & mask(prefix)) == first;
    }

    public boolean overlaps(AddressRange other) {
        return contains(other) || other.contains(this);
    }

    /** Splits the range into subnets with the given prefix length, and returns the one at the zero-based index. */
    public AddressRange subnet(int subnetPrefix, int index) {
        if (subnetPrefix < prefix || index < 0 || index >= 1L << (subnetPrefix - prefix)) {
            throw new IllegalArgumentException(this + " has no part " + index + " of /" + subnetPrefix);
        }
        return new AddressRange((int) (first + index * (1L << (BITS - subnetPrefix))), subnetPrefix);
    }

    private static int mask(int prefix) {
        return prefix == 0 ? 0 : -1 << (BITS - prefix);
    }

    private static String formatAddress(int address) {
        return (address >>> 24) + "." + ((address >>> 16) & 255) + "." + ((address >>> 8) & 255) + "."
                + (address & 255);
    }

    @Override
    public String toString() {
        return formatAddress(first) + "/" + prefix;
    }
}
