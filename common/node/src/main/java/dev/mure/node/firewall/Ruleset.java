package dev.mure.node.firewall;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A snapshot of a host's nftables rules for IPv4, in the format of libnftables-json(5). Includes the rules of
 * {@code iptables-nft}, but not those of {@code iptables-legacy}.
 */
public final class Ruleset {

    /** Runs a command and returns its standard output. */
    @FunctionalInterface
    public interface Runner {
        String run(String... command) throws IOException, InterruptedException;
    }

    private record Table(String family, String name) {}

    private record SetName(Table table, String name) {}

    private final Set<Table> activeTables = new HashSet<>();
    private final Map<ChainName, String> forwardPolicies = new LinkedHashMap<>();
    private final Map<ChainName, List<JsonArray>> rules = new HashMap<>();
    private final Map<SetName, JsonArray> interfaceSets = new HashMap<>();

    private Ruleset() {}

    /** Reads the rules. Omits the elements of named sets other than interfaces, because block lists can be huge. */
    public static Ruleset read(Runner runner) throws IOException, InterruptedException {
        Ruleset ruleset = new Ruleset();
        NftListing listing = NftListing.read(runner, "--terse", "list", "ruleset");
        for (JsonObject table : listing.objects("table")) {
            String family = string(table, "family");
            boolean dormant = String.valueOf(table.get("flags")).contains("dormant");
            if (!dormant && (family.equals("ip") || family.equals("inet"))) {
                ruleset.activeTables.add(new Table(family, string(table, "name")));
            }
        }
        for (JsonObject chain : listing.objects("chain")) {
            if (string(chain, "hook").equals("forward") && ruleset.activeTables.contains(tableOf(chain))) {
                ruleset.forwardPolicies.put(chainName(chain, "name"), string(chain, "policy"));
            }
        }
        for (JsonObject rule : listing.objects("rule")) {
            ruleset.rules.computeIfAbsent(chainName(rule, "chain"), _ -> new ArrayList<>()).add(array(rule, "expr"));
        }
        for (JsonObject set : listing.objects("set")) {
            if (Set.of("ifname", "iface_index").contains(string(set, "type"))) {
                ruleset.readSet(runner, new SetName(tableOf(set), string(set, "name")));
            }
        }
        return ruleset;
    }

    private void readSet(Runner runner, SetName name) throws IOException, InterruptedException {
        NftListing listing = NftListing.read(runner, "list", "set", name.table.family, name.table.name, name.name);
        for (JsonObject set : listing.objects("set")) {
            interfaceSets.put(name, array(set, "elem"));
        }
    }

    /** True if the engine's nftables backend has its rules. After a flush, it recreates its table without them. */
    public boolean hasDockerBackend() {
        return forwardChains().stream()
                .anyMatch(chain -> chain.family().equals("ip") && chain.table().equals("docker-bridges"));
    }

    /** True if that backend has only recreated its table. */
    public boolean hasEmptyDockerBackend() {
        return activeTables.contains(new Table("ip", "docker-bridges")) && !hasDockerBackend();
    }

    /** True if a rule of the chain jumps to a chain whose name has the prefix. */
    public boolean jumpsTo(ChainName chain, String prefix) {
        return rules(chain).stream()
                .flatMap(rule -> objects(rule, "jump").stream())
                .anyMatch(jump -> string(jump, "target").startsWith(prefix));
    }

    /** Returns the base chains of the forward hook. A packet must pass all of them. */
    Set<ChainName> forwardChains() {
        return forwardPolicies.keySet();
    }

    boolean dropsByPolicy(ChainName chain) {
        return "drop".equals(forwardPolicies.get(chain));
    }

    /** Returns the chain's rules, each as its statements. */
    List<JsonArray> rules(ChainName chain) {
        return rules.getOrDefault(chain, List.of());
    }

    /** Returns the elements of a named set in the chain's table; empty unless it is a set of interfaces. */
    Optional<JsonArray> interfaceSet(ChainName chain, String name) {
        return Optional.ofNullable(interfaceSets.get(new SetName(new Table(chain.family(), chain.table()), name)));
    }

    private static Table tableOf(JsonObject object) {
        return new Table(string(object, "family"), string(object, "table"));
    }

    static ChainName chainName(JsonObject object, String key) {
        return new ChainName(string(object, "family"), string(object, "table"), string(object, key));
    }

    /** Returns the entries of one kind; each entry is an object whose only key is its kind. */
    static List<JsonObject> objects(JsonArray entries, String kind) {
        List<JsonObject> objects = new ArrayList<>();
        for (JsonElement entry : entries) {
            if (kind(entry).equals(kind) && member(entry, kind) instanceof JsonObject object) {
                objects.add(object);
            }
        }
        return objects;
    }

    /** Returns the kind of an entry, statement or expression; empty for a literal. */
    static String kind(JsonElement element) {
        return element instanceof JsonObject object && object.size() == 1 ? object.keySet().iterator().next() : "";
    }

    /** Returns an empty object if the member is missing, because the format varies between versions of nft. */
    static JsonElement member(JsonElement parent, String key) {
        return parent instanceof JsonObject object && object.has(key) ? object.get(key) : new JsonObject();
    }

    static String string(JsonElement parent, String key) {
        return member(parent, key) instanceof JsonPrimitive value ? value.getAsString() : "";
    }

    static JsonArray array(JsonElement parent, String key) {
        return member(parent, key) instanceof JsonArray array ? array : new JsonArray();
    }
}
