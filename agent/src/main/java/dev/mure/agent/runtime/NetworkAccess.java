package dev.mure.agent.runtime;

import dev.mure.v1.Assignment;

/** Has ready what a container needs of its node's networks. */
public interface NetworkAccess {

    /** Of a node that takes part in none. */
    NetworkAccess NONE = task -> {
        if (task.getAddressesCount() == 0) {
            return NetworkAttachments.NONE;
        }
        throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, "this node takes part in no networks");
    };

    /** To be called before the task's container is made and again before it starts. Blocks while that lasts. */
    NetworkAttachments attach(Assignment task) throws ContainerRuntimeException, InterruptedException;

    /** The engine lacks one that it had: it is made anew soon. Does not block. */
    default void missing() {}

    /** A container with attachments has started. Does not block. */
    default void started() {}
}
