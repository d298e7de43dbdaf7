package dev.mure.node.firewall;

import static dev.mure.node.firewall.Ruleset.array;
import static dev.mure.node.firewall.Ruleset.kind;
import static dev.mure.node.firewall.Ruleset.member;
import static dev.mure.node.firewall.Ruleset.string;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonPrimitive;
import dev.mure.node.AddressRange;
import java.util.Optional;
import java.util.Set;

/**
 * The first packet of a TCP connection between two tasks, on ports that no rule names.
 *
 * @param input the interface on which the packet arrives
 * @param output the interface through which it leaves
 * @param address an address of the tasks' network, which stands for both source and destination
 */
record SamplePacket(String input, String output, String address) {

    /** From a container to the outside. An empty value is unknown. */
    static final SamplePacket OUTBOUND = new SamplePacket("docker0", "", "");

    private static final Set<String> OTHER_PROTOCOLS = Set.of("ip6", "icmp", "icmpv6", "udp", "sctp", "esp", "ah");

    /** The result of a comparison. */
    enum Match {
        YES, NO, UNKNOWN;

        static Match of(boolean matches) {
            return matches ? YES : NO;
        }
    }

    /** Compares the packet's value of an nftables expression with a literal, a prefix or an anonymous set. */
    Match compare(JsonElement expression, String operator, JsonElement expected) {
        if (OTHER_PROTOCOLS.contains(string(member(expression, "payload"), "protocol"))) {
            return Match.NO;
        }
        Match equal = valueOf(expression).filter(value -> !value.isEmpty()).map(value -> matches(value, expected))
                .orElse(Match.UNKNOWN);
        return switch (operator) {
            case "==", "in" -> equal;
            case "!=" -> equal == Match.UNKNOWN ? Match.UNKNOWN : Match.of(equal == Match.NO);
            default -> Match.UNKNOWN;
        };
    }

    private Optional<String> valueOf(JsonElement expression) {
        String kind = kind(expression);
        JsonElement selector = member(expression, kind);
        String field = kind.equals("payload")
                ? string(selector, "protocol") + " " + string(selector, "field")
                : kind + " " + string(selector, "key");
        return Optional.ofNullable(switch (field) {
            case "meta iifname", "meta iif" -> input;
            case "meta oifname", "meta oif" -> output;
            case "ip saddr", "ip daddr" -> address;
            case "meta nfproto" -> "ipv4";
            case "meta l4proto", "ip protocol" -> "tcp";
            case "ct state" -> "new";
            case "ct status", "tcp sport", "tcp dport", "th sport", "th dport" -> "none";
            default -> null;
        });
    }

    private static Match matches(String value, JsonElement expected) {
        if (expected instanceof JsonPrimitive literal) {
            return matchesLiteral(value, literal.getAsString());
        }
        if (expected instanceof JsonArray alternatives) {
            return matchesAny(value, alternatives);
        }
        return switch (kind(expected)) {
            case "set" -> matchesAny(value, array(expected, "set"));
            case "prefix" -> matchesPrefix(value, member(expected, "prefix"));
            default -> Match.UNKNOWN;
        };
    }

    private static Match matchesLiteral(String value, String literal) {
        if (literal.startsWith("@")) {
            return Match.UNKNOWN;
        }
        if (literal.endsWith("*")) {
            return Match.of(value.startsWith(literal.substring(0, literal.length() - 1)));
        }
        return Match.of(value.equals(literal));
    }

    private static Match matchesPrefix(String value, JsonElement prefix) {
        return AddressRange.parse(string(prefix, "addr") + "/" + string(prefix, "len"))
                .flatMap(range -> AddressRange.parse(value).map(range::contains))
                .map(Match::of)
                .orElse(Match.UNKNOWN);
    }

    private static Match matchesAny(String value, JsonArray alternatives) {
        Match result = Match.NO;
        for (JsonElement alternative : alternatives) {
            Match match = matches(value, alternative);
            if (match == Match.YES) {
                return match;
            }
            if (match == Match.UNKNOWN) {
                result = match;
            }
        }
        return result;
    }
}
