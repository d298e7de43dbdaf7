package dev.mure.agent.runtime;

import dev.mure.v1.Assignment;

/** Prepares the node's networks for a container. */
public interface NetworkAccess {

    /** For a node that participates in no networks. */
    NetworkAccess NONE = task -> {
        if (task.getAddressesCount() == 0) {
            return NetworkAttachments.NONE;
        }
        throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                "this node does not support networks");
    };

    /**
     * Blocks until the task's networks are ready. Must be called before the container is created, and again before it
     * starts.
     */
    NetworkAttachments attach(Assignment task) throws ContainerRuntimeException, InterruptedException;

    /**
     * Blocks, for a limited time, while the kernel may still forward traffic to tasks by the rules of an earlier agent.
     * Must be called before a container that receives traffic is stopped.
     */
    default void awaitCurrentRoutes() throws InterruptedException {}

    /** Reports that a network has disappeared from the engine, so that it is recreated soon. Does not block. */
    default void onNetworkMissing() {}

    /** Reports that a container with attachments has started. Does not block. */
    default void onContainerStarted() {}
}
