package dev.mure.agent.network;

import java.util.concurrent.CompletableFuture;

/** Whether the kernel brings to the agent what tasks answer to clients from whose addresses it called them. */
public interface TransparentReturnPath {

    /** Of a machine that does not. */
    TransparentReturnPath NONE = new TransparentReturnPath() {

        @Override
        public boolean comeBack() {
            return false;
        }

        @Override
        public int mended() {
            return 0;
        }

        @Override
        public CompletableFuture<Void> look() {
            return CompletableFuture.completedFuture(null);
        }
    };

    boolean comeBack();

    /** How often something of it was missing, because another program had removed it. */
    int mended();

    /** Looks whether something is, and puts it back. */
    CompletableFuture<Void> look();
}
