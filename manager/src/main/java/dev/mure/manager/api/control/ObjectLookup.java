package dev.mure.manager.api.control;

import dev.mure.manager.api.common.RequestChecks;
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

    private static final int NODES_SHOWN = 5;

    private ObjectLookup() {}

    /** Resolves a service, ignoring removed ones. */
    public static Service service(ClusterState state, String reference) throws RejectedException {
        return one("service", reference,
                state.service(reference).filter(service -> !service.getRemoved())
                        .or(() -> state.serviceByName(reference)),
                state.services().stream().filter(service -> !service.getRemoved()), Service::getId);
    }

    /** Returns the revision with this number. */
    public static Revision revision(ClusterState state, Service service, long number) throws RejectedException {
        return state.revision(service.getId(), number)
                .orElseThrow(() -> new RejectedException(RejectedException.Kind.NOT_FOUND, "service " + service.getName()
                        + " has no revision " + Long.toUnsignedString(number) + ": those kept are "
                        + keptRevisions(state, service)));
    }

    /** Formats the numbers of the retained revisions. */
    public static String keptRevisions(ClusterState state, Service service) {
        return state.revisionsOf(service.getId())
                .stream()
                .map(revision -> Long.toString(revision.getNumber()))
                .collect(Collectors.joining(", "));
    }

    /** Resolves a named object. An older version of a secret or config is found only by its id. */
    public static NamedObject object(ClusterState state, KindCase kind, String reference) throws RejectedException {
        return one(FileReference.word(kind), reference, exact(state, kind, reference),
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
        List<Node> meant = nodes(state, reference);
        List<Node> there = meant.stream().filter(ObjectLookup::isThere).toList();
        return single(there.size() == 1 ? there : meant, reference);
    }

    /** Resolves a node for an irreversible operation: a name that several nodes share is rejected as ambiguous. */
    public static Node onlyNode(ClusterState state, String reference) throws RejectedException {
        return single(nodes(state, reference), reference);
    }

    private static <T> T one(String kind, String reference, Optional<T> exact, Stream<T> all, Function<T, String> id)
            throws RejectedException {
        requireWord(kind, reference);
        if (exact.isPresent()) {
            return exact.get();
        }
        List<T> found = all.filter(each -> id.apply(each).startsWith(reference)).toList();
        return switch (found.size()) {
            case 0 -> throw notFound(kind, reference);
            case 1 -> found.getFirst();
            default -> throw ambiguous(kind, reference, found.size(), "");
        };
    }

    private static List<Node> nodes(ClusterState state, String reference) throws RejectedException {
        requireWord("node", reference);
        Optional<Node> exact = state.node(reference);
        if (exact.isPresent()) {
            return List.of(exact.get());
        }
        List<Node> named = state.nodes().stream().filter(node -> node.getName().equals(reference)).toList();
        return named.isEmpty()
                ? state.nodes().stream().filter(node -> node.getId().startsWith(reference)).toList()
                : named;
    }

    private static Node single(List<Node> found, String reference) throws RejectedException {
        return switch (found.size()) {
            case 0 -> throw notFound("node", reference);
            case 1 -> found.getFirst();
            default -> throw ambiguous("node", reference, found.size(), ": use the id, " + found.stream()
                    .sorted(Comparator.comparing(Node::getId))
                    .limit(NODES_SHOWN)
                    .map(node -> node.getId() + (isThere(node) ? "" : " (down)"))
                    .collect(Collectors.joining(" or ")) + (found.size() > NODES_SHOWN ? " …" : ""));
        };
    }

    private static boolean isThere(Node node) {
        return !node.getLeaving() && node.getState() != NodeState.NODE_STATE_DOWN;
    }

    private static void requireWord(String kind, String reference) throws RejectedException {
        RequestChecks.require(!reference.isEmpty(), kind + ": say which one, by id, name or the beginning of its id");
    }

    private static RejectedException notFound(String kind, String reference) {
        return new RejectedException(RejectedException.Kind.NOT_FOUND, kind + ' ' + plain(reference) + " not found");
    }

    private static RejectedException ambiguous(String kind, String reference, int matches, String advice) {
        return new RejectedException(RejectedException.Kind.INVALID,
                kind + ' ' + plain(reference) + " is ambiguous (" + matches + " matches found)" + advice);
    }

    /** Formats a reference for a message: unquoted like Docker, unless it is not a plain word. */
    public static String plain(String reference) {
        return SpecValidation.plain(reference);
    }
}
