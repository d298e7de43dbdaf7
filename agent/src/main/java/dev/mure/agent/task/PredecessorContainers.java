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
 * What other nodes of the cluster have on the machine of a new one. Managers say which of them are no more; no task starts before the containers
 * of these have ended, or two programs might write to one volume.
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
     * Does not look yet.
     *
     * @param settled
     *            whether that was done when the node joined
     */
    PredecessorContainers(ContainerRuntime runtime, SupervisionSettings settings, boolean settled, Runnable onSettled) {
        this.runtime = runtime;
        this.settings = settings;
        this.settled = settled;
        this.onSettled = onSettled;
    }

    /** Whether tasks may start. */
    boolean areSettled() {
        return settled;
    }

    /** Finds out what is there. */
    void look(NodeScope ours) throws ContainerRuntimeException, InterruptedException {
        if (!settled && !known) {
            found = runtime.neighbours(ours);
            volumes = found.isEmpty() ? List.of() : runtime.volumes();
            known = true;
        }
    }

    /** What managers are asked about; none when they have answered. */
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

    /** The volumes of this machine, while there are neighbours to ask about. */
    public List<String> volumes() {
        return settled ? List.of() : volumes;
    }

    /** The managers' answer. Does not block. */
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

    /** The next agent of the node asks again. */
    @Override
    public void close() {
        clearing.interrupt();
    }
}
