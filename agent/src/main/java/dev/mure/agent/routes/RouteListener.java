package dev.mure.agent.routes;

import java.util.concurrent.CompletableFuture;

/** A component that directs traffic to tasks according to the managers' routes. */
public interface RouteListener {

    /**
     * Switches to these routes. The future completes when no new traffic uses older routes any more. Does not block.
     */
    CompletableFuture<Void> applyRoutes(RouteTable routes);
}
