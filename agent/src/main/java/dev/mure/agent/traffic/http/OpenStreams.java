package dev.mure.agent.traffic.http;

import io.netty.channel.EventLoop;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Tracks the upgraded connections and event streams of one event loop, on which all methods run. They never end by
 * themselves, so they are closed when their task blocks its successor.
 */
final class OpenStreams {
    private final EventLoop loop;
    private final Supplier<Set<String>> blockingTaskIds;
    private final Map<String, Set<ProxyExchange>> byTask = new HashMap<>();

    OpenStreams(EventLoop loop, Supplier<Set<String>> blockingTaskIds) {
        this.loop = loop;
        this.blockingTaskIds = blockingTaskIds;
    }

    void add(String taskId, ProxyExchange stream) {
        byTask.computeIfAbsent(taskId, _ -> new HashSet<>()).add(stream);
        if (blockingTaskIds.get().contains(taskId)) {
            loop.execute(this::closeBlocking); // Later, because the exchange is in the middle of a step.
        }
    }

    void remove(String taskId, ProxyExchange stream) {
        Set<ProxyExchange> streams = byTask.get(taskId);
        if (streams != null && streams.remove(stream) && streams.isEmpty()) {
            byTask.remove(taskId);
        }
    }

    void closeBlocking() {
        for (String taskId : blockingTaskIds.get()) {
            List.copyOf(byTask.getOrDefault(taskId, Set.of())).forEach(ProxyExchange::closeStream);
        }
    }
}
