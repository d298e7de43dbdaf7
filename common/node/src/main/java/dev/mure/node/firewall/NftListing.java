package dev.mure.node.firewall;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The output of one {@code nft list} command, in the format of libnftables-json(5). */
public final class NftListing {

    /** @param hook empty unless it is a base chain */
    public record Chain(ChainName name, String type, String hook, String policy) {}

    /** A rule of any chain in the listing. */
    public record Rule(String handle, String comment, JsonArray statements) {

        /** True if the rule drops or rejects every packet. */
        public boolean dropsAll() {
            return statements.asList().stream().map(Ruleset::kind).filter(kind -> !kind.equals("counter")).findFirst()
                    .filter(Set.of("drop", "reject")::contains).isPresent();
        }

        /** Returns the literals in the rule's statements of one kind, such as the addresses of {@code dnat}. */
        public Stream<String> literalsOf(String kind) {
            return Ruleset.objects(statements, kind).stream().flatMap(NftListing::literals);
        }
    }

    private final JsonArray entries;

    private NftListing(JsonArray entries) {
        this.entries = entries;
    }

    /** @param arguments those that follow {@code nft --json} */
    public static NftListing read(Ruleset.Runner runner, String... arguments) throws IOException, InterruptedException {
        String listing =
                runner.run(Stream.concat(Stream.of("nft", "--json"), Stream.of(arguments)).toArray(String[]::new));
        try {
            return new NftListing(Ruleset.array(JsonParser.parseString(listing), "nftables"));
        } catch (JsonParseException e) {
            throw new IOException("can't parse the output of `nft`", e);
        }
    }

    public List<Chain> chains() {
        return objects("chain").stream()
                .map(chain -> new Chain(Ruleset.chainName(chain, "name"), Ruleset.string(chain, "type"),
                        Ruleset.string(chain, "hook"), Ruleset.string(chain, "policy")))
                .toList();
    }

    public List<Rule> rules() {
        return objects("rule").stream().map(rule -> new Rule(Ruleset.string(rule, "handle"),
                Ruleset.string(rule, "comment"), Ruleset.array(rule, "expr"))).toList();
    }

    /** True if the listing has a table with this name. */
    public boolean hasTable(String name) {
        return objects("table").stream().anyMatch(table -> Ruleset.string(table, "name").equals(name));
    }

    /** True if the text is a literal anywhere in the listing. */
    public boolean mentions(String text) {
        return literals(entries).anyMatch(text::equals);
    }

    /** Returns everything but the sets that packets fill, so that only an administrator's command changes the result. */
    public String configuration() {
        return entries.asList().stream()
                .filter(entry -> !Ruleset.member(Ruleset.member(entry, "set"), "timeout").isJsonPrimitive())
                .map(JsonElement::toString).collect(Collectors.joining());
    }

    List<JsonObject> objects(String kind) {
        return Ruleset.objects(entries, kind);
    }

    private static Stream<String> literals(JsonElement json) {
        return switch (json) {
            case JsonArray array -> array.asList().stream().flatMap(NftListing::literals);
            case JsonObject object -> object.asMap().values().stream().flatMap(NftListing::literals);
            case JsonPrimitive literal -> Stream.of(literal.getAsString());
            default -> Stream.empty();
        };
    }
}
