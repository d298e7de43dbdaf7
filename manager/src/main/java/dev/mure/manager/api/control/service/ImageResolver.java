package dev.mure.manager.api.control.service;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.ClusterReads;
import dev.mure.manager.api.common.FanOut;
import dev.mure.manager.api.common.IdempotentRequest;
import dev.mure.manager.api.control.image.ImageCheck;
import dev.mure.manager.api.control.image.ImageDetailsQuery;
import dev.mure.manager.api.control.image.ImageRequest;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.operations.service.PinnedImage;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.service.ServiceLogins;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.ServiceMessage;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.LookUpImageRequest;
import dev.mure.v1.LookUpImageResponse;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RegistryLogin;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackService;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Resolves the images of requests that need it before they are decided, so that the leader thread never waits for a
 * registry. Runs on the leader, whose local state is recent enough to choose the agents to query. A request is first
 * {@linkplain PinnedImage pinned}; a pushed image is then resolved from the state alone.
 */
public final class ImageResolver {

    private static final Pattern DIGEST = Pattern.compile("sha256:[0-9a-f]{64}");
    private static final String SERVICE_OVERRIDE_FLAG = "mure's --no-resolve-image";
    private static final String STACK_OVERRIDE_FLAG = "--resolve-image never";

    private final ClusterReads reads;
    private final AgentQueries agents;
    private final ImageLookup lookup;

    public ImageResolver(ClusterReads reads, AgentQueries agents) {
        this(reads, agents, false);
    }

    /** Returns a resolver that only warns if the registry rejects an image, which a node may have nevertheless. */
    static ImageResolver lenient(ClusterReads reads, AgentQueries agents) {
        return new ImageResolver(reads, agents, true);
    }

    private ImageResolver(ClusterReads reads, AgentQueries agents, boolean lenient) {
        this.reads = reads;
        this.agents = agents;
        this.lookup = new ImageLookup(agents, lenient);
    }

    CreateServiceRequest pin(CreateServiceRequest request) {
        // An imported service keeps the image that it ran in the swarm.
        if (request.hasArrival()) {
            return request;
        }
        ServiceSpec pinned = new PinnedImage(reads.stale(), Optional.empty())
                .pin(request.getSpec(), request.getImageChoice(), request.getImageDigest());
        return pinned.equals(request.getSpec()) ? request : request.toBuilder().setSpec(pinned).build();
    }

    UpdateServiceRequest pin(UpdateServiceRequest request) {
        ClusterState state = reads.stale();
        Service service;
        try {
            service = ObjectLookup.service(state, request.getService());
        } catch (RejectedException e) {
            return request; // The decision rejects it, unless it is a retry.
        }
        PinnedImage images = new PinnedImage(state, state.currentRevision(service));
        ServiceSpec spec = images.pinUpdate(request.getSpec(), request.getImageChoice(), request.getImageDigest());
        UpdateServiceRequest pinned =
                spec.equals(request.getSpec()) ? request : request.toBuilder().setSpec(spec).build();
        if (PinnedImage.isPinned(spec.getTask()) && request.getRefreshImage()
                && replacesAllTasks(state, service, newRevision(state, service, pinned, ResolvedImage.NONE))) {
            return request.toBuilder()
                    .setSpec(images.pinUpdate(request.getSpec(), ImageChoice.IMAGE_CHOICE_LOOK_UP, "")).build();
        }
        // A Docker client resolves a pushed name to a digest that no registry knows.
        return PushedImages.version(state, spec.getTask().getContainer().getImage(), request.getImageDigest())
                .isPresent() ? pinned.toBuilder().clearImageDigest().build() : pinned;
    }

    public DeployStackRequest pin(DeployStackRequest request) {
        ClusterState state = reads.stale();
        DeployStackRequest.Builder pinned = request.toBuilder();
        for (int i = 0; i < request.getStack().getServicesCount(); i++) {
            ServiceSpec spec = request.getStack().getServices(i).getSpec();
            pinned.getStackBuilder().getServicesBuilder(i).setSpec(
                    new PinnedImage(state, currentRevision(state, spec)).pin(spec, request.getImageChoice(), ""));
        }
        return pinned.build();
    }

