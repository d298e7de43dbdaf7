package dev.mure.node.firewall;

import static dev.mure.node.firewall.Ruleset.array;
import static dev.mure.node.firewall.Ruleset.kind;
import static dev.mure.node.firewall.Ruleset.member;
import static dev.mure.node.firewall.Ruleset.string;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import dev.mure.node.firewall.SamplePacket.Match;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the foreign forward chains that drop the traffic of overlay networks, by tracing sample packets through them.
 * Where a rule cannot be evaluated, both branches are followed, and a chain is reported only if all of them drop. Pure.
 */
public final class ForwardChains {

    /** What {@link #dropsOutbound} has found, and the command that repairs it. */
    public static final String OUTBOUND_FAULT =
            "the FORWARD policy of iptables drops the outbound traffic of containers,"
                    + " because the engine now uses nftables";
    public static final String OUTBOUND_REPAIR = "iptables -P FORWARD ACCEPT";

    /** Mure's tables, and that of Docker's nftables backend, which admits the bridges that Mure creates. */
    private static final Set<String> OWN_TABLES = Set.of("mure", "mure_ports", "docker-bridges");
    /** The agent inserts its accept rule here as soon as it needs one. */
    private static final ChainName DOCKER_USER = ChainName.IPTABLES_FORWARD.sibling("DOCKER-USER");

    private enum Outcome {
        ACCEPT, DROP, RETURN, NEXT_RULE, NEXT_STATEMENT
    }

    private final Ruleset ruleset;
    private final SamplePacket packet;

    private ForwardChains(Ruleset ruleset, SamplePacket packet) {
        this.ruleset = ruleset;
        this.packet = packet;
    }

    /**
     * Returns the chains that drop connections within a bridge, or between a bridge and other nodes.
     *
     * @param meshDevice the interface to the other nodes
     * @param bridges an address of each network, by the name of its bridge interface
     */
    public static List<ChainName> findDropping(Ruleset ruleset, String meshDevice, Map<String, String> bridges) {
        List<SamplePacket> packets = new ArrayList<>();
        bridges.forEach((bridge, address) -> {
            packets.add(new SamplePacket(bridge, bridge, address));
            packets.add(new SamplePacket(bridge, meshDevice, address));
            packets.add(new SamplePacket(meshDevice, bridge, address));
        });
        return ruleset.forwardChains().stream()
                .filter(chain -> !OWN_TABLES.contains(chain.table()))
                .filter(chain -> packets.stream().anyMatch(packet -> new ForwardChains(ruleset, packet).drops(chain)))
                .toList();
    }

    /**
     * True if the drop policy that the engine has set for iptables outlasts its change to the nftables backend, whose rules
     * cannot override it. Other chains may block outbound traffic on purpose.
     */
    public static boolean dropsOutbound(Ruleset ruleset) {
        return ruleset.hasDockerBackend() && ruleset.dropsByPolicy(ChainName.IPTABLES_FORWARD)
                && new ForwardChains(ruleset, SamplePacket.OUTBOUND).drops(ChainName.IPTABLES_FORWARD);
    }

    private boolean drops(ChainName baseChain) {
        Set<Outcome> outcomes = traceChain(baseChain);
        return !outcomes.contains(Outcome.ACCEPT)
                && (ruleset.dropsByPolicy(baseChain) || !outcomes.contains(Outcome.RETURN));
    }

    /** The recursion ends, because the kernel rejects loops of jumps. */
    private Set<Outcome> traceChain(ChainName chain) {
        if (chain.equals(DOCKER_USER) && !packet.equals(SamplePacket.OUTBOUND)) {
            return EnumSet.of(Outcome.ACCEPT);
        }
        Set<Outcome> outcomes = EnumSet.noneOf(Outcome.class);
        for (JsonArray rule : ruleset.rules(chain)) {
            if (chain.equals(DOCKER_USER) && rule.toString().contains("\"mark\"")) {
                continue; // The agent's own rule, which outbound packets do not match.
            }
            outcomes.addAll(traceRule(chain, rule));
            if (!outcomes.remove(Outcome.NEXT_RULE)) {
                return outcomes;
            }
        }
        outcomes.add(Outcome.RETURN);
        return outcomes;
    }

