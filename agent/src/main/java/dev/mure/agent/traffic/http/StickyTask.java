package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.ports.LoadBalancer;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.HexFormat;
import java.util.OptionalLong;
import java.util.SplittableRandom;

/**
 * Keeps a visitor's request on the task that responded last, which a cookie names by a hash. Hashing the visitor alone
 * would move visitors whenever a task is added. A visitor without that task goes to its own slot, so an update leaves
 * every task with the same share.
 */
final class StickyTask implements LoadBalancer.Affinity {
    private final Visitor visitor;
    /** Differs between services, which may share a host name. */
    private final String cookie;
    private final OptionalLong pinned;
    private final boolean slotVacant;
    private String avoidedTaskId = "";

    StickyTask(Visitor visitor, Route route, HttpHeaders request) {
        this.visitor = visitor;
        slotVacant = route.getSlotVacant();
        cookie = "mure_task_" + HexFormat.of().toHexDigits(route.getServiceId().hashCode());
        pinned = Visitor.readCookie(request, cookie);
    }

    @Override
    public boolean isPinned(RouteTarget task) {
        return pinned.isPresent() && pinned.getAsLong() == hash(0, task) && !task.getTaskId().equals(avoidedTaskId);
    }

    /** Uses rendezvous hashing, so that a visitor's concurrent requests select the same task on every node. */
    @Override
    public long rank(RouteTarget task) {
        if (task.getTaskId().equals(avoidedTaskId)) {
            return Long.MIN_VALUE;
        }
        // The slot decides the upper half, and the task the lower. The shift keeps it independent of Visitor.draw.
        long ofSlot = new SplittableRandom(visitor.id() + ((long) task.getSlot() << Integer.SIZE)).nextLong();
        return (ofSlot << Integer.SIZE) | (hash(visitor.id(), task) >>> Integer.SIZE);
    }

    /** Makes a retry prefer other tasks to the one that has dropped the request. */
    void avoid(RouteTarget task) {
        avoidedTaskId = task.getTaskId();
    }

    /** Sets only a cookie that has changed, because shared caches do not store a response that sets one. */
    void addCookie(HttpHeaders response, RouteTarget responder, boolean secure) {
        if (!slotVacant && !isPinned(responder)) {
            Visitor.setCookie(response, cookie, hash(0, responder), secure);
        }
    }

    /** Must be equal in all releases, because any node may get the next request. */
    private static long hash(long seed, RouteTarget task) {
        return new SplittableRandom(seed + task.getTaskId().hashCode()).nextLong();
    }
}
