package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.ports.LoadBalancer;
import dev.mure.v1.RouteTarget;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.HexFormat;
import java.util.OptionalLong;
import java.util.SplittableRandom;

/**
 * Keeps a visitor's request on the task that responded last, which a cookie names by a hash. Hashing the visitor alone
 * would move visitors whenever a task is added.
 */
final class StickyTask implements LoadBalancer.Affinity {
    private final Visitor visitor;
    /** Differs between services, which may share a host name. */
    private final String cookie;
    private final OptionalLong pinned;
    private String avoidedTaskId = "";

    StickyTask(Visitor visitor, String serviceId, HttpHeaders request) {
        this.visitor = visitor;
        cookie = "mure_task_" + HexFormat.of().toHexDigits(serviceId.hashCode());
        pinned = Visitor.readCookie(request, cookie);
    }

    @Override
    public boolean isPinned(RouteTarget task) {
        return pinned.isPresent() && pinned.getAsLong() == hash(0, task) && !task.getTaskId().equals(avoidedTaskId);
    }

    /** Uses rendezvous hashing, so that a visitor's concurrent requests select the same task on every node. */
    @Override
    public long rank(RouteTarget task) {
        return task.getTaskId().equals(avoidedTaskId) ? Long.MIN_VALUE : hash(visitor.id(), task);
    }

    /** Makes a retry prefer other tasks to the one that has dropped the request. */
    void avoid(RouteTarget task) {
        avoidedTaskId = task.getTaskId();
    }

    /** Sets only a cookie that has changed, because shared caches do not store a response that sets one. */
    void addCookie(HttpHeaders response, RouteTarget responder, boolean secure) {
        if (!isPinned(responder)) {
            Visitor.setCookie(response, cookie, hash(0, responder), secure);
        }
    }

    /** Must be equal in all releases, because any node may get the next request. */
    private static long hash(long seed, RouteTarget task) {
        return new SplittableRandom(seed + task.getTaskId().hashCode()).nextLong();
    }
}
