package dev.mure.manager.api.control.service;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.AgentResult;
import dev.mure.manager.api.common.FanOut;
import dev.mure.manager.api.control.image.ImageDetailsQuery;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Deadline;
import dev.mure.node.registry.ImageName;
import dev.mure.v1.AgentQuery;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.FailureKind;
import dev.mure.v1.ImageFound;
import dev.mure.v1.LookUpImage;
import dev.mure.v1.Node;
import dev.mure.v1.RegistryLogin;
import dev.mure.v1.Revision;
import dev.mure.v1.TaskSpec;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Resolves an image tag to a digest by having a container engine query the registry. Uses a node that may run the
 * service, because such a node has the image even if it came from no registry. Managers therefore need no registry
 * access of their own.
 */
final class ImageLookup {

    /** Engines themselves time out after 25 s. */
    private static final Duration MAX_TIMEOUT = Duration.ofSeconds(8);

    private final AgentQueries agents;
    private final boolean lenient;

    ImageLookup(AgentQueries agents, boolean lenient) {
        this.agents = agents;
        this.lenient = lenient;
    }

    /**
     * The result of a lookup.
     *
     * @param digest {@code sha256:…}; empty if the image is referenced by name only
     * @param error the reason why the lookup failed; empty on success
     * @param rejectedByRegistry true if the registry rejected the image, so that another engine would fail too
     * @param warnings warnings about a successful lookup
     */
    private record Outcome(String digest, String error, boolean rejectedByRegistry, List<String> warnings) {

        static final Outcome BY_NAME = new Outcome("", "", false);

        Outcome(String digest, String error, boolean rejectedByRegistry) {
            this(digest, error, rejectedByRegistry, List.of());
        }
    }

    /**
     * Resolves the image of a task. If that fails, a tag that was resolved before keeps its digest.
     *
     * @param login the credentials for its registry; empty to use the node's own
     * @param current the service's current revision; empty for a new service
     * @param timeLeft the caller's remaining time, half of which is reserved for later steps
     * @throws RejectedException if the registry rejects the image, unless this lookup is lenient
     */
    ResolvedImage resolve(ClusterState state, TaskSpec task, Optional<RegistryLogin> login, Optional<Revision> current,
            Duration timeLeft) throws RejectedException, InterruptedException {
        Outcome outcome = queryAgents(state, task, login, timeLeft);
        if (outcome.rejectedByRegistry() && !lenient) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, outcome.error()
                    + "; nothing was changed (--no-resolve-image skips the lookup)");
        }
        if (outcome.error().isEmpty()) {
            return new ResolvedImage(Optional.of(outcome.digest()).filter(value -> !value.isEmpty()),
                    outcome.warnings());
        }
        String image = task.getContainer().getImage();
        return current.filter(revision -> ImageName.isSameImage(revision.getTask().getContainer().getImage(), image))
                .map(Revision::getImageDigest).filter(digest -> !digest.isEmpty())
                .map(digest -> ResolvedImage.known(image, digest, outcome.error()))
                .orElseGet(() -> ResolvedImage.unknown(image, outcome.error()));
    }

    /**
     * Resolves a tag as Swarm nodes do when they start a task: a failure does not reject the request.
     *
     * @param pinned the digest to keep if the lookup fails; empty if there is none
     * @return an empty digest, as opposed to an absent one, for an image that came from no registry
     */
    ResolvedImage refresh(ClusterState state, TaskSpec task, Optional<RegistryLogin> login, String pinned,
            Duration timeLeft) throws InterruptedException {
        Outcome outcome = queryAgents(state, task, login, timeLeft);
        if (outcome.error().isEmpty()) {
            return new ResolvedImage(Optional.of(outcome.digest()), outcome.warnings());
        }
        return pinned.isEmpty()
                ? ResolvedImage.NONE
                : ResolvedImage.known(task.getContainer().getImage(), pinned, outcome.error());
    }

    /**
     * Returns only the digest; empty if the image is referenced by name only.
     *
     * @throws RejectedException if the lookup fails
     */
    String digest(ClusterState state, TaskSpec task, Optional<RegistryLogin> login, Duration timeLeft)
            throws RejectedException, InterruptedException {
        Outcome outcome = queryAgents(state, task, login, timeLeft);
        if (!outcome.error().isEmpty()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, outcome.error());
        }
        return outcome.digest();
    }

    private Outcome queryAgents(ClusterState state, TaskSpec task, Optional<RegistryLogin> login, Duration timeLeft)
            throws InterruptedException {
        String image = task.getContainer().getImage();
        if (image.indexOf('@') >= 0 || state.nodes().stream().noneMatch(ImageDetailsQuery::hasEngine)) {
            return Outcome.BY_NAME;
        }
        LookUpImage.Builder request = LookUpImage.newBuilder().setImage(image);
        login.ifPresent(request::setLogin);
        AgentQuery query = AgentQuery.newBuilder().setLookUpImage(request).build();
        Duration half = timeLeft.dividedBy(2);
        Deadline deadline = Deadline.after(half.compareTo(MAX_TIMEOUT) < 0 ? half : MAX_TIMEOUT);
        List<Node> nodes = candidates(state, task);
        // The fallback node may lack the first node's login or local build, so its response counts only if the first
        // node has none by the deadline.
        Predicate<AgentResult> isConclusive =
                result -> result.hasResponse() && result.nodeId().equals(nodes.getFirst().getId());
        return FanOut
                .queryAny(nodes, deadline, node -> agents.tryQuery(node.getId(), query, deadline.remaining()),
                        isConclusive)
                .map(result -> toOutcome(state, image, result))
                .orElse(new Outcome("", "no eligible node is available to look it up", false));
    }

    private static List<Node> candidates(ClusterState state, TaskSpec task) {
        return ImageDetailsQuery.engineNodes(state, task.getPlacement())
                .filter(node -> node.getAvailability() == Node.Availability.ACTIVE)
                .toList();
    }

    private static Outcome toOutcome(ClusterState state, String image, AgentResult result) {
        String name = state.node(result.nodeId()).orElseThrow().getName();
        if (!result.hasResponse()) {
            String reason = result.status().getDescription();
            return new Outcome("", reason == null ? "node " + name + " does not answer" : reason, false);
        }
        AgentResponse response = result.response();
        if (!response.hasImageFound()) {
            return new Outcome("", response.getError(), response.getFailure() == FailureKind.FAILURE_KIND_IMAGE);
        }
        ImageFound found = response.getImageFound();
        if (found.getShadowedDigest().isEmpty()) {
            return new Outcome(found.getDigest(), "", false);
        }
        String warning = "image " + image + " counts as built on node " + name + ", so the registry's different image"
                + " of that name is not used; to deploy the registry's, use "
                + ImageName.parse(image).pinnedTo(found.getShadowedDigest()).reference();
        return new Outcome("", "", false, List.of(warning));
    }
}
