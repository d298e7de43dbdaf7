package dev.mure.cli.command.image;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.image.ImageBuilder.Target;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.ImageBuild;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.placement.Platforms;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ImageOrigin;
import dev.mure.v1.ImagePlatform;
import dev.mure.v1.PutImageRequest;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Builds the images of a stack with the user's {@code docker}, pushes them, and pins the services to them. */
public final class StackImages {
    private static final String PLACEHOLDER_DIGEST = "sha256:" + "0".repeat(64);

    /** A stack whose services are pinned to their images, and the requests that give those images their names. */
    public record BuiltStack(StackSpec stack, List<PutImageRequest> pushes) {}

    private final Invocation invocation;
    private final StackSpec stack;
    private final List<ImageBuild> builds;
    private final ImageSender sender;

    public StackImages(Invocation invocation, StackSpec stack, List<ImageBuild> builds) {
        this.invocation = invocation;
        this.stack = stack;
        this.builds = builds;
        this.sender = new ImageSender(invocation, LocalDocker.find(invocation.environment()));
    }

    /** Returns the stack with a placeholder for each image, so that managers can validate it before the builds. */
    public StackSpec withPlaceholders() {
        Map<String, String> digests = new HashMap<>();
        builds.forEach(build -> digests.put(key(build.image()), PLACEHOLDER_DIGEST));
        return pinnedTo(digests);
    }

    /** Builds the images without sending them. */
    public BuiltStack build() {
        return buildAnd(ImageSender::describe);
    }

    /** Builds and pushes the images. No name moves unless all have arrived. */
    public BuiltStack buildAndPush() {
        BuiltStack built = buildAnd(sender::upload);
        // The warnings of a push are about services that keep their image, whereas this deployment moves them.
        built.pushes().forEach(sender::commit);
        return built;
    }

    /** Runs all builds, then passes each image to the action. */
    private BuiltStack buildAnd(Function<SavedImage, PutImageRequest> action) {
        NodePlatforms nodes = NodePlatforms.fetch(invocation.client());
        List<Target> targets =
                builds.stream().map(build -> new Target(build, platform(build, nodes))).toList();
        // Read before the builds, during which the user may go on working.
        Map<String, ImageOrigin> origins = builds.stream().collect(Collectors.toMap(ImageBuild::image, this::origin));
        Map<String, String> ids = new ImageBuilder(invocation, sender.docker()).build(targets);
        Map<String, String> digests = new HashMap<>();
        List<PutImageRequest> pushes = new ArrayList<>();
        for (Target target : targets) {
            String name = target.build().image();
            try (SavedImage image =
                    sender.save(ImageSender.withTag(name), Objects.requireNonNull(ids.get(name)), nodes,
                            NodePlatforms.parse(target.platform()))) {
                pushes.add(action.apply(image).toBuilder().setOrigin(origins.get(name)).build());
                digests.put(key(name), image.description().getContent().getDigest());
            }
        }
        return new BuiltStack(pinnedTo(digests), pushes);
    }

    /** The origin is not a label of the image, because every commit would then change the digest. */
    private ImageOrigin origin(ImageBuild build) {
        ImageOrigin.Builder origin = ImageOrigin.newBuilder().addStacks(stack.getName());
        LocalGit.commitOf(invocation.environment(), build.context()).ifPresent(origin::setCommit);
        return origin.build();
    }

    /** Returns the candidate that suits most of the nodes that may run the image. */
    private String platform(ImageBuild build, NodePlatforms allNodes) {
        List<TaskSpec> tasks = stack.getServicesList().stream().map(service -> service.getSpec().getTask())
                .filter(task -> ImageName.isSameImage(task.getContainer().getImage(), build.image())).toList();
        NodePlatforms nodes = allNodes.allowedBy(tasks.stream().map(TaskSpec::getPlacement).toList());
        List<String> candidates = candidatePlatforms(build, tasks, nodes);
        List<ImagePlatform> parsed = candidates.stream().map(NodePlatforms::parse).toList();
        ImagePlatform best = nodes.best(parsed).orElseThrow(() -> noPlatform(build, parsed, nodes));
        invocation.warn(nodes.warnings(build.image(), best));
        return candidates.get(parsed.indexOf(best));
    }

    /** Returns the platform that the services request, or else those that the build supports, or else the nodes'. */
    private static List<String> candidatePlatforms(ImageBuild build, List<TaskSpec> tasks, NodePlatforms nodes) {
        List<String> requested = tasks.stream().map(task -> task.getContainer().getPlatform())
                .filter(platform -> !platform.isEmpty()).distinct().toList();
        if (requested.size() > 1) {
            throw new CommandException(ExitCode.FAILURE, build.image() + " is requested for "
                    + String.join(" and ", requested) + ", but has one platform: give each service its own image");
        }
        if (!requested.isEmpty()) {
            return requested;
        }
        return build.platforms().isEmpty()
                ? nodes.platforms().stream().map(NodePlatforms::format).toList()
                : build.platforms();
    }

    private static CommandException noPlatform(ImageBuild build, List<ImagePlatform> candidates, NodePlatforms nodes) {
        return new CommandException(ExitCode.FAILURE, candidates.isEmpty()
                ? "cannot choose a platform for " + build.image() + ", because no agent has connected yet: retry"
                        + " once one has"
                : build.image() + " would be built for " + Platforms.format(candidates) + ", but the nodes are "
                        + Platforms.format(nodes.platforms()) + ": change platform or build.platforms");
    }

    /** Also pins the services that name a built image without having a build of their own. */
    private StackSpec pinnedTo(Map<String, String> digests) {
        StackSpec.Builder pinned = stack.toBuilder();
        for (StackService.Builder service : pinned.getServicesBuilderList()) {
            ContainerSpec.Builder container = service.getSpecBuilder().getTaskBuilder().getContainerBuilder();
            String digest = digests.get(key(container.getImage()));
            if (digest != null) {
                container.setPushedImage(digest);
            }
        }
        return pinned.build();
    }

    private static String key(String image) {
        return ImageName.parse(image).fullyQualified();
    }
}