    private Set<Outcome> traceRule(ChainName chain, JsonArray rule) {
        Set<Outcome> outcomes = EnumSet.noneOf(Outcome.class);
        for (JsonElement statement : rule) {
            outcomes.addAll(traceStatement(chain, rule, statement));
            if (!outcomes.remove(Outcome.NEXT_STATEMENT)) {
                return outcomes;
            }
        }
        outcomes.add(Outcome.NEXT_RULE);
        return outcomes;
    }

    private Set<Outcome> traceStatement(ChainName chain, JsonArray rule, JsonElement statement) {
        String kind = kind(statement);
        JsonElement body = member(statement, kind);
        return switch (kind) {
            case "match" -> outcomesOf(match(chain, body));
            case "counter", "log", "mangle" -> EnumSet.of(Outcome.NEXT_STATEMENT);
            case "accept", "queue" -> EnumSet.of(Outcome.ACCEPT);
            case "drop", "reject" -> EnumSet.of(Outcome.DROP);
            case "return" -> EnumSet.of(Outcome.RETURN);
            case "goto" -> traceChain(chain.sibling(string(body, "target")));
            case "jump" -> traceJump(chain.sibling(string(body, "target")));
            case "vmap" -> traceVerdictMap(chain, rule, body);
            case "xt" -> traceExtension(rule, string(body, "name"));
            default -> outcomesOf(Match.UNKNOWN);
        };
    }

    private Match match(ChainName chain, JsonElement match) {
        String right = string(match, "right");
        Optional<JsonArray> set =
                right.startsWith("@") ? ruleset.interfaceSet(chain, right.substring(1)) : Optional.empty();
        return packet.compare(member(match, "left"), string(match, "op"),
                set.isPresent() ? set.get() : member(match, "right"));
    }

    private Set<Outcome> traceJump(ChainName target) {
        Set<Outcome> outcomes = traceChain(target);
        if (outcomes.remove(Outcome.RETURN)) {
            outcomes.add(Outcome.NEXT_RULE);
        }
        return outcomes;
    }

    private Set<Outcome> traceVerdictMap(ChainName chain, JsonArray rule, JsonElement map) {
        JsonArray entries = array(member(map, "data"), "set");
        if (entries.isEmpty()) {
            return EnumSet.allOf(Outcome.class); // A named map, whose elements were not read.
        }
        Set<Outcome> outcomes = EnumSet.of(Outcome.NEXT_RULE);
        for (JsonElement entry : entries) {
            if (!(entry instanceof JsonArray pair) || pair.size() != 2) {
                return EnumSet.allOf(Outcome.class);
            }
            Match match = packet.compare(member(map, "key"), "==", pair.get(0));
            if (match == Match.YES) {
                return traceStatement(chain, rule, pair.get(1));
            }
            if (match == Match.UNKNOWN) {
                outcomes.addAll(traceStatement(chain, rule, pair.get(1)));
            }
        }
        return outcomes;
    }

    /** Traces an extension of {@code iptables}, of which nft lists the name but no options. */
    private static Set<Outcome> traceExtension(JsonArray rule, String name) {
        return switch (name) {
            case "REJECT" -> EnumSet.of(Outcome.DROP);
            case "NFQUEUE" -> EnumSet.of(Outcome.ACCEPT);
            case "comment" -> EnumSet.of(Outcome.NEXT_STATEMENT);
            // Without another condition, this is the customary rule for established or invalid packets.
            case "conntrack", "state" ->
                    outcomesOf(Ruleset.objects(rule, "match").isEmpty() ? Match.NO : Match.UNKNOWN);
            default -> outcomesOf(Match.UNKNOWN);
        };
    }

    private static Set<Outcome> outcomesOf(Match match) {
        return switch (match) {
            case YES -> EnumSet.of(Outcome.NEXT_STATEMENT);
            case NO -> EnumSet.of(Outcome.NEXT_RULE);
            case UNKNOWN -> EnumSet.of(Outcome.NEXT_STATEMENT, Outcome.NEXT_RULE);
        };
    }
}
