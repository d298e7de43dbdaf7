package dev.mure.agent.network;

import java.util.concurrent.CompletableFuture;

/**
 * The kernel configuration that routes a task's replies back to the agent when the agent has connected with the
 * client's source address.
 */
public interface TransparentReturnPath {

    /** For a host without a return path. */
    TransparentReturnPath NONE = new TransparentReturnPath() {

        @Override
        public boolean isActive() {
            return false;
        }

        @Override
        public int repairCount() {
            return 0;
        }

        @Override
        public CompletableFuture<Void> repair() {
            return CompletableFuture.completedFuture(null);
        }
    };

    boolean isActive();

    /**
     * Returns how often the configuration was restored because a part was missing, as when another process has removed
     * it.
     */
    int repairCount();

    /** Checks the configuration and restores missing parts. */
    CompletableFuture<Void> repair();
}
