package dev.mure.manager.api.control;

import dev.mure.docker.StackLabel;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Explanation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Resolves a user's reference to a service, node, stack or task: by id or name, otherwise by id prefix. */
public final class SubjectLookup {

    /** An object that can be explained. */
    public interface Subject {
        List<Explanation> explain(Explanations explanations);
    }

    private SubjectLookup() {}

    /**
     * Resolves a reference. If objects of several kinds have that name, a service takes precedence, then a node, then a
     * stack.
     *
     * @throws RejectedException if the reference is unknown or ambiguous
     */
    public static Subject find(ClusterState state, String reference) throws RejectedException {
        RequestChecks.require(!reference.isEmpty(), "specify what to explain: a service, stack, node or task");
        Optional<Service> service = state.service(reference)
                .or(() -> state.serviceByName(reference))
                .or(() -> byNameIncludingRemoved(state, reference));
        if (service.isPresent()) {
            return explanations -> explanations.inDetail(service.get());
        }
        if (state.nodes().stream()
                .anyMatch(node -> node.getId().equals(reference) || node.getName().equals(reference))) {
            Node node = ObjectLookup.node(state, reference);
            return explanations -> explanations.of(node);
        }
        Optional<NamedObject> stack = state.objectNamed(NamedObject.KindCase.STACK, reference);
        String stackName = stack.map(NamedObject::getName).orElse(reference);
        List<Service> members = state.services().stream()
                .filter(member -> StackLabel.belongsTo(member.getLabelsList(), stackName))
                .sorted(Comparator.comparing(Service::getName))
                .toList();
        if (stack.isPresent() || !members.isEmpty()) {
            return explanations -> explanations.ofStack(stack, members);
        }
        Optional<Task> task = state.task(reference).or(() -> TaskLookup.bySlot(state, reference));
        return task.isPresent() ? explanations -> explanations.of(task.get()) : byPrefix(state, reference);
    }

    private static Subject byPrefix(ClusterState state, String reference) throws RejectedException {
        List<Subject> matches = Stream.of(
                state.services()
                        .stream()
                        .filter(service -> service.getId().startsWith(reference))
                        .<Subject>map(service -> explanations -> explanations.inDetail(service)),
                state.nodes()
                        .stream()
                        .filter(node -> node.getId().startsWith(reference))
                        .<Subject>map(node -> explanations -> explanations.of(node)),
                state.tasks()
                        .stream()
                        .filter(task -> task.getId().startsWith(reference))
                        .<Subject>map(task -> explanations -> explanations.of(task)))
                .flatMap(subjects -> subjects)
                .toList();
        return switch (matches.size()) {
            case 0 -> throw new RejectedException(RejectedException.Kind.NOT_FOUND,
                    "no such service, stack, node or task: " + ObjectLookup.formatReference(reference));
            case 1 -> matches.getFirst();
            default -> throw new RejectedException(RejectedException.Kind.INVALID,
                    ObjectLookup.formatReference(reference) + " is ambiguous ("
                            + matches.size() + " matches found): use a name or a longer part of the id");
        };
    }

    private static Optional<Service> byNameIncludingRemoved(ClusterState state, String name) {
        return state.services().stream().filter(service -> service.getName().equals(name)).findFirst();
    }
}
