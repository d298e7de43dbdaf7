package dev.mure.agent.traffic.http;

import io.netty.handler.codec.http.HttpRequest;
import org.jspecify.annotations.Nullable;

/** What one request holds of the {@link HttpBudget}. */
final class RequestCharge {
    private final HttpBudget budget;
    /** 0 if the budget had no room, or once it is released. */
    private long cost;
    private @Nullable String service;

    RequestCharge(HttpBudget budget, HttpRequest request) {
        this.budget = budget;
        long estimate = HttpBudget.costOf(request);
        cost = budget.heap.tryAcquire(estimate) ? estimate : 0;
    }

    boolean isAdmitted() {
        return cost > 0;
    }

    /** Counts the request towards this service's share, or returns false if that is used up. */
    boolean tryAttribute(String serviceName) {
        service = budget.tryAttribute(serviceName, cost) ? serviceName : null;
        return service != null;
    }

    /** Idempotent. */
    void release() {
        if (service != null) {
            budget.releaseAttributed(service, cost);
            service = null;
        }
        budget.heap.release(cost);
        cost = 0;
    }
}
