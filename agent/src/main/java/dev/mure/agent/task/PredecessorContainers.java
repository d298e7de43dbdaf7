package dev.mure.agent.task;

import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.NeighbourContainer;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.node.RestartingLoop;
import dev.mure.v1.Neighbour;
import dev.mure.v1.NeighbourVolume;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cleans up the containers that earlier nodes of the cluster left on the host of a new node. Managers report which of
 * these nodes no longer exist. No task starts before their containers have stopped, because otherwise two processes
 * might write to one volume.
 */
public final class PredecessorContainers implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(PredecessorContainers.class);

    private final ContainerRuntime runtime;
    private final SupervisionSettings settings;
    private final Runnable onCleanedUp;
    private volatile boolean cleanedUp;
    private volatile boolean scanned;
    private volatile List<NeighbourContainer> containers = List.of();
    private volatile List<String> volumes = List.of();
    private volatile List<String> departedNodeIds = List.of();
    private final Thread cleanupThread =
            Thread.ofVirtual().name("former-nodes").unstarted(new RestartingLoop(this::remove, log::error));
    private volatile List<NeighbourContainer> toRemove = List.of();

    /**
     * Creates the instance without scanning the host.
     *
     * @param cleanedUp true if the cleanup was already done when the node joined
     */
    PredecessorContainers(ContainerRuntime runtime, SupervisionSettings settings, boolean cleanedUp,
            Runnable onCleanedUp) {
        this.runtime = runtime;
        this.settings = settings;
        this.cleanedUp = cleanedUp;
        this.onCleanedUp = onCleanedUp;
    }

    /** Returns true if the cleanup is done, so that tasks may start. */
    boolean isCleanedUp() {
        return cleanedUp;
    }

    /** Sets the nodes that have left from this host, which are reported without containers. Call it before the scan. */
    public void setDepartedNodes(List<String> nodeIds) {
        departedNodeIds = List.copyOf(nodeIds);
    }

    /** Scans the host, once, for containers of other nodes. */
    void scan(NodeScope scope) throws ContainerRuntimeException, InterruptedException {
        if (!cleanedUp && !scanned) {
            containers = runtime.listNeighbours(scope);
            volumes = containers.isEmpty() && departedNodeIds.isEmpty() ? List.of() : runtime.listVolumes();
            scanned = true;
        }
    }

    /** Returns the other nodes to report to the managers; empty once the cleanup is done. */
    public List<Neighbour> neighbours() {
        if (cleanedUp || !scanned) {
            return List.of();
        }
        Map<String, List<NeighbourContainer>> byNode = containers.stream()
                .collect(Collectors.groupingBy(NeighbourContainer::nodeId, TreeMap::new, Collectors.toList()));
        for (String nodeId : departedNodeIds) {
            byNode.putIfAbsent(nodeId, List.of());
        }
        return byNode.entrySet().stream()
                .map(node -> Neighbour.newBuilder()
                        .setNodeId(node.getKey())
                        .addAllVolumes(
                                node.getValue().stream().flatMap(PredecessorContainers::volumes).distinct().toList())
                        .build())
                .toList();
    }

    private static Stream<NeighbourVolume> volumes(NeighbourContainer container) {
        return container.volumes().stream()
                .map(name -> NeighbourVolume.newBuilder().setName(name).setUser(container.slot()).build());
    }

    /** Returns the host's volumes, as long as there are other nodes to report. */
    public List<String> volumes() {
        return cleanedUp ? List.of() : volumes;
    }

    /** Starts removing the containers of the nodes that the managers reported as gone. Does not block. */
    void cleanUp(Collection<String> formerNodeIds) {
        if (cleanedUp || !scanned || cleanupThread.getState() != Thread.State.NEW) {
            return;
        }
        toRemove = containers.stream().filter(container -> formerNodeIds.contains(container.nodeId())).toList();
        if (toRemove.isEmpty()) {
            finish();
        } else {
            cleanupThread.start();
        }
    }

    private void remove() {
        try {
            for (NeighbourContainer container : toRemove) {
                remove(container);
            }
            log.info("Removed {} containers left by this host's previous node ids: {}", toRemove.size(),
                    toRemove.stream().map(NeighbourContainer::nodeId).distinct().collect(Collectors.joining(", ")));
            finish();
        } catch (InterruptedException e) {
            log.debug("Closed before all containers of previous node ids were removed");
        }
    }

    private void remove(NeighbourContainer container) throws InterruptedException {
        Backoff backoff = Backoff.none(settings);
        while (true) {
            try {
                runtime.removeNeighbour(container);
                return;
            } catch (ContainerRuntimeException e) {
                if (backoff.hasNoFailures()) {
                    log.warn("Tasks blocked: cannot remove container {} of former node {}: {}",
                            container.container().id(), container.nodeId(), TaskStatusReporter.truncate(e.reason()));
                }
                backoff = backoff.next();
                backoff.sleep();
            }
        }
    }

    private void finish() {
        cleanedUp = true;
        onCleanedUp.run();
    }

    /** Interrupts the cleanup; the node's next agent repeats it. */
    @Override
    public void close() {
        cleanupThread.interrupt();
    }
}
