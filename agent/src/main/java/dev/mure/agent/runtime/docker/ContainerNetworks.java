package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.HostConfig;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NetworkAttachments.Attachment;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.node.NodeAddress;
import dev.mure.v1.DnsConfig;
import dev.mure.v1.NetworkAttachment;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Attaches containers to their tasks' networks. An engine accepts only one network at creation, so the others are
 * connected before the start. A task without networks gets the engine's default, which may be no network.
 */
final class ContainerNetworks {

    /** The mode in which a container shares the host's network. */
    static final String HOST_MODE = "host";
    /** Built-in networks that exclude all others. {@code bridge} needs no mode: it is the engine's default. */
    private static final Set<String> EXCLUSIVE_MODES = Set.of(HOST_MODE, "none");
    /**
     * The resolver's default, set so that the engine does not copy the host's options. With any {@code ndots} among
     * those, even 0, engines do not forward unknown names without a dot, such as service names.
     */
    private static final String DEFAULT_DNS_OPTION = "attempts:2";
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final int FORBIDDEN = 403;
    private static final int CONFLICT = 409;

    private ContainerNetworks() {}

    static void configure(CreateContainerCmd create, HostConfig hostConfig, ContainerRequest request) {
        NetworkAttachments attachments = request.attachments();
        DnsConfig dns = request.spec().getDns();
        if (dns.getSearchCount() > 0) {
            hostConfig.withDnsSearch(dns.getSearchList());
        }
        if (dns.getOptionsCount() > 0) {
            hostConfig.withDnsOptions(dns.getOptionsList());
        }
        if (dns.getNameserversCount() > 0) {
            hostConfig.withDns(dns.getNameserversList().stream().map(NodeAddress::strictIp).toList());
        }
        Optional<String> mode = request.task().getNetworksList().stream().map(NetworkAttachment::getTarget)
                .filter(EXCLUSIVE_MODES::contains).findFirst();
        if (mode.isPresent()) {
            hostConfig.withNetworkMode(mode.get());
        } else if (!attachments.networks().isEmpty()) {
            Attachment first = attachments.networks().getFirst();
            // The agent's name server forwards all names except those of services to the task's own name servers.
            hostConfig.withNetworkMode(first.network()).withDns(attachments.nameServers());
            if (dns.getOptionsCount() == 0) {
                hostConfig.withDnsOptions(List.of(DEFAULT_DNS_OPTION));
            }
            create.withIpv4Address(first.address());
        }
    }

    static void connectAdditional(EngineConnection engine, ContainerRef container, NetworkAttachments attachments)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        List<Attachment> networks = attachments.networks();
        for (Attachment additional : networks.subList(Math.min(1, networks.size()), networks.size())) {
            try {
                engine.run("connect " + container.id() + " to " + additional.network(), TIMEOUT,
                        docker -> docker.connectToNetworkCmd()
                                .withContainerId(container.id())
                                .withNetworkId(additional.network())
                                .withContainerNetwork(new ContainerNetwork().withIpamConfig(
                                        new ContainerNetwork.Ipam().withIpv4Address(additional.address())))
                                .exec());
            } catch (EngineApiException e) {
                if (!isAlreadyConnected(e)) {
                    throw e;
                }
            }
        }
    }

    /** True if the container is already connected, which engines report in several ways. */
    private static boolean isAlreadyConnected(EngineApiException e) {
        return (e.status() == FORBIDDEN || e.status() == CONFLICT) && e.reason().contains("already");
    }
}