    private static Optional<Revision> currentRevision(ClusterState state, ServiceSpec spec) {
        return state.serviceByName(spec.getName()).flatMap(state::currentRevision);
    }

    private static void requireKnownDigest(ClusterState state, ServiceSpec spec) throws RejectedException {
        new PinnedImage(state, currentRevision(state, spec)).requireKnownDigest(spec.getTask());
    }

    private static boolean replacesAllTasks(ClusterState state, Service service, Optional<Revision> next) {
        return next.isPresent() && state.currentRevision(service)
                .filter(current -> CurrentSpec.replacesAllTasks(current.getTask(), next.get().getTask()))
                .isPresent();
    }

    /** The revision of a pushed image has no registry digest. A missing version is left for the decision to reject. */
    private static ResolvedImage resolvePushed(ClusterState state, ServiceSpec spec, Optional<Revision> current)
            throws RejectedException {
        Optional<NamedObject> image = PushedImages.pinnedBy(state, spec.getTask());
        if (image.isEmpty()) {
            return ResolvedImage.NONE;
        }
        ImageCheck.Result result = ImageCheck.run(validatedRequest(state, spec, Optional.empty(), current),
                image.get().getImage().getContent());
        return new ResolvedImage(Optional.of(""), result.warning().stream().toList(), result.details());
    }

    ResolvedImage resolve(CreateServiceRequest request) throws RejectedException, InterruptedException {
        if (PinnedImage.isPinned(request.getSpec().getTask())) {
            return resolvePushed(reads.stale(), request.getSpec(), Optional.empty());
        }
        boolean lookUp = request.getImageChoice() == ImageChoice.IMAGE_CHOICE_LOOK_UP;
        ClusterState state = reads.stale();
        if (!(lookUp || request.getRefreshImage())
                || IdempotentRequest.isApplied(state, ControlGrpc.getCreateServiceMethod(), request)) {
            return ResolvedImage.NONE;
        }
        ImageRequest imageRequest =
                validatedRequest(state, request.getSpec(), RequestLogin.of(request).login(), Optional.empty());
        ResolvedImage image = lookUp
                ? resolveDigest(imageRequest, request.getImageDigest())
                : lookup.refresh(state, imageRequest.task(), imageRequest.login(), "", LeaderForwarding.timeLeft());
        // An imported service is known to run on its nodes, so skip the check.
        return request.hasArrival()
                ? image
                : checkImage(imageRequest, image, "", newDetailsQuery(state), SERVICE_OVERRIDE_FLAG);
    }

    ResolvedImage resolve(UpdateServiceRequest request) throws RejectedException, InterruptedException {
        ImageChoice choice = request.getImageChoice();
        ClusterState state = reads.stale();
        if (PinnedImage.isPinned(request.getSpec().getTask())) {
            return resolvePushed(state, request.getSpec(), currentRevision(state, request.getSpec()));
        }
        requireKnownDigest(state, request.getSpec());
        if ((choice == ImageChoice.IMAGE_CHOICE_UNSPECIFIED && !request.getRefreshImage())
                || IdempotentRequest.isApplied(state, ControlGrpc.getUpdateServiceMethod(), request)) {
            return ResolvedImage.NONE;
        }
        boolean lookUp = choice == ImageChoice.IMAGE_CHOICE_LOOK_UP;
        ResolvedImage supplied =
                lookUp && !request.getImageDigest().isEmpty()
                        ? fromDigest(request.getImageDigest())
                        : ResolvedImage.NONE;
        if (Caller.current().kind() == Caller.Kind.READER) {
            return lookUp && supplied.digest().isEmpty()
                    ? ResolvedImage
                            .warning(
                                    "the image was not looked up: querying registries requires permission to update services")
                    : supplied;
        }
        Service service;
        try {
            service = ObjectLookup.service(state, request.getService());
        } catch (RejectedException e) {
            return supplied; // Left to the decision, whose state may be newer.
        }
        Optional<Revision> next = newRevision(state, service, request, supplied);
        if (next.isEmpty() && (!lookUp || supplied.digest().isPresent())) {
            // Scaling and similar updates must work without a registry.
            return supplied;
        }
        String name = request.getSpec().getTask().getContainer().getImage();
        ImageRequest imageRequest = validatedRequest(state, request.getSpec(),
                RequestLogin.of(request).login().or(() -> ServiceLogins.find(state, service.getId(), name)),
                state.currentRevision(service));
        String pinnedDigest = lookUp ? "" : next.orElseThrow().getImageDigest();
        ResolvedImage image = ResolvedImage.NONE;
        if (lookUp) {
            image = resolveDigest(imageRequest, request.getImageDigest());
        } else if (request.getRefreshImage() && replacesAllTasks(state, service, next)) {
            image = lookup.refresh(state, imageRequest.task(), imageRequest.login(), pinnedDigest,
                    LeaderForwarding.timeLeft());
        }
        return checkImage(imageRequest, image, pinnedDigest, newDetailsQuery(state), SERVICE_OVERRIDE_FLAG);
    }

