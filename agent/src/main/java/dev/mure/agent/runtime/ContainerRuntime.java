package dev.mure.agent.runtime;

import dev.mure.agent.files.TaskFile;
import dev.mure.node.registry.StoredLogin;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.PortConfig;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Runs containers. All methods block, may be called from many threads, and end early with {@link InterruptedException} when the calling
 * thread is interrupted. All but those called {@code await} have a deadline of their own and then fail with {@link
 * ContainerRuntimeException.Kind#UNREACHABLE}.
 *
 * <p>A container outlives the agent: it ends by itself, by {@link #stop}, or with the machine. Every method may be repeated
 * after an unknown outcome: what is done already is left as it is.
 */
public interface ContainerRuntime extends AutoCloseable {

    /** Asks the engine who it is. */
    RuntimeDescription describe() throws ContainerRuntimeException, InterruptedException;

    /** Asks only whether it is there. */
    default void ping() throws ContainerRuntimeException, InterruptedException {
        RuntimeDescription _ = describe();
    }

    /** All containers of that cluster and node, ended ones included; never those of others. */
    List<ExistingContainer> inventory(NodeScope scope) throws ContainerRuntimeException, InterruptedException;

    /** The containers that other nodes of the cluster have on this machine, ended ones included. */
    List<NeighbourContainer> neighbours(NodeScope own) throws ContainerRuntimeException, InterruptedException;

    /** Stops a container of another node, with the grace that it was made with, and removes it. One that is gone counts as removed. */
    void clear(NeighbourContainer container) throws ContainerRuntimeException, InterruptedException;

    /** The names of the volumes on this machine; those that nobody gave one are left out. */
    List<String> volumes() throws ContainerRuntimeException, InterruptedException;

    /** The container of one task, if it has one. */
    Optional<ExistingContainer> find(NodeScope scope, String taskId) throws ContainerRuntimeException, InterruptedException;

    /** Whether that process is the container's, as far as this machine can tell without asking the engine. */
    boolean isProcessOf(ContainerRef container, long pid);

    /**
     * Makes the image present, by a pull if need be, and creates the container. When the task already has one, that is the
     * answer, whatever its state. After an interruption the container may exist: {@link #find} tells.
     *
     * @param registryTrouble
     *            told in one line why the image's registry gives nothing at the moment, and an empty one when it does; the same may be told
     *            again, and it must not block
     * @throws ContainerRuntimeException
     *             REGISTRY when that lasts so long that another node should try
     */
    ExistingContainer prepare(NodeScope scope, ContainerRequest request, Consumer<String> registryTrouble)
            throws ContainerRuntimeException, InterruptedException;

    /** The same where nobody wants to know what it waits for. */
    default ExistingContainer prepare(NodeScope scope, ContainerRequest request)
            throws ContainerRuntimeException, InterruptedException {
        return prepare(scope, request, _ -> {});
    }

    /**
     * Which image exactly the tag of a name means now: {@code sha256:…}, as its registry says. Empty if this machine has an image of that
     * name that came from no registry, or knows of none.
     *
     * @param login
     *            for the registry; empty: the node's own
     * @param limit
     *            for the registry's answer
     * @throws ContainerRuntimeException
     *             IMAGE when every node would hear the same
     */
    Optional<String> lookUpImage(String image, Optional<StoredLogin> login, Duration limit)
            throws ContainerRuntimeException, InterruptedException;

    /**
     * The platforms and volumes of an image, without pulling it: from its registry if it is named with a digest, else from this machine.
     * Empty if the machine does not have it, or if the runtime's images declare nothing of the kind.
     */
    default Optional<ImageDetails> describeImage(String image, Optional<StoredLogin> login, Duration limit)
            throws ContainerRuntimeException, InterruptedException {
        return Optional.empty();
    }

    /** The same for the image that a container was created from. */
    default Optional<ImageDetails> describeImageOf(ContainerRef container, Duration limit)
            throws ContainerRuntimeException, InterruptedException {
        return Optional.empty();
    }

    /**
     * Starts a container that was seen {@code Created}. One that runs already is left as it is. Answers with what it is then:
     * running, ended, or even gone.
     *
     * @param files
     *            those of its request: they are in memory, which the machine may have lost since
     * @param attachments
     *            those of its request
     * @throws ContainerRuntimeException
     *             NO_SUCH_CONTAINER only when it was gone before, so that it never ran
     */
    ExistingContainer start(ContainerRef container, List<TaskFile> files, NetworkAttachments attachments)
            throws ContainerRuntimeException, InterruptedException;

    /** Starts one without secrets, configs and networks. */
    default ExistingContainer start(ContainerRef container) throws ContainerRuntimeException, InterruptedException {
        return start(container, List.of(), NetworkAttachments.NONE);
    }

    /** Waits, as long as it takes, until the container does not run. Never answers {@code Running} or {@code Created}. */
    ContainerState await(ContainerRef container) throws ContainerRuntimeException, InterruptedException;

    /**
     * Waits, as long as it takes, until the health of a running container is another one than {@code seen}. Empty when the
     * container does not run. One thread per container: a runtime may do the checks only while somebody waits here.
     */
    Optional<ContainerHealth> awaitHealth(ContainerRef container, ContainerHealth seen) throws ContainerRuntimeException, InterruptedException;

    /**
     * Waits, as long as it takes, until a container that had ended runs again, which somebody else must have done. False when it never
     * will.
     */
    boolean awaitRestart(ContainerRef container) throws ContainerRuntimeException, InterruptedException;

    /** What clients have open with the program of a running container, if this machine can tell. */
    default Optional<OpenConnections> openConnections(ContainerRef container)
            throws ContainerRuntimeException, InterruptedException {
        return Optional.empty();
    }

    /**
     * Asks the container to end with its stop signal, and kills it when it still runs after {@code grace}. When this
     * returns, it does not run. A container that is gone counts as stopped.
     */
    void stop(ContainerRef container, Duration grace) throws ContainerRuntimeException, InterruptedException;

    /** Removes the container and its output; kills it when it runs. A container that is gone counts as removed. */
    void remove(ContainerRef container) throws ContainerRuntimeException, InterruptedException;

    /** Deletes a volume with its data, which no container may have any more. One that is not there counts as deleted. */
    void deleteVolume(String name) throws ContainerRuntimeException, InterruptedException;

    /** The last lines that the container wrote, oldest first; at most {@code lines}. */
    List<String> logs(ContainerRef container, int lines) throws ContainerRuntimeException, InterruptedException;

    /** What those of the containers use that run, as far as that is found out within the limit. */
    UsageSample measure(List<ContainerRef> containers, Duration limit) throws InterruptedException;

    /** What people may do with its containers. */
    TaskAccess access();

    /**
     * Where this machine reaches a port that the running container listens on; it may be another one outside. Empty if there is no way.
     *
     * @param port
     *            one of its request's {@code endpointPorts}
     */
    Optional<InetSocketAddress> endpoint(ContainerRef container, PortConfig.Protocol protocol, int port)
            throws ContainerRuntimeException, InterruptedException;

    /** The images that it got for tasks. */
    default ImageStore images() {
        return ImageStore.NONE;
    }

    /** Lets go of connections and threads. Containers go on. */
    @Override
    void close();
}
