package dev.mure.manager.planning.certificates;

import dev.mure.manager.state.spec.DomainPorts;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Domain;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import java.util.List;
import java.util.function.Function;

/** Formats the URLs at which visitors reach domains. */
public final class DomainUrls {

    private final String httpPort;
    private final String httpsPort;

    public DomainUrls(ClusterState state) {
        this.httpPort = portSuffix(state, NodeDescription::getHttpPort, DomainPorts.HTTP);
        this.httpsPort = portSuffix(state, NodeDescription::getHttpsPort, DomainPorts.HTTPS);
    }

    /** Returns, for example, {@code :8443} if all nodes use that port and it is not the usual one. */
    private static String portSuffix(ClusterState state, Function<NodeDescription, Integer> port, int usual) {
        List<Integer> ports = state.nodes().stream().filter(DomainPorts::canServe).map(Node::getDescription).map(port)
                .distinct().toList();
        return ports.size() == 1 && ports.getFirst() != usual ? ":" + ports.getFirst() : "";
    }

    public String of(Domain domain) {
        return domain.getTls() == Domain.Tls.OFF
                ? "http://" + domain.getName() + httpPort + domain.getPath()
                : "https://" + domain.getName() + httpsPort + domain.getPath();
    }
}
