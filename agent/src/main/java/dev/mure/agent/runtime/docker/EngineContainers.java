package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.ContainerConfig;
import com.github.dockerjava.api.model.ContainerMount;
import com.github.dockerjava.api.model.LogConfig;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.NeighbourContainer;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.docker.engine.ApiVersion;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.Refused;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import dev.mure.agent.runtime.docker.images.ImageDigests;
import dev.mure.agent.runtime.docker.images.ImagePuller;
import dev.mure.agent.runtime.docker.images.PulledImages;
import dev.mure.agent.runtime.docker.images.RegistryAccess;
import dev.mure.agent.runtime.docker.images.SharedPulls;
import dev.mure.node.registry.DockerLogins;
import dev.mure.node.registry.ImageName;
import dev.mure.node.registry.StoredLogin;
import dev.mure.v1.SlotKey;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Creates, starts and removes containers.
 *
 * <p>An image that the engine already has is used without contacting a registry. Containers are created from
 * {@code NAME:TAG@DIGEST} if the digest is known.
 */
final class EngineContainers {

    private static final Duration PULL_PROGRESS_LIMIT = Duration.ofMinutes(5);
    private static final Duration ASK_LIMIT = Duration.ofSeconds(20);
    private static final Duration WORK_LIMIT = Duration.ofSeconds(60);
    /** Timeout of a stop with the container's own grace period. If the container takes longer, the caller retries. */
    private static final Duration LONGEST_GRACE = Duration.ofMinutes(10);
    /** Maximum number of concurrent creates and starts; more would only slow each other down. */
    private static final int MAX_WORK = 8;
    /** Maximum number of pulls of one image for one container. */
    private static final int MAX_PULLS = 3;

    private static final int NOT_MODIFIED = 304;
    private static final int NOT_FOUND = 404;

    private final EngineConnection engine;
    private final DockerLogins logins;
    private final PulledImages pulled;
    private final ImageDigests digests;
    private final SharedPulls pulls;
    private final DockerFiles files;
    private final Semaphore work = new Semaphore(MAX_WORK, true);
    private volatile LogRotation logLimit = LogRotation.UNKNOWN;
    private volatile Rootless rootless = new Rootless(-1, false);

    /**
     * Caches whether the engine is rootless. Valid only until the next outage, after which another engine may have
     * replaced it.
     */
    private record Rootless(int losses, boolean is) {}

    EngineContainers(EngineConnection engine, DockerLogins logins, PulledImages pulled, ImageDigests digests,
            DockerFiles files, SharedPulls.Patience timeout) {
        this.engine = engine;
        this.logins = logins;
        this.pulled = pulled;
        this.digests = digests;
        this.pulls = new SharedPulls(new ImagePuller(engine, PULL_PROGRESS_LIMIT)::pull, timeout);
        this.files = files;
    }

    /**
     * Creates a container without starting it.
     *
     * @param onRegistryProblem called with the reason while the image's registry is unavailable
     */
    ExistingContainer make(NodeScope scope, ContainerRequest request, Consumer<String> registryTrouble)
            throws Refused, ContainerRuntimeException, InterruptedException {
        requireKnown(request);
        new EngineVolumes(engine).requireAsWanted(request);
        ImageName named = ImageName.parse(request.spec().getImage());
        ImageName image =
                exactly(request.imageDigest().map(named::pinnedTo).orElse(named), request.login(), registryTrouble);
        Optional<String> id = createUnlessImageIsMissing(image, scope, request);
        // An image prune may remove the image between the pull and the create.
        for (int tries = 0; id.isEmpty() && tries < MAX_PULLS; tries++) {
            pulls.pull(RegistryAccess.to(image, request.login(), logins), registryTrouble);
            image.digest().ifPresent(_ -> pulled.add(image, false));
            id = createUnlessImageIsMissing(image, scope, request);
        }
        ContainerRef made = new ContainerRef(request.taskId(), id.orElseThrow(() -> noSuchImage(image)));
        return new ExistingContainer(made, new ContainerState.Created(), new ContainerHealth.None(), image.digest(), List.of());
    }

