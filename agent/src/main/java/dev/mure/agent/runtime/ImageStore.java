package dev.mure.agent.runtime;

import java.util.List;

/** The images that a runtime pulled for tasks and could pull again. */
public interface ImageStore {

    /** For a runtime that does not manage its images. */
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

    /** Returns each image as {@code NAME[:TAG]@sha256:…}, oldest pull first. */
    List<String> pulled();

    /**
     * Removes a pulled image, unless a container uses it.
     *
     * @return true if the image is gone
     */
    boolean remove(String image) throws ContainerRuntimeException, InterruptedException;
}
