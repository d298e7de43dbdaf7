package dev.mure.agent.runtime;

import java.util.List;

/**
 * How a container is in the networks of its task, which its node has made before.
 *
 * @param networks none: the engine's own, or that of its node
 * @param nameServers of the names in them
 */
public record NetworkAttachments(List<Attachment> networks, List<String> nameServers) {

    public static final NetworkAttachments NONE = new NetworkAttachments(List.of(), List.of());

    /**
     * A network and the container's address there.
     *
     * @param network the engine's name for it
     */
    public record Attachment(String network, String address) {}

    public NetworkAttachments {
        networks = List.copyOf(networks);
        nameServers = List.copyOf(nameServers);
    }
}