    /**
     * Returns the revision that the update would create without a lookup; empty if it creates none or would be
     * rejected.
     */
    private static Optional<Revision> newRevision(ClusterState state, Service service, UpdateServiceRequest request,
            ResolvedImage supplied) {
        // Skip the version checks: this state may be slightly behind the one that the client has read.
        UpdateServiceRequest dryRun =
                request.toBuilder().setSpecVersion(service.getSpecVersion()).clearIfRevision().build();
        try {
            DecisionResult<UpdateServiceResponse> result =
                    new UpdateService(dryRun, supplied).decide(state, state.clockMillis());
            return result.mutations().stream()
                    .map(Mutation::getPutRevision)
                    .filter(revision -> result.response().getEffect() == UpdateServiceResponse.Effect.NEW_REVISION
                            && revision.getNumber() == result.response().getRevision())
                    .findFirst();
        } catch (RejectedException rejection) {
            return Optional.empty();
        }
    }

    /**
     * Resolves a stack's images, keyed by service name. The lookups run concurrently, because some registries take
     * seconds.
     */
    public Map<String, ResolvedImage> resolve(DeployStackRequest request)
            throws RejectedException, InterruptedException {
        ClusterState state = reads.stale();
        if (IdempotentRequest.isApplied(state, ControlGrpc.getDeployStackMethod(), request)) {
            return Map.of();
        }
        for (StackService service : request.getStack().getServicesList()) {
            requireKnownDigest(state, service.getSpec());
        }
        Duration timeLeft = LeaderForwarding.timeLeft();
        ImageDetailsQuery detailsQuery = newDetailsQuery(state);
        List<StackService> services = request.getStack().getServicesList().stream()
                .filter(service -> needsResolving(state, service.getSpec(), request.getImageChoice())).toList();
        Map<String, ResolvedImage> images = new HashMap<>();
        FanOut.queryAll(services, service -> {
            String name = service.getSpec().getName();
            try {
                return Map.of(name, resolve(state, service, detailsQuery, timeLeft));
            } catch (RejectedException rejection) {
                throw rejection.withPrefix(ServiceMessage.subject(ObjectLookup.formatReference(name)));
            }
        }).forEach(images::putAll);
        return Collections.unmodifiableMap(images);
    }

    private static boolean needsResolving(ClusterState state, ServiceSpec spec, ImageChoice choice) {
        return PinnedImage.isPinned(spec.getTask()) || choice == ImageChoice.IMAGE_CHOICE_LOOK_UP
                || (choice != ImageChoice.IMAGE_CHOICE_UNSPECIFIED && hasNewImage(state, spec));
    }

    private static boolean hasNewImage(ClusterState state, ServiceSpec spec) {
        return currentRevision(state, spec)
                .filter(revision -> ImageName.isSameImage(revision.getTask().getContainer().getImage(),
                        spec.getTask().getContainer().getImage()))
                .isEmpty();
    }

