package dev.mure.agent.dockerapi;

import dev.mure.agent.routes.RouteListener;
import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.node.Deadline;
import dev.mure.v1.Mesh;
import dev.mure.v1.MeshNetwork;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The agent's latest view of the cluster's networks. Thread-safe. */
public final class OverlayNetworks implements RouteListener {

    /** Creates the bridge of a network on this node. */
    @FunctionalInterface
    public interface BridgeProvider {

        /** Blocks until containers can attach, and returns the engine's name of the bridge. */
        String ensure(String networkId, Duration timeout) throws ContainerRuntimeException, InterruptedException;
    }

    private final BridgeProvider bridges;
    private Optional<Mesh> mesh = Optional.empty();

    public OverlayNetworks(BridgeProvider bridges) {
        this.bridges = bridges;
    }

    @Override
    public CompletableFuture<Void> applyRoutes(RouteTable routes) {
        update(routes.mesh());
        return CompletableFuture.completedFuture(null);
    }

    synchronized void update(Mesh latest) {
        mesh = Optional.of(latest);
        notifyAll();
    }

    /** Returns the mesh; empty until the first routes have been received from a manager. */
    synchronized Optional<Mesh> mesh() {
        return mesh;
    }

    /** Looks up a network, and waits at most for the timeout if it is not known yet. */
    synchronized Optional<MeshNetwork> await(String reference, Duration timeout) throws IOException {
        return await(reference, true, timeout);
    }

    /** Waits at most for the timeout until a network is no longer known. */
    synchronized void awaitRemoval(String reference, Duration timeout) throws IOException {
        var _ = await(reference, false, timeout);
    }

    private synchronized Optional<MeshNetwork> await(String reference, boolean present, Duration timeout)
            throws IOException {
        Deadline deadline = Deadline.after(timeout);
        while (true) {
            Optional<MeshNetwork> found = mesh.flatMap(known -> find(known.getNetworksList(), reference));
            if (found.isPresent() == present || deadline.isExpired()) {
                return found;
            }
            try {
                wait(Math.max(1, deadline.remaining().toMillis()));
            } catch (InterruptedException e) {
                throw BlockingChannel.interruptedException();
            }
        }
    }

    /** Matches in Docker's order: the id, the name, then an unambiguous prefix of the id. */
    static Optional<MeshNetwork> find(List<MeshNetwork> networks, String reference) {
        return Stream.<Predicate<MeshNetwork>>of(
                network -> network.getId().equals(reference),
                network -> network.getName().equals(reference),
                network -> !reference.isEmpty() && network.getId().startsWith(reference))
                .map(test -> networks.stream().filter(test).toList())
                .filter(matches -> matches.size() == 1)
                .map(List::getFirst)
                .findFirst();
    }

    String ensureBridge(MeshNetwork network, Duration timeout) throws IOException {
        try {
            return bridges.ensure(network.getId(), timeout);
        } catch (ContainerRuntimeException e) {
            throw ApiException.unavailable("Could not attach to network " + network.getName() + ": " + e.reason());
        } catch (InterruptedException e) {
            throw BlockingChannel.interruptedException();
        }
    }
}
