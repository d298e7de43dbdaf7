package dev.mure.agent.runtime.docker;

import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.model.LogConfig;
import dev.mure.agent.error.CodedError;
import dev.mure.agent.runtime.ContainerHealth;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.ContainerState;
import dev.mure.agent.runtime.ExistingContainer;
import dev.mure.agent.runtime.LogRetention;
import dev.mure.agent.runtime.NeighbourContainer;
import dev.mure.agent.runtime.NetworkAttachments;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.docker.engine.ApiVersion;
import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.engine.EngineConnection.EngineApiException;
import dev.mure.agent.runtime.docker.engine.EngineErrors;
import dev.mure.agent.runtime.docker.engine.InspectedContainer;
import dev.mure.agent.runtime.docker.engine.ListedContainer;
import dev.mure.agent.runtime.docker.engine.ProcessConfig;
import dev.mure.agent.runtime.docker.images.DockerImageLoader;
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

    private static final Duration PULL_PROGRESS_TIMEOUT = Duration.ofMinutes(5);
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration OPERATION_TIMEOUT = Duration.ofSeconds(60);
    /** Timeout of a stop with the container's own grace period. If the container takes longer, the caller retries. */
    private static final Duration STOP_TIMEOUT = Duration.ofMinutes(10);
    /** Maximum number of concurrent creates and starts; more would only slow each other down. */
    private static final int MAX_CONCURRENT_OPERATIONS = 8;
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
    private final Semaphore permits = new Semaphore(MAX_CONCURRENT_OPERATIONS, true);
    private volatile LogRotation logRotation = LogRotation.UNKNOWN;
    private volatile RootlessCache rootlessCache = new RootlessCache(-1, false);

    /**
     * Caches whether the engine is rootless. Valid only until the next outage, after which another engine may have
     * replaced it.
     */
    private record RootlessCache(int outages, boolean isRootless) {}

    EngineContainers(EngineConnection engine, DockerLogins logins, PulledImages pulled, ImageDigests digests,
            DockerFiles files, SharedPulls.RetryPolicy pullTimeouts) {
        this.engine = engine;
        this.logins = logins;
        this.pulled = pulled;
        this.digests = digests;
        this.pulls = new SharedPulls(new ImagePuller(engine, PULL_PROGRESS_TIMEOUT)::pull, pullTimeouts);
        this.files = files;
    }

    /**
     * Creates a container without starting it.
     *
     * @param onRegistryProblem called with the reason while the image's registry is unavailable
     */
    ExistingContainer prepare(NodeScope scope, ContainerRequest request, Consumer<CodedError> onRegistryProblem)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        requireSupportedMounts(request);
        new EngineVolumes(engine).requireMatchingDrivers(request);
        if (!request.spec().getPushedImage().isEmpty()) {
            return createFromPushedImage(scope, request);
        }
        ImageName requested = ImageName.parse(request.spec().getImage());
        ImageName image =
                resolveImage(request.imageDigest().map(requested::pinnedTo).orElse(requested), request,
                        onRegistryProblem);
        Optional<String> id = createUnlessImageIsMissing(image, scope, request);
        // An image prune may remove the image between the pull and the create.
        for (int attempts = 0; id.isEmpty() && attempts < MAX_PULLS; attempts++) {
            pull(image, request, onRegistryProblem);
            image.digest().ifPresent(_ -> pulled.add(image, false));
            id = createUnlessImageIsMissing(image, scope, request);
        }
        ContainerRef created = new ContainerRef(request.taskId(), id.orElseThrow(() -> noSuchImage(image)));
        return new ExistingContainer(created, new ContainerState.Created(), new ContainerHealth.None(), image.digest(),
                List.of());
    }

    void pullIfMissing(ImageName image, String platform, Optional<StoredLogin> login)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        if (digests.findLocal(image).isEmpty()) {
            pulls.pull(RegistryAccess.of(image, login, logins).forPlatform(platform), _ -> {});
            pulled.add(image, false);
        }
    }

    /** Never pulls, and reports no digest: the spec already pins the content. */
    private ExistingContainer createFromPushedImage(NodeScope scope, ContainerRequest request)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        ImageName image = DockerImageLoader.nameOf(request.spec().getPushedImage());
        String id = createUnlessImageIsMissing(image, scope, request)
                .orElseThrow(() -> new ContainerRuntimeException(ContainerRuntimeException.Kind.IMAGE_NOT_LOADED,
                        "the engine does not have the pushed image " + request.spec().getImage()));
        return new ExistingContainer(new ContainerRef(request.taskId(), id), new ContainerState.Created(),
                new ContainerHealth.None(), Optional.empty(), List.of());
    }

    /** True if the engine is rootless, in which case its containers' addresses are meaningless on this host. */
    boolean isEngineRootless() throws EngineApiException, ContainerRuntimeException, InterruptedException {
        int outages = engine.unreachableCount();
        if (rootlessCache.outages != outages) {
            rootlessCache = new RootlessCache(outages,
                    engine.query(QUERY_TIMEOUT).info().isRootless());
        }
        return rootlessCache.isRootless;
    }

    /** Starts a container; a no-op if it is already running. */
    void start(ContainerRef container, NetworkAttachments attachments)
            throws ContainerRuntimeException, InterruptedException {
        permits.acquire();
        try {
            ContainerNetworks.connectAdditional(engine, container, attachments);
            engine.run("start " + container.id(), OPERATION_TIMEOUT,
                    docker -> docker.startContainerCmd(container.id()).exec());
        } catch (EngineApiException e) {
            if (e.status() != NOT_MODIFIED) { // 304 means that it is already running.
                throw startFailure(e);
            }
        } finally {
            permits.release();
        }
    }

    /** Returns the containers of other nodes of the cluster. */
    List<NeighbourContainer> listNeighbours(NodeScope scope) throws ContainerRuntimeException, InterruptedException {
        try {
            return engine.query(QUERY_TIMEOUT).containersWith(Map.of(ContainerLabels.CLUSTER, scope.clusterId()))
                    .stream()
                    .map(EngineContainers::neighbour)
                    .filter(container -> !container.nodeId().equals(scope.nodeId()))
                    .toList();
        } catch (EngineApiException e) {
            throw EngineErrors.infrastructure(e);
        }
    }

    private static NeighbourContainer neighbour(ListedContainer container) {
        String slot = container.label(ContainerLabels.SLOT);
        return new NeighbourContainer(container.label(ContainerLabels.NODE),
                new ContainerRef(container.label(ContainerLabels.TASK), container.id()),
                SlotKey.newBuilder()
                        .setServiceId(container.label(ContainerLabels.SERVICE_ID))
                        .setSlot(slot.matches("[0-9]{1,9}") ? Integer.parseInt(slot) : 0)
                        .build(),
                container.mounts().stream()
                        .map(ListedContainer.MountPoint::volume)
                        .filter(name -> !name.isEmpty() && !EngineVolumes.isAnonymous(name))
                        .toList());
    }

    /** Stops a container with the grace period that it was created with. */
    void stopWithOwnGracePeriod(String id) throws ContainerRuntimeException, InterruptedException {
        try {
            engine.run("stop " + id, STOP_TIMEOUT, docker -> docker.stopContainerCmd(id).exec());
        } catch (EngineApiException e) {
            if (e.status() != NOT_MODIFIED && e.status() != NOT_FOUND) {
                throw EngineErrors.infrastructure(e);
            }
        }
    }

    /** Removes a container, if it exists, together with its anonymous volumes. */
    void remove(String id) throws ContainerRuntimeException, InterruptedException {
        try {
            engine.run("remove " + id, OPERATION_TIMEOUT,
                    docker -> docker.removeContainerCmd(id).withForce(true).withRemoveVolumes(true).exec());
        } catch (EngineApiException e) {
            if (e.status() != NOT_FOUND) {
                throw EngineErrors.infrastructure(e);
            }
        }
    }

    private Optional<String> createUnlessImageIsMissing(ImageName image, NodeScope scope, ContainerRequest request)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        permits.acquire();
        try {
            requireRelabelledSources(image, scope, request);
            return Optional.of(create(image, scope, new TakenOverVolumes(engine).addTo(request, scope, image)));
        } catch (EngineApiException e) {
            if (EngineErrors.isMissingImage(e.status(), e.reason())) {
                return Optional.empty();
            }
            throw e;
        } finally {
            permits.release();
        }
    }

    /**
     * Has the engine reject a missing source of a relabelled mount, for which it would otherwise create a directory. It
     * checks only ordinary mounts, so the container is first created with those.
     */
    private void requireRelabelledSources(ImageName image, NodeScope scope, ContainerRequest request)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        if (!EngineMounts.relabelledBinds(request.spec()).isEmpty()) {
            remove(create(image, scope, request.withSpec(EngineMounts.withoutRelabelling(request.spec())),
                    Optional.empty()));
        }
    }

    /**
     * Creates a container with log rotation. The first container after an engine outage may have to be created twice;
     * see {@link LogRotation}.
     */
    private String create(ImageName image, NodeScope scope, ContainerRequest request)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        LogRotation cached = logRotation;
        int outages = engine.unreachableCount();
        if (cached.outages() == outages || request.attached().isPresent()) {
            return create(image, scope, request, cached.config());
        }
        // Only a container without a log driver of its own reveals the engine's default.
        String firstId = create(image, scope, request.withoutLogDriver(), Optional.empty());
        LogRotation detected;
        try {
            detected = LogRotation.of(outages, engine.query(QUERY_TIMEOUT).container(firstId).logging());
        } catch (EngineApiException e) {
            remove(firstId); // A task that is rejected has no container.
            throw e;
        }
        logRotation = detected;
        if (detected.config().isEmpty() && !request.task().hasLogDriver()) {
            return firstId;
        }
        remove(firstId);
        return create(image, scope, request, detected.config());
    }

    private String create(ImageName image, NodeScope scope, ContainerRequest request, Optional<LogConfig> logConfig)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        Optional<ProcessConfig> config = DockerFiles.hasSecretVariables(request)
                ? Optional.of(new ImageConfigs(engine).forTask(image, request))
                : Optional.empty();
        UnaryOperator<CreateContainerCmd> customizer = files.createCustomizer(request, config);
        boolean rootlessEngine = isEngineRootless();
        return engine.call("create " + request.name(), OPERATION_TIMEOUT,
                docker -> customizer.apply(ContainerCreateRequest
                        .populate(docker.createContainerCmd(image.reference()), scope, request, logConfig,
                                rootlessEngine))
                        .exec()
                        .getId());
    }

    /**
     * Rejects mount options that the engine does not support. The managers check this too, but the engine may have been
     * downgraded since it was last described.
     */
    private void requireSupportedMounts(ContainerRequest request)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        if (request.spec().getMountsCount() > 0) {
            Optional<ApiVersion> version = engine.call("version", QUERY_TIMEOUT, _ -> engine.version());
            Optional<String> unsupported = EngineMounts.firstUnsupported(version, request.spec());
            if (unsupported.isPresent()) {
                throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, unsupported.get()
                        + " is not known to this container engine (API "
                        + version.map(ApiVersion::toString).orElse("unknown") + "): the engine would ignore it");
            }
        }
    }

    /**
     * Resolves a tag on this host, and pulls the image if necessary. Includes the registry digest if there is one, so
     * that the container matches the reported digest even if the tag moves.
     */
    private ImageName resolveImage(ImageName image, ContainerRequest request, Consumer<CodedError> onRegistryProblem)
            throws EngineApiException, ContainerRuntimeException, InterruptedException {
        if (image.digest().isPresent()) {
            return image;
        }
        Optional<ImageName> present = digests.findLocalPortable(image, pulled);
        for (int attempts = 0; present.isEmpty() && attempts < MAX_PULLS; attempts++) {
            pull(image, request, onRegistryProblem);
            present = digests.findLocal(image);
            present.filter(detected -> detected.digest().isPresent()).ifPresent(detected -> pulled.add(detected, true));
        }
        return present.orElseThrow(() -> noSuchImage(image));
    }

    private void pull(ImageName image, ContainerRequest request, Consumer<CodedError> onRegistryProblem)
            throws ContainerRuntimeException, InterruptedException {
        pulls.pull(RegistryAccess.of(image, request.login(), logins).forPlatform(request.spec().getPlatform()),
                onRegistryProblem);
    }

    private static ContainerRuntimeException startFailure(EngineApiException e) {
        if (EngineErrors.isMissingContainer(e.status(), e.reason())) {
            return EngineErrors.noSuchContainer(e);
        }
        return new ContainerRuntimeException(EngineErrors.isMissingNetwork(e.status(), e.reason())
                ? ContainerRuntimeException.Kind.NO_SUCH_NETWORK
                : EngineErrors.classifyStart(e.status(), e.reason()), "starting container failed: " + e.reason(), e);
    }

    private static ContainerRuntimeException noSuchImage(ImageName image) {
        return new ContainerRuntimeException(ContainerRuntimeException.Kind.IMAGE,
                "No such image: " + image.reference());
    }

    /**
     * The log configuration that keeps containers' logs from filling the disk. An engine reveals its default log
     * configuration only through a container created without one, and the default cannot change until the engine restarts.
     *
     * @param outages the engine's outage count when the default was detected
     * @param config empty if the engine limits logs itself
     */
    private record LogRotation(int outages, Optional<LogConfig> config) {

        static final LogRotation UNKNOWN = new LogRotation(-1, Optional.empty());

        private static final String MAX_SIZE = "max-size";
        private static final LogConfig BOUNDED = new LogConfig(LogConfig.LoggingType.JSON_FILE, Map.of(MAX_SIZE,
                Long.toString(LogRetention.MAX_FILE_BYTES), "max-file", Integer.toString(LogRetention.MAX_FILES)));

        /**
         * @param engineDefault the log configuration of a container that was created without one
         */
        static LogRotation of(int outages, InspectedContainer.Logging engineDefault) {
            boolean unbounded = engineDefault.isJsonFile() && !engineDefault.options().containsKey(MAX_SIZE);
            return new LogRotation(outages, unbounded ? Optional.of(BOUNDED) : Optional.empty());
        }
    }
}
