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

/** Finds what a user means by a word: the exact id, else the exact name, else the one id that begins so. Refuses what means nothing, or several. */
public final class ObjectLookup {

    private static final int NODES_SHOWN = 5;

    private ObjectLookup() {}

    /** Never one that was removed. */
    public static Service service(ClusterState state, String reference) throws RejectedException {
        return one("service", reference,
                state.service(reference).filter(service -> !service.getRemoved())
                        .or(() -> state.serviceByName(reference)),
                state.services().stream().filter(service -> !service.getRemoved()), Service::getId);
    }

    /** A revision by its number. */
    public static Revision revision(ClusterState state, Service service, long number) throws RejectedException {
        return state.revision(service.getId(), number)
                .orElseThrow(() -> new RejectedException(RejectedException.Kind.NOT_FOUND, "service " + service.getName()
                        + " has no revision " + Long.toUnsignedString(number) + ": those kept are "
                        + keptRevisions(state, service)));
    }

    /** The numbers of the revisions that are kept. */
    public static String keptRevisions(ClusterState state, Service service) {
        return state.revisionsOf(service.getId())
                .stream()
                .map(revision -> Long.toString(revision.getNumber()))
                .collect(Collectors.joining(", "));
    }

    /** Of a secret or config an older version only if its id was given. */
    public static NamedObject object(ClusterState state, KindCase kind, String reference) throws RejectedException {
        return one(FileReference.word(kind), reference, exact(state, kind, reference),
                state.objects(kind).stream().filter(ObjectLookup::isVisible), NamedObject::getId);
    }

    /** The present version of a secret or config. */
    public static NamedObject newest(ClusterState state, KindCase kind, String reference) throws RejectedException {
        NamedObject found = object(state, kind, reference);
        return state.objectNamed(kind, found.getName()).orElse(found);
    }

    /** That of this id, else of this name. */
    public static Optional<NamedObject> exact(ClusterState state, KindCase kind, String reference) {
        return state.object(reference).filter(object -> object.getKindCase() == kind && isVisible(object))
                .or(() -> state.objectNamed(kind, reference));
    }

    /** A removed network is kept only for its stopping tasks. */
    private static boolean isVisible(NamedObject object) {
        return !object.hasNetwork() || !object.getSuperseded();
    }

    /**
     * A node that left or lost its directory and joined again is listed twice under its name until the old entry is removed: the name means the one
     * that is there.
     */
    public static Node node(ClusterState state, String reference) throws RejectedException {
        List<Node> meant = nodes(state, reference);
        List<Node> there = meant.stream().filter(ObjectLookup::isThere).toList();
        return single(there.size() == 1 ? there : meant, reference);
    }

    /** For what can't be taken back: a name that several have does not say which. */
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

    /** Docker prints the word bare; whatever does not look like one is quoted. */
    public static String plain(String reference) {
        return SpecValidation.plain(reference);
    }
}
