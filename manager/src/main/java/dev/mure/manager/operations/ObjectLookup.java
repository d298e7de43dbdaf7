package dev.mure.manager.operations;

import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.SpecValidation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Resolves a user's reference to an object: by exact id, then by exact name, then by unique id prefix. Rejects
 * references that are unknown or ambiguous.
 */
public final class ObjectLookup {

    private static final int MAX_NODES_SHOWN = 5;

    private ObjectLookup() {}

    /** Resolves a service, ignoring removed ones. */
    public static Service service(ClusterState state, String reference) throws RejectedException {
        return resolve("service", reference,
                state.service(reference).filter(service -> !service.getRemoved())
                        .or(() -> state.serviceByName(reference)),
                state.services().stream().filter(service -> !service.getRemoved()), Service::getId);
    }

    /** Returns the revision with this number. */
    public static Revision revision(ClusterState state, Service service, long number) throws RejectedException {
        return state.revision(service.getId(), number)
                .orElseThrow(() -> new RejectedException(RejectedException.Kind.NOT_FOUND,
                        "service " + service.getName()
                                + " has no revision " + Long.toUnsignedString(number) + ": the retained revisions are "
                                + formatRetainedRevisions(state, service)));
    }

    /** Formats the numbers of the retained revisions. */
    public static String formatRetainedRevisions(ClusterState state, Service service) {
        return state.revisionsOf(service.getId())
                .stream()
                .map(revision -> Long.toString(revision.getNumber()))
                .collect(Collectors.joining(", "));
    }

    /** Resolves a named object. An older version of a secret or config is found only by its id. */
    public static NamedObject object(ClusterState state, KindCase kind, String reference) throws RejectedException {
        return resolve(FileReference.kindName(kind), reference, exact(state, kind, reference),
                state.objects(kind).stream().filter(ObjectLookup::isVisible), NamedObject::getId);
    }

    /** Resolves a secret or config to its current version. */
    public static NamedObject newest(ClusterState state, KindCase kind, String reference) throws RejectedException {
        NamedObject found = object(state, kind, reference);
        return state.objectNamed(kind, found.getName()).orElse(found);
    }

    /** Returns the object with exactly this id, or else this name. */
    public static Optional<NamedObject> exact(ClusterState state, KindCase kind, String reference) {
        return state.object(reference).filter(object -> object.getKindCase() == kind && isVisible(object))
                .or(() -> state.objectNamed(kind, reference));
    }

    /** Hides a removed network, which is retained only for its stopping tasks. */
    private static boolean isVisible(NamedObject object) {
        return !object.hasNetwork() || !object.getSuperseded();
    }

    /**
     * Resolves a node. A node that left or lost its data directory and then rejoined is listed twice under its name
     * until the old entry is removed; the name then refers to the live entry.
     */
    public static Node node(ClusterState state, String reference) throws RejectedException {
        List<Node> matches = matchingNodes(state, reference);
        List<Node> live = matches.stream().filter(ObjectLookup::isLive).toList();
        return requireSingle(live.size() == 1 ? live : matches, reference);
    }

    /** Resolves a node for an irreversible operation: a name that several nodes share is rejected as ambiguous. */
    public static Node unambiguousNode(ClusterState state, String reference) throws RejectedException {
        return requireSingle(matchingNodes(state, reference), reference);
    }

    private static <T> T resolve(String kind, String reference, Optional<T> exact, Stream<T> candidates,
            Function<T, String> id)
            throws RejectedException {
        requireReference(kind, reference);
        if (exact.isPresent()) {
            return exact.get();
        }
        List<T> found = candidates.filter(candidate -> id.apply(candidate).startsWith(reference)).toList();
        return switch (found.size()) {
            case 0 -> throw notFound(kind, reference);
            case 1 -> found.getFirst();
            default -> throw ambiguous(kind, reference, found.size(), "");
        };
    }

    private static List<Node> matchingNodes(ClusterState state, String reference) throws RejectedException {
        requireReference("node", reference);
        Optional<Node> exact = state.node(reference);
        if (exact.isPresent()) {
            return List.of(exact.get());
        }
        List<Node> named = state.nodes().stream().filter(node -> node.getName().equals(reference)).toList();
        return named.isEmpty()
                ? state.nodes().stream().filter(node -> node.getId().startsWith(reference)).toList()
                : named;
    }

    private static Node requireSingle(List<Node> found, String reference) throws RejectedException {
        return switch (found.size()) {
            case 0 -> throw notFound("node", reference);
            case 1 -> found.getFirst();
            default -> throw ambiguous("node", reference, found.size(), ": use the id, " + found.stream()
                    .sorted(Comparator.comparing(Node::getId))
                    .limit(MAX_NODES_SHOWN)
                    .map(node -> node.getId() + (isLive(node) ? "" : " (down)"))
                    .collect(Collectors.joining(" or ")) + (found.size() > MAX_NODES_SHOWN ? " …" : ""));
        };
    }

    private static boolean isLive(Node node) {
        return !node.getLeaving() && node.getState() != NodeState.NODE_STATE_DOWN;
    }

    private static void requireReference(String kind, String reference) throws RejectedException {
        RequestChecks.require(!reference.isEmpty(), kind + ": specify an id, name or id prefix");
    }

    private static RejectedException notFound(String kind, String reference) {
        return new RejectedException(RejectedException.Kind.NOT_FOUND,
                kind + ' ' + formatReference(reference) + " not found");
    }

    private static RejectedException ambiguous(String kind, String reference, int matches, String advice) {
        return new RejectedException(RejectedException.Kind.INVALID,
                kind + ' ' + formatReference(reference) + " is ambiguous (" + matches + " matches found)" + advice);
    }

    /** Formats a reference for a message: unquoted like Docker, unless it is not a plain word. */
    public static String formatReference(String reference) {
        return SpecValidation.quoteIfNeeded(reference);
    }
}
