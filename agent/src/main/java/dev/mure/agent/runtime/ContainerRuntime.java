package dev.mure.agent.runtime;

import dev.mure.agent.error.CodedError;
import dev.mure.agent.files.TaskFile;
import dev.mure.agent.runtime.images.ImageLoader;
import dev.mure.node.registry.ImageName;
import dev.mure.node.registry.StoredLogin;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.ImageFound;
import dev.mure.v1.PortConfig;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Runs containers. All methods block, are thread-safe, and throw {@link InterruptedException} when the calling thread
 * is interrupted. All except the {@code await} methods have their own timeout, after which they fail with
 * {@link ContainerRuntimeException.Kind#UNREACHABLE}.
 *
 * <p>A container outlives the agent: it runs until it exits, it is killed, or the host shuts down. Every
 * method is idempotent, and may be retried after an unknown outcome.
 */
public interface ContainerRuntime extends AutoCloseable {

    /** Queries the engine's version and capabilities. */
    RuntimeDescription describe() throws ContainerRuntimeException, InterruptedException;

    /** Checks only that the engine is reachable. */
    default void ping() throws ContainerRuntimeException, InterruptedException {
        RuntimeDescription _ = describe();
    }

    /** Returns all containers of that cluster and node, including exited ones, and no others. */
    List<ExistingContainer> listContainers(NodeScope scope) throws ContainerRuntimeException, InterruptedException;

    /** Returns the containers on this host that belong to other nodes of the cluster, including exited ones. */
    List<NeighbourContainer> listNeighbours(NodeScope scope) throws ContainerRuntimeException, InterruptedException;

    /**
     * Stops another node's container with the grace period that it was created with, and removes it. Succeeds if the
     * container is already gone.
     */
    void removeNeighbour(NeighbourContainer container) throws ContainerRuntimeException, InterruptedException;

    /** Returns the names of the volumes on this host, excluding anonymous volumes. */
    List<String> listVolumes() throws ContainerRuntimeException, InterruptedException;

    /** Returns those names, sorted, as they were last seen; empty while they are unknown. Does not block. */
    default Optional<List<String>> knownVolumes() {
        return Optional.empty();
    }

    /** Returns the container of a task, if it has one. */
    Optional<ExistingContainer> find(NodeScope scope, String taskId)
            throws ContainerRuntimeException, InterruptedException;

    /** True if the process belongs to the container, as far as the host can determine without calling the engine. */
    boolean isProcessOf(ContainerRef container, long pid);

    /**
     * Pulls the image if necessary, and creates the container. If the task already has a container, returns that one in
     * whatever state it is. After an interruption the container may exist; use {@link #find} to check.
     *
     * @param onRegistryProblem called with the reason while the image's registry is unavailable, and with
     *     {@link CodedError#NONE} once it is available; may be called repeatedly with the same value, and must not
     *     block
     * @throws ContainerRuntimeException REGISTRY if the registry is unavailable for so long that another node should
     *     try; IMAGE_NOT_LOADED if the spec has a pushed image that the engine lacks
     */
    ExistingContainer prepare(NodeScope scope, ContainerRequest request, Consumer<CodedError> onRegistryProblem)
            throws ContainerRuntimeException, InterruptedException;

    /** Prepares a container without reporting registry problems. */
    default ExistingContainer prepare(NodeScope scope, ContainerRequest request)
            throws ContainerRuntimeException, InterruptedException {
        return prepare(scope, request, _ -> {});
    }

    /**
     * Resolves an image's tag to its current digest ({@code sha256:…}) at the registry. The digest is empty if this
     * host has an image of that name that came from no registry, or if no digest is known.
     *
     * @param login credentials for the registry; empty to use the node's own
     * @param timeout for the registry's response
     * @throws ContainerRuntimeException IMAGE if every node would get the same error
     */
    ImageFound resolveDigest(String image, Optional<StoredLogin> login, Duration timeout)
            throws ContainerRuntimeException, InterruptedException;

    /**
     * Returns the platforms and volumes of an image without pulling it: from its registry if the name has a digest,
     * otherwise from this host. Empty if the host does not have the image, or if the runtime's images have no such
     * metadata.
     */
    default Optional<ImageDetails> describeImage(String image, Optional<StoredLogin> login, Duration timeout)
            throws ContainerRuntimeException, InterruptedException {
        return Optional.empty();
    }

    /** Returns the platforms and volumes of the image that a container was created from. */
    default Optional<ImageDetails> describeImageOf(ContainerRef container, Duration timeout)
            throws ContainerRuntimeException, InterruptedException {
        return Optional.empty();
    }

    /**
     * Starts a container that was observed as {@code Created}; a no-op if it is already running. Returns the
     * container's state afterwards: running, exited, or even removed.
     *
     * @param files the files of the container's request; passed again because they are held in memory, which a reboot
     *     clears
     * @param attachments the attachments of the container's request
     * @throws ContainerRuntimeException NO_SUCH_CONTAINER only if the container was removed before the start, and
     *     therefore never ran
     */
    ExistingContainer start(ContainerRef container, List<TaskFile> files, NetworkAttachments attachments)
            throws ContainerRuntimeException, InterruptedException;

    /** Starts a container without secrets, configs or networks. */
    default ExistingContainer start(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        return start(container, List.of(), NetworkAttachments.NONE);
    }

    /** Waits indefinitely until the container is not running. Never returns {@code Running} or {@code Created}. */
    ContainerState await(ContainerRef container) throws ContainerRuntimeException, InterruptedException;

    /**
     * Waits indefinitely until the health of a running container differs from {@code lastSeen}. Empty if the container
     * is not running. Use one thread per container: a runtime may run the checks only while a caller waits here.
     */
    Optional<ContainerHealth> awaitHealth(ContainerRef container, ContainerHealth lastSeen)
            throws ContainerRuntimeException, InterruptedException;

    /** Returns the last check of a container whose health is awaited; empty if it passed or none has ended yet. */
    default Optional<FailedCheck> lastFailedCheck(ContainerRef container)
            throws ContainerRuntimeException, InterruptedException {
        return Optional.empty();
    }

    /**
     * Waits indefinitely until an exited container is running again, which means that it was restarted externally.
     * Returns false if it can never run again.
     */
    boolean awaitRestart(ContainerRef container) throws ContainerRuntimeException, InterruptedException;

    /** Returns the client connections of a running container, if this host can observe them. */
    default Optional<OpenConnections> openConnections(ContainerRef container)
            throws ContainerRuntimeException, InterruptedException {
        return Optional.empty();
    }

    /** Returns the stop signal of a container that the agent is stopping; empty unless the container is running. */
    Optional<StopSignal> stopSignal(ContainerRef container) throws ContainerRuntimeException, InterruptedException;

    /** Kills the container, and returns when it is not running. Succeeds if the container has exited or is gone. */
    void kill(ContainerRef container) throws ContainerRuntimeException, InterruptedException;

    /**
     * Removes the container and its logs, and kills it first if it is running. Succeeds if the container is already
     * gone.
     */
    void remove(ContainerRef container) throws ContainerRuntimeException, InterruptedException;

    /** Deletes a volume and its data. No container may still use the volume. Succeeds if the volume does not exist. */
    void deleteVolume(String name) throws ContainerRuntimeException, InterruptedException;

    /** Returns the last {@code lines} lines of the container's output at most, oldest first. */
    List<String> logs(ContainerRef container, int lines) throws ContainerRuntimeException, InterruptedException;

    /** Returns the resource usage of those containers that are running and can be read within the timeout. */
    UsageSample sampleUsage(List<ContainerRef> containers, Duration timeout) throws InterruptedException;

    /** Returns access to the containers' logs and to command execution. */
    TaskAccess access();

    /**
     * Like {@link #start}, for a container that was prepared with {@link ContainerRequest#attached}: connects the run
     * to the main process from its first byte. The exit code of that connection only marks the end of the output.
     */
    ExistingContainer startAttached(ContainerRef container, List<TaskFile> files, NetworkAttachments attachments,
            AttachedRun run) throws ContainerRuntimeException, InterruptedException;

    /**
     * Returns the address at which this host reaches a port of the running container; the port number may differ. Empty
     * if the port is unreachable.
     *
     * @param port one of the {@code endpointPorts} of the container's request
     */
    Optional<InetSocketAddress> endpoint(ContainerRef container, PortConfig.Protocol protocol, int port)
            throws ContainerRuntimeException, InterruptedException;

    /**
     * Pulls an image that has a digest, unless the node has it. Tasks that need it meanwhile share the pull.
     *
     * @param platform empty for the node's own
     */
    default void pullIfMissing(ImageName image, String platform, Optional<StoredLogin> login)
            throws ContainerRuntimeException, InterruptedException {}

    /** Returns the images that were pulled for tasks. */
    default ImageStore images() {
        return ImageStore.NONE;
    }

    /** Returns the loader of pushed images; empty if the runtime cannot run them. */
    default Optional<ImageLoader> imageLoader() {
        return Optional.empty();
    }

    /** Returns access to the directories of volumes; empty if the runtime has no volumes. */
    default Optional<VolumeHost> volumeHost() {
        return Optional.empty();
    }

    /**
     * Sets the time from which failed health checks count. Earlier ones may have failed for lack of the agent's DNS
     * server. By default, all count.
     */
    default void countFailedChecksFrom(Instant time) {}

    /** True if the failure of a health check that began at the time counts. */
    default boolean countsFailedCheck(Instant began) {
        return true;
    }

    /** Releases connections and threads. Containers keep running. */
    @Override
    void close();

    /** True if a host path means the same to the runtime as to the agent. */
    default boolean sharesFileSystem() {
        return true;
    }
}
