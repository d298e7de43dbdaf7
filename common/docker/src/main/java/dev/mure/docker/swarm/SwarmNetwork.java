package dev.mure.docker.swarm;

import dev.mure.docker.InvalidFieldException;
import dev.mure.docker.JsonObjectReader;
import dev.mure.v1.Label;
import dev.mure.v1.Network;
import java.util.List;

/** A network that Swarm services are attached to. */
public record SwarmNetwork(String name, String driver, List<Label> labels, Network network, boolean ipv6) {

    /** Prefix of the driver options that Swarm sets for internal use. */
    private static final String INTERNAL_OPTION_PREFIX = "com.docker.network.driver.overlay.";

    public static SwarmNetwork of(JsonObjectReader json) throws InvalidFieldException {
        List<JsonObjectReader> ranges = json.object("IPAM").objects("Config");
        Network network = Network.newBuilder()
                .setSubnet(ranges.isEmpty() ? "" : ranges.getFirst().string("Subnet"))
                .setInternal(json.isTrue("Internal"))
                .setAttachable(json.isTrue("Attachable"))
                .addAllOptions(json.labels("Options").stream()
                        .filter(option -> !option.getKey().startsWith(INTERNAL_OPTION_PREFIX))
                        .toList())
                .build();
        return new SwarmNetwork(json.string("Name"), json.string("Driver"), json.labels("Labels"), network,
                json.isTrue("EnableIPv6"));
    }

    public boolean isOverlay() {
        return driver.equals("overlay");
    }

    /** True if every engine has this network, so Mure does not need to create it. */
    public boolean isBuiltIn() {
        return isHost() || name.equals("bridge");
    }

    /** True if attached tasks use their host's network. */
    public boolean isHost() {
        return name.equals("host");
    }
}
