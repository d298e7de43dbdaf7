package dev.mure.agent.routes;

import java.util.concurrent.CompletableFuture;

/** Passes something on to tasks as managers say. */
public interface RouteListener {

    /** Goes by these routes from now on; the answer is done when nothing new goes by older ones any more. Does not block. */
    CompletableFuture<Void> follow(RouteTable routes);
}
