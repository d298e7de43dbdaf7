package dev.mure.agent.runtime.docker.engine;

import dev.mure.agent.json.JsonView;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The fields of a listed network that the agent needs. */
public record ListedNetwork(String id, String name, Optional<Instant> createdAt, Map<String, String> labels,
        Map<String, String> options, List<Subnet> subnets) {

    /** One range of the network's addresses. */
    public record Subnet(String range, String gateway) {}

    static ListedNetwork of(JsonView json) {
        return new ListedNetwork(json.string("Id"), json.string("Name"), json.time("Created"), json.stringMap("Labels"),
                json.stringMap("Options"), json.object("IPAM").objects("Config").stream()
                        .map(range -> new Subnet(range.string("Subnet"), range.string("Gateway"))).toList());
    }
}
