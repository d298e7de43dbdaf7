package dev.mure.agent.runtime;

import java.util.List;

/** Images that a runtime got for tasks, and could get again. */
public interface ImageStore {

    /** Of a runtime whose images are not its own. */
    ImageStore NONE = new ImageStore() {
        @Override
        public List<String> pulled() {
            return List.of();
        }

        @Override
        public boolean remove(String image) {
            return false;
        }
    };

    /** {@code NAME[:TAG]@sha256:…} of each, the one that was got first at the beginning. */
    List<String> pulled();

    /**
     * Removes one of these, unless a container uses it.
     *
     * @return whether it is gone
     */
    boolean remove(String image) throws ContainerRuntimeException, InterruptedException;
}
