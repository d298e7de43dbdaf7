package dev.mure.agent.runtime.docker.engine;

import dev.mure.agent.json.JsonView;
import java.util.List;

/**
 * A container's place in one network. The addresses are empty while it does not run.
 *
 * @param aliases reported only by an inspection
 */
public record NetworkEndpoint(String id, String networkName, String networkId, String address, String ipv6Address,
        String gateway, List<String> aliases) {

    /** Reads a container's {@code NetworkSettings}, and sorts by the network's name. */
    static List<NetworkEndpoint> allOf(JsonView settings) {
        JsonView networks = settings.object("Networks");
        return networks.names().stream().sorted().map(name -> of(name, networks.object(name))).toList();
    }

    private static NetworkEndpoint of(String name, JsonView json) {
        return new NetworkEndpoint(json.string("EndpointID"), name, json.string("NetworkID"), json.string("IPAddress"),
                json.string("GlobalIPv6Address"), json.string("Gateway"), json.strings("Aliases"));
    }
}
