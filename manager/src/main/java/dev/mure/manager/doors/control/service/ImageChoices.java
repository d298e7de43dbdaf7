package dev.mure.manager.doors.control.service;

import dev.mure.manager.doors.api.AgentQuestions;
import dev.mure.manager.doors.api.AnsweredOnce;
import dev.mure.manager.doors.api.Caller;
import dev.mure.manager.doors.api.ClusterReads;
import dev.mure.manager.doors.api.RequestChecks;
import dev.mure.manager.doors.control.Lookup;
import dev.mure.manager.doors.forwarding.LeaderForwarding;
import dev.mure.manager.planning.ServiceLogins;
import dev.mure.manager.replication.leader.Refusal;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.ImageChoice;
import dev.mure.v1.LookUpImageRequest;
import dev.mure.v1.LookUpImageResponse;
import dev.mure.v1.RegistryLogin;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackService;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateServiceRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;

/**
 * Looks up the images of requests that ask for it, before they are decided: the leader's thread waits for no registry. It is done where this
 * manager leads, whose own state is new enough to know whom to ask.
 */
public final class ImageChoices {

    private static final Pattern DIGEST = Pattern.compile("sha256:[0-9a-f]{64}");

    private final ClusterReads reads;
    private final ImageLookup lookup;

    public ImageChoices(ClusterReads reads, AgentQuestions agents) {
        this.reads = reads;
        this.lookup = new ImageLookup(agents);
    }

    LookedUpImage of(CreateServiceRequest request) throws Refusal, InterruptedException {
        if (request.getImageChoice() != ImageChoice.IMAGE_CHOICE_LOOK_UP) {
            return LookedUpImage.NONE;
        }
        if (!request.getImageDigest().isEmpty()) {
            return given(request.getImageDigest());
        }
        ClusterState state = reads.stale();
        return AnsweredOnce.answered(state, ControlGrpc.getCreateServiceMethod(), request)
                ? LookedUpImage.NONE
                : find(state, request.getSpec(), login(request).login());
    }

    LookedUpImage of(UpdateServiceRequest request) throws Refusal, InterruptedException {
        if (request.getImageChoice() != ImageChoice.IMAGE_CHOICE_LOOK_UP) {
            return LookedUpImage.NONE;
        }
        if (!request.getImageDigest().isEmpty()) {
            return given(request.getImageDigest());
        }
        if (Caller.current().kind() == Caller.Kind.READER) {
            return LookedUpImage
                    .warning("the image was not looked up: only who may update a service may ask registries");
        }
        ClusterState state = reads.stale();
        if (AnsweredOnce.answered(state, ControlGrpc.getUpdateServiceMethod(), request)) {
            return LookedUpImage.NONE;
        }
        Service service = Lookup.service(state, request.getService());
        String image = request.getSpec().getTask().getContainer().getImage();
        return find(state, request.getSpec(),
                login(request).login().or(() -> ServiceLogins.find(state, service.getId(), image)));
    }

    /** By service; all at the same time, for some registries take seconds. */
    public Map<String, LookedUpImage> of(DeployStackRequest request) throws Refusal, InterruptedException {
        ClusterState state = reads.stale();
        if (request.getImageChoice() == ImageChoice.IMAGE_CHOICE_UNSPECIFIED
                || AnsweredOnce.answered(state, ControlGrpc.getDeployStackMethod(), request)) {
            return Map.of();
        }
        Duration timeLeft = LeaderForwarding.timeLeft();
        Map<String, Future<LookedUpImage>> lookups = new LinkedHashMap<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (StackService service : request.getStack().getServicesList()) {
                if (request.getImageChoice() == ImageChoice.IMAGE_CHOICE_LOOK_UP || isNew(state, service.getSpec())) {
                    lookups.put(service.getSpec().getName(), threads.submit(() -> of(state, service, timeLeft)));
                }
            }
        }
        Map<String, LookedUpImage> images = new HashMap<>();
        for (Map.Entry<String, Future<LookedUpImage>> lookup : lookups.entrySet()) {
            try {
                images.put(lookup.getKey(), lookup.getValue().get());
            } catch (ExecutionException e) {
                if (e.getCause() instanceof Refusal refusal) {
                    throw refusal.about("service " + Lookup.plain(lookup.getKey()));
                }
                throw new IllegalStateException(e.getCause());
            }
        }
        return images;
    }

    private static boolean isNew(ClusterState state, ServiceSpec spec) {
        return state.serviceByName(spec.getName())
                .flatMap(state::currentRevision)
                .filter(revision -> ImageName.same(revision.getTask().getContainer().getImage(),
                        spec.getTask().getContainer().getImage()))
                .isEmpty();
    }

    private LookedUpImage of(ClusterState state, StackService service, Duration timeLeft)
            throws Refusal, InterruptedException {
        ServiceSpec spec = service.getSpec();
        RequestChecks.requireValid(() -> SpecValidation.check(spec));
        Optional<RegistryLogin> given =
                service.hasRegistryLogin() ? Optional.of(service.getRegistryLogin()) : Optional.empty();
        new GivenLogin(given).requireFor(spec.getTask());
        return lookup.find(state, spec.getTask(), given.or(() -> state.serviceByName(spec.getName())
                .flatMap(known -> ServiceLogins.find(state, known.getId(),
                        spec.getTask().getContainer().getImage()))),
                timeLeft);
    }

    private static LookedUpImage given(String digest) throws Refusal {
        RequestChecks.require(DIGEST.matcher(digest).matches(),
                "image digest: expected sha256: and 64 hexadecimal digits");
        return new LookedUpImage(Optional.of(digest), List.of());
    }

    LookUpImageResponse lookUp(LookUpImageRequest request) throws Refusal, InterruptedException {
        TaskSpec task = TaskSpec.newBuilder().setContainer(ContainerSpec.newBuilder().setImage(request.getImage()))
                .build();
        RequestChecks.requireValid(() -> SpecValidation.checkImage(request.getImage()));
        ClusterState state = reads.stale();
        Optional<RegistryLogin> login =
                request.hasRegistryLogin() ? Optional.of(request.getRegistryLogin()) : Optional.empty();
        new GivenLogin(login).requireFor(task);
        return LookUpImageResponse.newBuilder()
                .setDigest(lookup.digest(state, task,
                        login.or(() -> ServiceLogins.ofAny(state, request.getImage())), LeaderForwarding.timeLeft()))
                .build();
    }

    static GivenLogin login(CreateServiceRequest request) {
        return new GivenLogin(
                request.hasRegistryLogin() ? Optional.of(request.getRegistryLogin()) : Optional.empty());
    }

    static GivenLogin login(UpdateServiceRequest request) {
        return new GivenLogin(
                request.hasRegistryLogin() ? Optional.of(request.getRegistryLogin()) : Optional.empty());
    }

    private LookedUpImage find(ClusterState state, ServiceSpec spec, Optional<RegistryLogin> login)
            throws Refusal, InterruptedException {
        RequestChecks.requireValid(() -> SpecValidation.check(spec));
        new GivenLogin(login).requireFor(spec.getTask());
        return lookup.find(state, spec.getTask(), login, LeaderForwarding.timeLeft());
    }
}