    /** True if the engine is rootless, in which case its containers' addresses are meaningless on this host. */
    boolean areOfRootlessEngine() throws Refused, ContainerRuntimeException, InterruptedException {
        int losses = engine.losses();
        if (rootless.losses != losses) {
            rootless = new Rootless(losses,
                    EngineCapabilities.isRootless(engine.call("info", ASK_LIMIT, docker -> docker.infoCmd().exec())));
        }
        return rootless.is;
    }

    /** Starts a container; a no-op if it is already running. */
    void start(ContainerRef container, NetworkAttachments attachments) throws ContainerRuntimeException, InterruptedException {
        work.acquire();
        try {
            ContainerNetworks.connectFurther(engine, container, attachments);
            engine.run("start " + container.id(), WORK_LIMIT,
                    docker -> docker.startContainerCmd(container.id()).exec());
        } catch (Refused e) {
            if (e.status() != NOT_MODIFIED) { // 304 means that it is already running.
                throw startFailure(e);
            }
        } finally {
            work.release();
        }
    }

    /** Returns the containers of other nodes of the cluster. */
    List<NeighbourContainer> ofOthers(NodeScope own) throws ContainerRuntimeException, InterruptedException {
        try {
            return engine.call("list containers of others", ASK_LIMIT, docker -> docker.listContainersCmd()
                    .withShowAll(true)
                    .withLabelFilter(Map.of(ContainerLabels.CLUSTER, own.clusterId()))
                    .exec())
                    .stream()
                    .map(EngineContainers::neighbour)
                    .filter(container -> !container.nodeId().equals(own.nodeId()))
                    .toList();
        } catch (Refused e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    private static NeighbourContainer neighbour(Container container) {
        Map<String, String> labels = container.getLabels();
        String slot = labels.getOrDefault(ContainerLabels.SLOT, "");
        return new NeighbourContainer(labels.getOrDefault(ContainerLabels.NODE, ""),
                new ContainerRef(labels.getOrDefault(ContainerLabels.TASK, ""), container.getId()),
                SlotKey.newBuilder()
                        .setServiceId(labels.getOrDefault(ContainerLabels.SERVICE_ID, ""))
                        .setSlot(slot.matches("[0-9]{1,9}") ? Integer.parseInt(slot) : 0)
                        .build(),
                container.getMounts().stream()
                        .map(ContainerMount::getName)
                        .filter(name -> name != null && !EngineVolumes.isNameless(name))
                        .toList());
    }

    /** Stops a container with the grace period that it was created with. */
    void stopInItsTime(String id) throws ContainerRuntimeException, InterruptedException {
        try {
            engine.run("stop " + id, LONGEST_GRACE, docker -> docker.stopContainerCmd(id).exec());
        } catch (Refused e) {
            if (e.status() != NOT_MODIFIED && e.status() != NOT_FOUND) {
                throw EngineErrors.infrastructure(e);
            }
        }
    }

    /** Removes a container, if it exists, together with its anonymous volumes. */
    void remove(String id) throws ContainerRuntimeException, InterruptedException {
        try {
            engine.run("remove " + id, WORK_LIMIT,
                    docker -> docker.removeContainerCmd(id).withForce(true).withRemoveVolumes(true).exec());
        } catch (Refused e) {
            if (e.status() != NOT_FOUND) {
                throw EngineErrors.infrastructure(e);
            }
        }
    }

    private Optional<String> createUnlessImageIsMissing(ImageName image, NodeScope scope, ContainerRequest request)
            throws Refused, ContainerRuntimeException, InterruptedException {
        work.acquire();
        try {
            return Optional.of(create(image, scope, request));
        } catch (Refused e) {
            if (EngineErrors.isMissingImage(e.status(), e.reason())) {
                return Optional.empty();
            }
            throw e;
        } finally {
            work.release();
        }
    }

    /**
     * Creates a container with log rotation. The first container after an engine outage may have to be created twice;
     * see {@link LogRotation}.
     */
    private String create(ImageName image, NodeScope scope, ContainerRequest request)
            throws Refused, ContainerRuntimeException, InterruptedException {
        LogRotation known = logLimit;
        int losses = engine.losses();
        if (known.losses() == losses) {
            return create(image, scope, request, known.config());
        }
        String first = create(image, scope, request, Optional.empty());
        LogRotation found = LogRotation.of(losses, engine.call("inspect " + first, ASK_LIMIT,
                docker -> docker.inspectContainerCmd(first).exec().getHostConfig().getLogConfig()));
        if (!request.task().hasLogDriver()) { // A container with its own log driver reveals nothing about the engine's default.
            logLimit = found;
        }
        if (found.config().isEmpty()) {
            return first;
        }
        remove(first);
        return create(image, scope, request, found.config());
    }

    private String create(ImageName image, NodeScope scope, ContainerRequest request, Optional<LogConfig> log)
            throws Refused, ContainerRuntimeException, InterruptedException {
        Optional<ContainerConfig> config = DockerFiles.haveVariables(request)
                ? engine.call("inspect image " + image.reference(), ASK_LIMIT,
                        docker -> Optional.ofNullable(docker.inspectImageCmd(image.reference()).exec().getConfig()))
                : Optional.empty();
        UnaryOperator<CreateContainerCmd> addition = files.addition(request, config);
        boolean ofRootlessEngine = areOfRootlessEngine();
        return engine.call("create " + request.name(), WORK_LIMIT, docker -> addition.apply(ContainerCreateRequest
                .fill(docker.createContainerCmd(image.reference()), scope, request, log, ofRootlessEngine)).exec()
                .getId());
    }

    /**
     * Rejects mount options that the engine does not support. The managers check this too, but the engine may have been
     * downgraded since it was last described.
     */
    private void requireKnown(ContainerRequest request) throws Refused, ContainerRuntimeException, InterruptedException {
        if (request.spec().getMountsCount() > 0) {
            Optional<ApiVersion> version = engine.call("version", ASK_LIMIT, _ -> engine.version());
            Optional<String> unknown = EngineMounts.firstUnsupported(version, request.spec());
            if (unknown.isPresent()) {
                throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, unknown.get()
                        + " is not known to this container engine (API "
                        + version.map(ApiVersion::toString).orElse("unknown") + "): it would pass over it");
            }
        }
    }

    /**
     * Resolves a tag on this host, and pulls the image if necessary. Includes the registry digest if there is one, so
     * that the container matches the reported digest even if the tag moves.
     */
    private ImageName exactly(ImageName image, Optional<StoredLogin> login, Consumer<String> registryTrouble)
            throws Refused, ContainerRuntimeException, InterruptedException {
        if (image.digest().isPresent()) {
            return image;
        }
        Optional<ImageName> present = digests.presentForAll(image, pulled);
        for (int tries = 0; present.isEmpty() && tries < MAX_PULLS; tries++) {
            pulls.pull(RegistryAccess.to(image, login, logins), registryTrouble);
            present = digests.present(image);
            present.filter(found -> found.digest().isPresent()).ifPresent(found -> pulled.add(found, true));
        }
        return present.orElseThrow(() -> noSuchImage(image));
    }

    private static ContainerRuntimeException startFailure(Refused e) {
        if (EngineErrors.isMissingContainer(e.status(), e.reason())) {
            return EngineErrors.noSuchContainer(e);
        }
        return new ContainerRuntimeException(EngineErrors.isMissingNetwork(e.status(), e.reason())
                ? ContainerRuntimeException.Kind.NO_SUCH_NETWORK
                : EngineErrors.ofStart(e.status(), e.reason()), "starting container failed: " + e.reason(), e);
    }

    private static ContainerRuntimeException noSuchImage(ImageName image) {
        return new ContainerRuntimeException(ContainerRuntimeException.Kind.IMAGE, "No such image: " + image.reference());
    }
}