    private ResolvedImage resolve(ClusterState state, StackService service, ImageDetailsQuery detailsQuery,
            Duration timeLeft)
            throws RejectedException, InterruptedException {
        ServiceSpec spec = service.getSpec();
        if (PinnedImage.isPinned(spec.getTask())) {
            return resolvePushed(state, spec, currentRevision(state, spec));
        }
        Optional<Service> existing = state.serviceByName(spec.getName());
        Optional<RegistryLogin> login = service.hasRegistryLogin()
                ? Optional.of(service.getRegistryLogin())
                : existing.flatMap(
                        found -> ServiceLogins.find(state, found.getId(), spec.getTask().getContainer().getImage()));
        ImageRequest imageRequest = validatedRequest(state, spec, login, existing.flatMap(state::currentRevision));
        return checkImage(imageRequest, lookup.resolve(state, spec.getTask(), login, imageRequest.current(), timeLeft),
                "", detailsQuery, STACK_OVERRIDE_FLAG);
    }

    private static ResolvedImage checkImage(ImageRequest imageRequest, ResolvedImage image, String pinnedDigest,
            ImageDetailsQuery detailsQuery,
            String overrideFlag) throws RejectedException, InterruptedException {
        ImageCheck.Result result =
                ImageCheck.run(imageRequest, image.digest().orElse(pinnedDigest), detailsQuery, overrideFlag);
        List<String> warnings = new ArrayList<>(image.warnings());
        result.warning().ifPresent(warnings::add);
        PinnedImage.shadowWarning(imageRequest.state(), imageRequest.task()).ifPresent(warnings::add);
        return new ResolvedImage(image.digest(), warnings, result.details(), image.failedLookup());
    }

    private ImageDetailsQuery newDetailsQuery(ClusterState state) {
        return new ImageDetailsQuery(agents, state, LeaderForwarding.timeLeft());
    }

    private static ResolvedImage fromDigest(String digest) throws RejectedException {
        RequestChecks.require(DIGEST.matcher(digest).matches(),
                "image digest: expected sha256: and 64 hexadecimal digits");
        return new ResolvedImage(Optional.of(digest), List.of());
    }

    LookUpImageResponse lookUp(LookUpImageRequest request)
            throws RejectedException, StatusException, InterruptedException {
        TaskSpec task = TaskSpec.newBuilder().setContainer(ContainerSpec.newBuilder().setImage(request.getImage()))
                .build();
        RequestChecks.requireValid(() -> SpecValidation.checkImage(request.getImage()));
        ClusterState state = reads.linearizable(LeaderForwarding.timeLeft());
        Optional<NamedObject> pushed = PushedImages.newest(state, request.getImage());
        if (pushed.isPresent() && ImageName.parse(request.getImage()).digest().isEmpty()) {
            return LookUpImageResponse.newBuilder().setDigest(PushedImages.digest(pushed.get())).build();
        }
        Optional<RegistryLogin> login =
                request.hasRegistryLogin() ? Optional.of(request.getRegistryLogin()) : Optional.empty();
        new RequestLogin(login).validateFor(task);
        return LookUpImageResponse.newBuilder()
                .setDigest(lookup.digest(state, task,
                        login.or(() -> ServiceLogins.findInAnyService(state, request.getImage())),
                        LeaderForwarding.timeLeft()))
                .build();
    }

    private static ImageRequest validatedRequest(ClusterState state, ServiceSpec spec, Optional<RegistryLogin> login,
            Optional<Revision> current) throws RejectedException {
        RequestChecks.requireValid(() -> SpecValidation.check(spec));
        new RequestLogin(login).validateFor(spec.getTask());
        return new ImageRequest(state, spec, login, current);
    }

    /**
     * @param digest the digest that the client has resolved itself; may be empty
     */
    private ResolvedImage resolveDigest(ImageRequest imageRequest, String digest)
            throws RejectedException, InterruptedException {
        return digest.isEmpty()
                ? lookup.resolve(imageRequest.state(), imageRequest.task(), imageRequest.login(),
                        imageRequest.current(), LeaderForwarding.timeLeft())
                : fromDigest(digest);
    }
}
