package dev.mure.agent.traffic.ports;

import dev.mure.agent.routes.NodeProbes;
import dev.mure.agent.routes.RouteTable;
import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.v1.RouteTarget;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.AttributeKey;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Tracks the connections to tasks on other nodes, and resets those whose task was replaced and whose node is dead. The
 * kernel would give up on them only after minutes. Thread-safe.
 */
public final class RemoteConnections {

    private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(1);
    private static final AttributeKey<RouteTarget> TASK = AttributeKey.valueOf("task");

    private final EventLoop loop;
    private final Supplier<RouteTable> routes;
    private final NodeProbes probes;
    private final ChannelGroup channels;
    private final AtomicBoolean sweepScheduled = new AtomicBoolean();

    // Confined to the loop.
    private Optional<RouteTable> swept = Optional.empty();
    private Set<String> currentTaskIds = Set.of();

    /** @param loop runs the sweeps, while there are connections */
    public RemoteConnections(EventLoop loop, Supplier<RouteTable> routes, NodeProbes probes) {
        this.loop = loop;
        this.routes = routes;
        this.probes = probes;
        channels = new DefaultChannelGroup(loop);
    }

    /** Tracks a channel until it is closed or removed. */
    void add(Channel channel, RouteTarget task) {
        channel.attr(TASK).set(task);
        channels.add(channel);
        scheduleSweep();
    }

    void remove(Channel channel) {
        channels.remove(channel);
    }

    /** Has the task's node probed, and returns true if it is known to be dead. Does not block. */
    boolean checkNode(RouteTarget task) {
        return probes.check(task.getNodeId(), routes.get().trafficAddressOf(task));
    }

    /** Has the task's node avoided until it responds to a probe. Does not block. */
    void onConnectFailed(RouteTarget task) {
        probes.suspect(task.getNodeId(), routes.get().trafficAddressOf(task));
    }

    private void scheduleSweep() {
        if (!sweepScheduled.getAndSet(true) && !loop.isShuttingDown()) {
            var _ = loop.schedule(this::sweep, SWEEP_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private void sweep() {
        sweepScheduled.set(false);
        RouteTable table = routes.get();
        if (!swept.equals(Optional.of(table))) {
            currentTaskIds = table.currentTasks().stream().map(RouteTarget::getTaskId).collect(Collectors.toSet());
        }
        swept = Optional.of(table);
        for (Channel channel : channels) {
            RouteTarget task = channel.attr(TASK).get();
            if (!currentTaskIds.contains(task.getTaskId()) && checkNode(task)) {
                channel.eventLoop().execute(() -> ProxyChannels.reset(channel));
            }
        }
        if (!channels.isEmpty()) {
            scheduleSweep();
        }
    }
}
