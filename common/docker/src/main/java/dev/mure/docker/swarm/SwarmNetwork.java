package dev.mure.docker.swarm;

import dev.mure.docker.JsonObjectReader;
import dev.mure.docker.InvalidFieldException;
import dev.mure.v1.Label;
import dev.mure.v1.Network;
import java.util.List;

/** A network that services of the swarm are in. */
public record SwarmNetwork(String name, String driver, List<Label> labels, Network network, boolean ipv6) {

    /** Swarm notes these for itself. */
    private static final String OF_OVERLAY = "com.docker.network.driver.overlay.";

    public static SwarmNetwork of(JsonObjectReader json) throws InvalidFieldException {
        List<JsonObjectReader> ranges = json.object("IPAM").objects("Config");
        Network network = Network.newBuilder()
                .setSubnet(ranges.isEmpty() ? "" : ranges.getFirst().text("Subnet"))
                .setInternal(json.isTrue("Internal"))
                .setAttachable(json.isTrue("Attachable"))
                .addAllOptions(json.labels("Options").stream().filter(option -> !option.getKey().startsWith(OF_OVERLAY))
                        .toList())
                .build();
        return new SwarmNetwork(json.text("Name"), json.text("Driver"), json.labels("Labels"), network,
                json.isTrue("EnableIPv6"));
    }

    public boolean isOverlay() {
        return driver.equals("overlay");
    }

    /** Every engine has it, so Mure needs none of that name. */
    public boolean isBuiltIn() {
        return isHost() || name.equals("bridge");
    }

    /** Tasks in it have the network of their node. */
    public boolean isHost() {
        return name.equals("host");
    }
}
