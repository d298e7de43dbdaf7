package dev.mure.manager.operations.access;

import com.google.common.hash.Hashing;
import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.service.PinnedImage;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.registry.ImageName;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.PutImageRequest;
import dev.mure.v1.Revision;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.StackStep;
import dev.mure.v1.TaskSpec;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Decides which images a deployer may push and run. No message names another stack or reveals a digest. */
public record DeployerImages(ClusterState state, String stack) {

    /** The "repositories" under which an engine finds any of its images: by id, and the pushed ones. */
    private static final Set<String> ENGINE_WIDE_NAMES = Set.of("sha256", "mure.invalid/pushed");

    /** Denies a name unless an admin's deployment of the stack built it, and nothing outside the stack follows it. */
    public void requirePushable(String name) throws RejectedException {
        if (!isBuiltForStack(name)) {
            throw DeployPolicy.denied("image " + SpecValidation.quoteIfNeeded(name) + ": was not built for stack "
                    + stack + ": " + adviceOnTag(name) + "an admin must deploy this once, with --build");
        }
        if (isUsedElsewhere(name)) {
            throw DeployPolicy.denied("image " + SpecValidation.quoteIfNeeded(name) + ": is also used outside stack "
                    + stack + ": give it a name of its own; an admin must deploy this once, with --build");
        }
    }

    /**
     * A tag per commit cannot be allowed: a pushed name hides the registry's image from whoever deploys it later, and
     * is not pruned by the next push.
     */
    private String adviceOnTag(String name) {
        ImageName requested = ImageName.parse(name);
        return PushedImages.all(state).stream().filter(version -> stacksOf(version).contains(stack))
                .map(NamedObject::getName).filter(built -> ImageName.parse(built).hasSameRepository(requested))
                .max(Comparator.naturalOrder())
                .map(built -> "a deploy certificate cannot push a new tag: keep the name " + built
                        + ", whose builds Mure tells apart by digest and commit; for another name, ")
                .orElse("");
    }

    /** Returns the push with the stack as its origin, so that the name stays the stack's when old versions go. */
    public PutImageRequest checkPush(PutImageRequest push) throws RejectedException {
        AllowedFields.requireOnly("image: ", push, "request", "name", "content", "node_ids", "origin", "config");
        requirePushable(push.getName());
        // Nodes share blobs, so a digest alone would give the caller the image of another stack.
        if (!push.getContent().getDigest()
                .equals("sha256:" + Hashing.sha256().hashBytes(push.getConfig().toByteArray()))) {
            throw DeployPolicy.denied("image " + SpecValidation.quoteIfNeeded(push.getName())
                    + ": config: a deploy certificate must send the config that has the image's digest");
        }
        return push.toBuilder().setOrigin(push.getOrigin().toBuilder().clearStacks().addStacks(stack)).build();
    }

    /** Checks the pushes that a plan assumes: the listed ones, and those of the versions that do not exist yet. */
    public void checkPlannedPushes(StackSpec spec, List<PutImageRequest> pushes) throws RejectedException {
        DeployPolicy.requireOwnStack(stack, spec.getName());
        for (PutImageRequest push : pushes) {
            requirePushable(push.getName());
        }
        for (StackService service : spec.getServicesList()) {
            TaskSpec task = service.getSpec().getTask();
            if (PinnedImage.isPinned(task) && PushedImages.pinnedBy(state, task).isEmpty()) {
                requirePushable(task.getContainer().getImage());
            }
        }
    }

    /** Denies a service's move from its current image to the next one, unless the deployer may run that. */
    void requireRunnable(TaskSpec current, TaskSpec next) throws RejectedException {
        String currentImage = current.getContainer().getImage();
        String image = next.getContainer().getImage();
        if (ImageName.isSameImage(currentImage, image)
                && current.getContainer().getPushedImage().equals(next.getContainer().getPushedImage())) {
            return;
        }
        ImageName currentName = ImageName.parse(currentImage);
        boolean sameRepository = currentName.hasSameRepository(ImageName.parse(image))
                && !ENGINE_WIDE_NAMES.contains(currentName.name());
        String name = PushedImages.storedName(image);
        if (sameRepository && !PinnedImage.isPinned(next)) {
            // Even a revision that has failed would keep the other stack from pushing the name.
            if (isBuiltOnlyForOthers(name)
                    && (PinnedImage.isPinned(current) || !PushedImages.storedName(currentImage).equals(name))) {
                throw denied("the pushed image " + name + " has no such version: specify the digest of a build that"
                        + " a service runs, or can roll back to");
            }
        } else if (!(sameRepository && PushedImages.isNamedByDigest(next)) && !isOwn(next, sameRepository)) {
            throw denied(sameRepository
                    ? name + " is not for stack " + stack + " alone: specify its digest, as in " + name + "@sha256:…"
                    : "must be built for stack " + stack + " alone, or be in the repository " + currentName.name()
                            + ": an admin must deploy this once");
        }
    }

    private static RejectedException denied(String reason) {
        return DeployPolicy.denied("", List.of("task.container.image"), reason);
    }

    /** True for a pushed image whose name the stack may follow. */
    private boolean isOwn(TaskSpec task, boolean sameRepository) {
        String image = task.getContainer().getImage();
        List<String> builtFor = PushedImages.pinnedBy(state, task).map(DeployerImages::stacksOf).orElse(List.of());
        return PinnedImage.isPinned(task) && (sameRepository || isBuiltForStack(image)) && !isUsedElsewhere(image)
                && (builtFor.isEmpty() || builtFor.contains(stack));
    }

    private boolean isBuiltOnlyForOthers(String storedName) {
        return !isBuiltForStack(storedName) && PushedImages.all(state).stream()
                .anyMatch(version -> version.getName().equals(storedName) && !stacksOf(version).isEmpty());
    }

    /** Only an admin can add a stack to the origins of a name, because a deployer pushes only names that have it. */
    private boolean isBuiltForStack(String name) {
        String stored = PushedImages.storedName(name);
        return PushedImages.all(state).stream()
                .anyMatch(version -> version.getName().equals(stored) && stacksOf(version).contains(stack));
    }

    private static List<String> stacksOf(NamedObject version) {
        return version.getImage().getOrigin().getStacksList();
    }

    /**
     * Counts what others would roll back to or are about to deploy, and a registry's image of the same name. A pushed
     * version that is named by its digest does not count: it exists, and no push replaces it.
     */
    private boolean isUsedElsewhere(String name) {
        // A one-off job has no labels, and the image of its origin, which is counted instead.
        Stream<TaskSpec> revisions = state.services().stream().filter(service -> !service.hasOneOff())
                .filter(service -> !service.getRemoved() && !StackLabel.belongsTo(service.getLabelsList(), stack))
                .flatMap(service -> state.revisionsOf(service.getId()).stream()).map(Revision::getTask);
        Stream<TaskSpec> steps = state.objects(KindCase.STACK).stream()
                .filter(other -> !other.getName().equals(stack))
                .flatMap(other -> other.getStack().getRollout().getStepsList().stream())
                .filter(StackStep::hasNext).map(step -> step.getNext().getSpec().getTask());
        String stored = PushedImages.storedName(name);
        return Stream.concat(revisions, steps).filter(task -> !PushedImages.isNamedByDigest(task))
                .map(task -> task.getContainer().getImage()).distinct()
                .anyMatch(image -> PushedImages.storedName(image).equals(stored));
    }
}
