package dev.mure.agent.runtime;

import java.util.List;

/**
 * A container's attachments to its task's networks, which the node has already created.
 *
 * @param networks empty for the engine's default network or the host network
 * @param nameServers the servers that resolve the names in these networks
 */
public record NetworkAttachments(List<Attachment> networks, List<String> nameServers) {

    public static final NetworkAttachments NONE = new NetworkAttachments(List.of(), List.of());

    /**
     * A network and the container's address in it.
     *
     * @param network the engine's name for the network
     */
    public record Attachment(String network, String address) {}

    public NetworkAttachments {
        networks = List.copyOf(networks);
        nameServers = List.copyOf(nameServers);
    }
}
