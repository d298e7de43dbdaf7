package dev.mure.manager.api.control.service;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.control.image.ImageDetailsQuery;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.Deadline;
import dev.mure.v1.AgentAnswer;
import dev.mure.v1.AgentQuestion;
import dev.mure.v1.FailureKind;
import dev.mure.v1.LookUpImage;
import dev.mure.v1.Node;
import dev.mure.v1.RegistryLogin;
import dev.mure.v1.TaskSpec;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Has a container engine look up in the registry which image exactly a tag means: one of those that may run the service, for they have its
 * image if it came from no registry. Managers need no way to registries of their own.
 */
final class ImageLookup {

    /** Of the build that first answers questions. */
    private static final int ANSWERING = 4;
    /** Engines themselves give up after 25 s. */
    private static final Duration LONGEST = Duration.ofSeconds(8);
    private static final int MAX_AGENTS = 2;

    private final AgentQueries agents;

    ImageLookup(AgentQueries agents) {
        this.agents = agents;
    }

    /**
     * What came of it.
     *
     * @param digest {@code sha256:…}; empty where the image goes by its name
     * @param trouble why nothing is known; empty if something is
     * @param byRegistry whether another engine would hear the same
     */
    private record Outcome(String digest, String trouble, boolean byRegistry) {

        static final Outcome BY_NAME = new Outcome("", "", false);
    }

    /**
     * Looks up the image of a task.
     *
     * @param login for its registry; empty: the node's own
     * @param timeLeft that the caller gives; a half of it is left for what comes after
     * @throws RejectedException if the registry gives it to nobody
     */
    ResolvedImage find(ClusterState state, TaskSpec task, Optional<RegistryLogin> login, Duration timeLeft)
            throws RejectedException, InterruptedException {
        Outcome outcome = ask(state, task, login, timeLeft);
        if (outcome.byRegistry()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, outcome.trouble()
                    + "; nothing was changed (--no-resolve-image goes on without looking)");
        }
        return outcome.trouble().isEmpty()
                ? new ResolvedImage(Optional.of(outcome.digest()).filter(text -> !text.isEmpty()), List.of())
                : ResolvedImage
                        .warning("image " + task.getContainer().getImage() + " could not be accessed on a registry"
                                + " to record its digest: all nodes will run what the first of them finds ("
                                + outcome.trouble() + ")");
    }

    /**
     * Looks up a tag as a swarm's nodes do when they start a task: a failure is no reason to refuse.
     *
     * @param pinned the digest that stays if the lookup fails; empty if there is none
     * @return an empty digest, as opposed to none, for an image that came from no registry
     */
    ResolvedImage refresh(ClusterState state, TaskSpec task, Optional<RegistryLogin> login, String pinned,
            Duration timeLeft) throws InterruptedException {
        Outcome outcome = ask(state, task, login, timeLeft);
        if (outcome.trouble().isEmpty()) {
            return new ResolvedImage(Optional.of(outcome.digest()), List.of());
        }
        return pinned.isEmpty()
                ? ResolvedImage.NONE
                : ResolvedImage.warning("image " + task.getContainer().getImage() + " could not be looked up, so the"
                        + " new tasks run the same image as before, " + pinned + " (" + outcome.trouble() + ")");
    }

    /**
     * The digest alone; empty where the image goes by its name.
     *
     * @throws RejectedException if nobody can say it
     */
    String digest(ClusterState state, TaskSpec task, Optional<RegistryLogin> login, Duration timeLeft)
            throws RejectedException, InterruptedException {
        Outcome outcome = ask(state, task, login, timeLeft);
        if (!outcome.trouble().isEmpty()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, outcome.trouble());
        }
        return outcome.digest();
    }

    private Outcome ask(ClusterState state, TaskSpec task, Optional<RegistryLogin> login, Duration timeLeft)
            throws InterruptedException {
        String image = task.getContainer().getImage();
        if (image.indexOf('@') >= 0 || state.nodes().stream().noneMatch(ImageDetailsQuery::hasEngine)) {
            return Outcome.BY_NAME;
        }
        LookUpImage.Builder wanted = LookUpImage.newBuilder().setImage(image);
        login.ifPresent(wanted::setLogin);
        AgentQuestion question = AgentQuestion.newBuilder().setLookUpImage(wanted).build();
        Duration half = timeLeft.dividedBy(2);
        Deadline end = Deadline.in(half.compareTo(LONGEST) < 0 ? half : LONGEST);
        String why = "no node that may run it can be asked";
        for (Node node : candidates(state, task)) {
            if (end.isOver()) {
                break;
            }
            try {
                return outcome(agents.ask(node.getId(), question, end.left()));
            } catch (StatusException e) {
                why = e.getStatus().getDescription() == null
                        ? "node " + node.getName() + " does not answer"
                        : e.getStatus().getDescription();
            }
        }
        return new Outcome("", why, false);
    }

    private static List<Node> candidates(ClusterState state, TaskSpec task) {
        return ImageDetailsQuery.engines(state, task.getPlacement(), ANSWERING)
                .filter(node -> node.getAvailability() == Node.Availability.ACTIVE)
                .limit(MAX_AGENTS)
                .toList();
    }

    private static Outcome outcome(AgentAnswer answer) {
        return answer.hasImageFound()
                ? new Outcome(answer.getImageFound().getDigest(), "", false)
                : new Outcome("", answer.getError(), answer.getFailure() == FailureKind.FAILURE_KIND_IMAGE);
    }
}
