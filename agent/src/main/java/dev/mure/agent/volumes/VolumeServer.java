package dev.mure.agent.volumes;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.traffic.tunnel.TunnelStream;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumeStreamRequest;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Admits the streams that a {@code serve} order allows, and closes them when the order ends. */
final class VolumeServer {

    private static final Logger log = LoggerFactory.getLogger(VolumeServer.class);

    /** A reader uses one stream at a time, but may reconnect before its previous stream has timed out here. */
    private static final int MAX_STREAMS_PER_ORDER = 4;

    private final VolumeDirectories volumes;
    private final BackupStore backups;
    private final BeforeCommand before;
    private final GroupBarriers barriers;
    private final VolumeSettings settings;
    private final ToolProcess.Check supported;

    // Guarded by this.
    private List<VolumeOrder> orders = List.of();
    private final Set<Admitted> streams = new HashSet<>();
    private Optional<Thread> expiry = Optional.empty();

    private record Admitted(VolumeOrder order, TunnelStream stream, Thread thread) {}

    VolumeServer(VolumeDirectories volumes, BackupStore backups, BeforeCommand before, VolumeSettings settings,
            ToolProcess.Check supported) {
        this.volumes = volumes;
        this.backups = backups;
        this.before = before;
        this.barriers = new GroupBarriers(volumes);
        this.settings = settings;
        this.supported = supported;
    }

    /** Replaces the orders. Does not block. */
    synchronized void apply(List<VolumeOrder> latest) {
        expiry.ifPresent(Thread::interrupt);
        expiry = Optional.empty();
        orders = latest.stream().filter(VolumeOrder::hasServe).toList();
        for (Admitted admitted : streams) {
            if (orders.stream().noneMatch(order -> allows(order, admitted.order().getServe().getReaderNodeId(),
                    admitted.order().getOperationId(), admitted.order().getVolume()))) {
                admitted.stream().close();
                admitted.thread().interrupt();
            }
        }
        barriers.apply(orders);
    }

    private static boolean allows(VolumeOrder order, String nodeId, String operationId, String volume) {
        return order.getServe().getReaderNodeId().equals(nodeId) && order.getOperationId().equals(operationId)
                && order.getVolume().equals(volume);
    }

    /** Stops serving unless a manager repeats the orders in time, because they may have been withdrawn. */
    synchronized void onSessionEnded() {
        if (expiry.isEmpty() && !orders.isEmpty()) {
            expiry = Optional.of(Thread.ofVirtual().name("volume-orders-expiry").start(this::expire));
        }
    }

    private void expire() {
        try {
            Thread.sleep(settings.sessionTimeout());
            synchronized (this) {
                if (!Thread.currentThread().isInterrupted()) {
                    log.warn("No longer serving volumes: this node has no session with a manager");
                    apply(List.of());
                }
            }
        } catch (InterruptedException e) {
            log.debug("The volume orders were confirmed");
        }
    }

    synchronized Optional<String> accept(String nodeId, VolumeStreamRequest request, TunnelStream stream) {
        for (VolumeOrder order : orders) {
            if (allows(order, nodeId, request.getOperationId(), request.getVolume())) {
                if (streams.stream().filter(open -> open.order().equals(order)).count() >= MAX_STREAMS_PER_ORDER) {
                    return Optional.of("too many streams are open for the volume");
                }
                Thread thread = Thread.ofVirtual().name("serve-" + order.getVolume()).start(() -> serve(order, stream));
                streams.add(new Admitted(order, stream, thread));
                return Optional.empty();
            }
        }
        return Optional.of(AgentVolumes.NO_ORDER);
    }

    private void serve(VolumeOrder order, TunnelStream stream) {
        try (VolumeChannel channel =
                new VolumeChannel(stream, order.getServe().getReaderNodeId(), settings.peerTimeout())) {
            try {
                supported.run();
                VolumeOrderRunner.requireValidName(order.getVolume());
                new ServedStream(volumes, backups, barriers, settings, order, channel).run(before);
            } catch (IOException | ContainerRuntimeException e) {
                log.info("Volume {}: not served: {}", order.getVolume(), VolumeException.of(e).reason());
                channel.fail(VolumeException.of(e));
            } catch (RuntimeException e) {
                log.error("Volume {}: internal error while serving it", order.getVolume(), e);
                channel.fail(VolumeException.of(e));
            } catch (InterruptedException e) {
                log.info("Volume {}: no longer served", order.getVolume());
            }
        } finally {
            synchronized (this) {
                streams.removeIf(admitted -> admitted.stream().equals(stream));
            }
        }
    }
}
