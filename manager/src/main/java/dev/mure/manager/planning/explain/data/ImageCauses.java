package dev.mure.manager.planning.explain.data;

import com.google.protobuf.util.Timestamps;
import dev.mure.manager.planning.explain.cluster.UnavailableNodes;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKeys;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.images.ImageCopies;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Urgency;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Finds and describes pushed images of which no copy is reachable. */
public final class ImageCauses {

    private ImageCauses() {}

    /** Checks the image of the current revision, then that of the rollback target. No rollback runs a job. */
    public static Optional<Cause> of(ClusterState state, Service service) {
        return state.currentRevision(service).flatMap(revision -> of(state, service, revision))
                .or(() -> new RollbackTargets(state, service).target().filter(_ -> !service.hasJob())
                        .flatMap(revision -> of(state, service, revision)));
    }

    private static Optional<Cause> of(ClusterState state, Service service, Revision revision) {
        String digest = revision.getTask().getContainer().getPushedImage();
        if (digest.isEmpty() || ImageCopies.hasSource(state, digest)) {
            return Optional.empty();
        }
        List<Node> holders = state.nodes().stream().filter(node -> ImageCopies.hasCopy(node, digest))
                .sorted(Comparator.comparing(Node::getName)).toList();
        return Optional.of(unreachable(service, revision, holders)
                .addDetails(() -> details(digest, holders))
                .setSince(holders.stream().flatMap(node -> UnavailableNodes.downSince(node).stream())
                        .max(Timestamps.comparator()))
                .setOrigins(() -> UnavailableNodes.origins(holders.stream())));
    }

    /** Every node that has a copy is down or removed; {@code holders} are those that are down. */
    private static Cause unreachable(Service service, Revision revision, List<Node> holders) {
        String image = revision.getTask().getContainer().getImage();
        String summary = "no copy of image " + image + " is reachable";
        String start = holders.isEmpty() ? "" : "start " + holders.getFirst().getName() + " again, or ";
        if (revision.getNumber() != service.getRevision()) {
            return new Cause(ProblemKind.IMAGE_UNREACHABLE, Urgency.URGENCY_NOTE,
                    "a rollback to revision " + revision.getNumber() + " would fail: " + summary,
                    () -> new Advice(start + "deploy that revision's sources instead of rolling back", ""));
        }
        return new Cause(ProblemKind.IMAGE_UNREACHABLE, Urgency.URGENCY_BROKEN, summary,
                () -> pushAdvice(start, image, service.getName()))
                .setKey(ProblemKeys.tasks(service.getId()))
                .setCovered(slotCause -> slotCause.problem() == ProblemKind.IMAGE_UNREACHABLE);
    }

    private static List<String> details(String digest, List<Node> holders) {
        return List.of("version " + digest + switch (holders.size()) {
            case 0 -> " is on no node";
            case 1 -> " is only on " + holders.getFirst().getName();
            default -> " is only on " + holders.getFirst().getName() + " and " + (holders.size() - 1) + " more";
        });
    }

    /** The update changes nothing if the content is the same, and is necessary if the image was rebuilt. */
    public static Advice pushAdvice(String alternative, String image, String service) {
        String quoted = ShellQuoting.quote(image);
        return new Advice(alternative + "push the image again from a machine that has it",
                "mure image push " + quoted + " && mure service update --image " + quoted + ' ' + service);
    }
}
