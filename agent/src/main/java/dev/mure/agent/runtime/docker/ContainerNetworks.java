package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.HostConfig;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NetworkAttachments.Attachment;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.Refused;
import dev.mure.v1.DnsConfig;
import dev.mure.v1.NetworkAttachment;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Puts containers into the networks of their tasks. An engine takes only one of them when it makes a container; the others follow before the
 * start. Without any, the engine's default holds: it may have none.
 */
final class ContainerNetworks {

    /** With it a container has no network of its own. */
    static final String NODES_OWN = "host";
    /** Built-in networks that exclude all others. {@code bridge} needs no mode: it is the engine's default. */
    private static final Set<String> EXCLUSIVE_MODES = Set.of(NODES_OWN, "none");
    /**
     * Engines take the machine's own options where there are none. With any {@code ndots} among them, 0 as well, they ask nobody for names without a
     * dot that they don't know themselves, such as services. This one is what holds anyway.
     */
    private static final String USUAL_OPTION = "attempts:2";
    private static final Duration LIMIT = Duration.ofSeconds(20);
    private static final int FORBIDDEN = 403;
    private static final int CONFLICT = 409;

    private ContainerNetworks() {}

    static void describe(CreateContainerCmd create, HostConfig host, ContainerRequest request) {
        NetworkAttachments attachments = request.attachments();
        DnsConfig dns = request.spec().getDns();
        if (dns.getSearchCount() > 0) {
            host.withDnsSearch(dns.getSearchList());
        }
        if (dns.getOptionsCount() > 0) {
            host.withDnsOptions(dns.getOptionsList());
        }
        if (dns.getNameserversCount() > 0) {
            host.withDns(dns.getNameserversList());
        }
        Optional<String> mode = request.task().getNetworksList().stream().map(NetworkAttachment::getTarget)
                .filter(EXCLUSIVE_MODES::contains).findFirst();
        if (mode.isPresent()) {
            host.withNetworkMode(mode.get());
        } else if (!attachments.networks().isEmpty()) {
            Attachment first = attachments.networks().getFirst();
            // Ours asks the task's own for all names but those of services.
            host.withNetworkMode(first.network()).withDns(attachments.nameServers());
            if (dns.getOptionsCount() == 0) {
                host.withDnsOptions(List.of(USUAL_OPTION));
            }
            create.withIpv4Address(first.address());
        }
    }

    static void connectFurther(EngineConnection engine, ContainerRef container, NetworkAttachments attachments)
            throws Refused, ContainerRuntimeException, InterruptedException {
        List<Attachment> all = attachments.networks();
        for (Attachment further : all.subList(Math.min(1, all.size()), all.size())) {
            try {
                engine.run("connect " + container.id() + " to " + further.network(), LIMIT,
                        docker -> docker.connectToNetworkCmd()
                                .withContainerId(container.id())
                                .withNetworkId(further.network())
                                .withContainerNetwork(new ContainerNetwork().withIpamConfig(
                                        new ContainerNetwork.Ipam().withIpv4Address(further.address())))
                                .exec());
            } catch (Refused e) {
                if (!isThere(e)) {
                    throw e;
                }
            }
        }
    }

    /** The engine says so in several ways. */
    private static boolean isThere(Refused e) {
        return (e.status() == FORBIDDEN || e.status() == CONFLICT) && e.reason().contains("already");
    }
}
