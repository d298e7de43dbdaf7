package dev.mure.manager.state.spec;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.HostPort;
import dev.mure.spec.ServiceMessage;
import dev.mure.v1.Domain;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Node;
import dev.mure.v1.PortConfig;
import dev.mure.v1.TaskSpec;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The ports that domains occupy on nodes and in tasks. */
public final class DomainPorts {

    public static final int HTTP = 80;
    public static final int HTTPS = 443;

    private DomainPorts() {}

    /** True if the node has reported its ports for domains. */
    public static boolean canServe(Node node) {
        return node.getDescription().getHttpPort() != 0;
    }

    /** Returns the ports on which any node serves domains; the default ones until a node has reported its own. */
    public static Set<HostPort> onNodes(ClusterState state) {
        List<Integer> reported = state.nodes().stream().filter(DomainPorts::canServe).map(Node::getDescription)
                .flatMap(agent -> Stream.of(agent.getHttpPort(), agent.getHttpsPort())).toList();
        return (reported.isEmpty() ? List.of(HTTP, HTTPS) : reported).stream()
                .map(number -> new HostPort(PortConfig.Protocol.TCP, number)).collect(Collectors.toSet());
    }

    /** Describes the conflict if a task spec has a host port that the nodes use for a domain; empty if it has none. */
    public static Optional<String> findConflict(ClusterState state, TaskSpec task) {
        return task.getPortsList().stream().map(HostPort::of).filter(port -> onNodes(state).contains(port)).findFirst()
                .flatMap(port -> ServiceDomain.all(state).findFirst().map(user -> describeUse(port, user)));
    }

    public static String describeUse(HostPort port, ServiceDomain user) {
        return ServiceMessage.port(port.number()) + " serves domains, such as " + user.domain().getName()
                + " of service "
                + user.service().getName();
    }

    /** Returns the published ports, followed by the other targets of the domains as ports without a number. */
    public static List<IngressPort> withTargets(EndpointSpec endpoint) {
        if (endpoint.getDomainsCount() == 0) {
            return endpoint.getPortsList();
        }
        Set<Integer> published = endpoint.getPortsList().stream()
                .filter(port -> port.getProtocol() != PortConfig.Protocol.UDP).map(IngressPort::getTargetPort)
                .collect(Collectors.toSet());
        Stream<IngressPort> targets = endpoint.getDomainsList().stream().map(Domain::getTarget)
                .filter(target -> target != 0 && !published.contains(target)).distinct()
                .map(target -> IngressPort.newBuilder().setProtocol(PortConfig.Protocol.TCP).setTargetPort(target)
                        .build());
        return Stream.concat(endpoint.getPortsList().stream(), targets).toList();
    }
}
