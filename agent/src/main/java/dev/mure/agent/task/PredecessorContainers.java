package dev.mure.agent.task;

import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.NeighbourContainer;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.ContainerRuntimeException;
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
    private final Runnable onSettled;
    private volatile boolean settled;
    private volatile boolean known;
    private volatile List<NeighbourContainer> found = List.of();
    private volatile List<String> volumes = List.of();
    private final Thread clearing = Thread.ofVirtual().name("former-nodes").unstarted(this::clear);
    private volatile List<NeighbourContainer> doomed = List.of();

    /**
     * Creates the instance without scanning the host.
     *
     * @param cleanedUp true if the cleanup was already done when the node joined
     */
    PredecessorContainers(ContainerRuntime runtime, SupervisionSettings settings, boolean settled, Runnable onSettled) {
        this.runtime = runtime;
        this.settings = settings;
        this.settled = settled;
        this.onSettled = onSettled;
    }

    /** Returns true if the cleanup is done, so that tasks may start. */
    boolean areSettled() {
        return settled;
    }

    /** Scans the host, once, for containers of other nodes. */
    void look(NodeScope ours) throws ContainerRuntimeException, InterruptedException {
        if (!settled && !known) {
            found = runtime.neighbours(ours);
            volumes = found.isEmpty() ? List.of() : runtime.volumes();
            known = true;
        }
    }

    /** Returns the other nodes to report to the managers; empty once the cleanup is done. */
    public List<Neighbour> neighbours() {
        Map<String, List<NeighbourContainer>> byNode = settled
                ? Map.of()
                : found.stream().collect(Collectors.groupingBy(NeighbourContainer::nodeId, TreeMap::new,
                        Collectors.toList()));
        return byNode.entrySet().stream()
                .map(node -> Neighbour.newBuilder()
                        .setNodeId(node.getKey())
                        .addAllVolumes(node.getValue().stream().flatMap(PredecessorContainers::volumes).distinct().toList())
                        .build())
                .toList();
    }

    private static Stream<NeighbourVolume> volumes(NeighbourContainer container) {
        return container.volumes().stream()
                .map(name -> NeighbourVolume.newBuilder().setName(name).setUser(container.user()).build());
    }

    /** Returns the host's volumes, as long as there are other nodes to report. */
    public List<String> volumes() {
        return settled ? List.of() : volumes;
    }

    /** Starts removing the containers of the nodes that the managers reported as gone. Does not block. */
    void settle(Collection<String> gone) {
        if (settled || !known || clearing.getState() != Thread.State.NEW) {
            return;
        }
        doomed = found.stream().filter(container -> gone.contains(container.nodeId())).toList();
        if (doomed.isEmpty()) {
            settled();
        } else {
            clearing.start();
        }
    }

    private void clear() {
        try {
            for (NeighbourContainer container : doomed) {
                clear(container);
            }
            log.info("Removed {} containers that this machine had as {}", doomed.size(),
                    doomed.stream().map(NeighbourContainer::nodeId).distinct().collect(Collectors.joining(", ")));
            settled();
        } catch (InterruptedException e) {
            log.debug("Closed before all was removed that this machine had before");
        }
    }

    private void clear(NeighbourContainer container) throws InterruptedException {
        Backoff trouble = Backoff.none(settings);
        while (true) {
            try {
                runtime.clear(container);
                return;
            } catch (ContainerRuntimeException e) {
                if (trouble.isFirst()) {
                    log.warn("Tasks wait: container {} of node {}, which is no more, can't be removed: {}",
                            container.container().id(), container.nodeId(), TaskStatusReporter.cut(e.reason()));
                }
                trouble = trouble.next();
                trouble.sleep();
            }
        }
    }

    private void settled() {
        settled = true;
        onSettled.run();
    }

    /** Interrupts the cleanup; the node's next agent repeats it. */
    @Override
    public void close() {
        clearing.interrupt();
    }
}
