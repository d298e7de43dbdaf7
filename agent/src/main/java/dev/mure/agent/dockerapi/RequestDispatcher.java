package dev.mure.agent.dockerapi;

import dev.mure.node.docker.SwarmMembership;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves the requests of one client connection sequentially. */
final class RequestDispatcher implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(RequestDispatcher.class);

    private final ClientConnection client;
    private final Backends backends;
    private final SwarmForwarder swarm;
    private final SystemHandler system;
    private final ContainerHandler containers;
    private final NetworkHandler networks;

    /**
     * @param proxySocket the proxy's own socket, for containers that mount the engine's socket
     */
    RequestDispatcher(ClientConnection client, Backends backends, Supplier<Path> proxySocket) {
        this.client = client;
        this.backends = backends;
        swarm = new SwarmForwarder(client, backends);
        system = new SystemHandler(backends);
        containers = new ContainerHandler(backends, proxySocket);
        networks = new NetworkHandler(backends);
    }

    /** Serves requests until the connection is to be closed. */
    void run() throws IOException {
        while (true) {
            try {
                Optional<ProxyRequest> request = client.readRequest();
                if (request.isEmpty()) {
                    return;
                }
                dispatch(request.get());
            } catch (ApiException e) {
                client.fail(e.response());
            } catch (RuntimeException e) {
                log.warn("Docker API request failed", e);
                client.fail(ProxyResponse.error(HttpResponseStatus.INTERNAL_SERVER_ERROR,
                        "the agent failed to serve this request; see its log"));
                return;
            }
        }
    }

    private void dispatch(ProxyRequest request) throws IOException {
        switch (RequestRoute.of(request)) {
            case ENGINE -> client.tunnel(request, backends.engine());
            case SWARM -> swarm.forward(request);
            case SERVICE_WRITE -> swarm.forward(networks.namePredefinedNetworks(request));
            case MEMBERSHIP ->
                    throw ApiException.unavailable(SwarmMembership.rejectionMessage(request.segments().getLast()));
            case PING -> client.respond(system.ping());
            case VERSION -> client.respond(system.version(request));
            case INFO -> client.respond(system.info(request));
            case EVENTS -> new EventStream(client, backends).serve(request);
            case CONTAINER_CREATE -> client.respond(containers.create(request));
            case CONTAINER_LIST -> client.respond(containers.list(request));
            case CONTAINER_INSPECT -> client.respond(containers.inspect(request));
            case NETWORK_LIST -> client.respond(networks.list(request));
            case NETWORK_INSPECT -> client.respond(networks.inspect(request));
            case NETWORK_CREATE -> client.respond(networks.create(request));
            case NETWORK_REMOVE -> client.respond(networks.remove(request));
            case NETWORK_PRUNE -> client.respond(new NetworkPruner(backends.engine()).prune(request));
            case NETWORK_CONNECT -> client.respond(networks.connect(request));
            case NETWORK_DISCONNECT -> client.respond(networks.disconnect(request));
            case VOLUME_PRUNE ->
                    client.respond(new VolumePruner(backends.engine(), backends.usedVolumes()).prune(request));
        }
    }

    @Override
    public void close() {
        swarm.close();
    }
}
