package dev.mure.agent.runtime;

import dev.mure.v1.ForeignWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Access to the directories of an engine's volumes, and to the containers that mount them. */
public interface VolumeHost {

    /** The {@link #problem} until the engine has described itself. */
    String NOT_DESCRIBED = "its container engine has not answered yet";
    /** The label of a mirror. It has the id of the mirror's node, because nodes may share an engine. */
    String MIRROR_LABEL = "dev.mure.mirror.node";

    /**
     * A volume of the engine.
     *
     * @param data the directory with its files; empty if a plugin or driver options determine where they are
     */
    record EngineVolume(String name, Optional<Path> data, Map<String, String> labels) {}

    /**
     * A running or paused container that mounts a volume.
     *
     * @param nodeId empty if the container is not a task
     */
    record VolumeUser(ContainerRef container, String name, String nodeId, boolean paused) {}

    /**
     * A writable mount of a running or paused container.
     *
     * @param source a volume's name, or a host path
     */
    record ForeignMount(ForeignWriter writer, String source) {}

    /** A pause of containers, which ends at its limit whatever happens to the agent. */
    interface ContainerPause extends AutoCloseable {

        /** Returns true if the pause has ended before {@link #end}. */
        boolean isOver();

        /** Resumes the containers, and returns the duration of the pause; empty if it had ended earlier. */
        Optional<Duration> end() throws InterruptedException;

        /** Resumes the containers, unless that is done. */
        @Override
        void close();
    }

    /** Returns why the agent cannot read and write volumes, with what to do; empty if it can. Does not block. */
    String problem();

    /** Returns the directory that holds the volumes. Valid only if there is no {@link #problem}. */
    Path directory();

    /** Returns the host's UID:GID of root in a container; empty if unknown. Does not block. */
    String containerRoot();

    Optional<EngineVolume> find(String name) throws ContainerRuntimeException, InterruptedException;

    List<EngineVolume> list() throws ContainerRuntimeException, InterruptedException;

    /** Creates a volume, or returns the existing one. */
    EngineVolume create(String name, Map<String, String> labels) throws ContainerRuntimeException, InterruptedException;

    /** Deletes a volume that no container mounts. Succeeds if it does not exist. */
    void delete(String name) throws ContainerRuntimeException, InterruptedException;

    /** Returns the containers that can write to the volume now or after a pause, sorted by name. */
    List<VolumeUser> users(String name) throws ContainerRuntimeException, InterruptedException;

    /** Returns the writable mounts of all containers but the node's own tasks, sorted by container name. */
    List<ForeignMount> foreignMounts(String nodeId) throws ContainerRuntimeException, InterruptedException;

    /** Pauses running containers for at most the limit. */
    ContainerPause pause(List<ContainerRef> containers, Duration limit)
            throws ContainerRuntimeException, InterruptedException;

    /** Resumes a container. Succeeds if it is not paused, or is gone. */
    void resume(String containerId) throws ContainerRuntimeException, InterruptedException;

    /** Returns true if a pause of the container lasted beyond the given {@link System#nanoTime}. Does not block. */
    boolean wasPausedSince(ContainerRef container, long nanoTime);
}
