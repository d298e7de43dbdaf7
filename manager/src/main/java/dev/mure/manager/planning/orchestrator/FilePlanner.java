package dev.mure.manager.planning.orchestrator;

import dev.mure.manager.planning.Changes;
import dev.mure.manager.planning.Plan;
import dev.mure.manager.planning.Planner;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Service;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Prunes superseded versions of secrets and configs that no retained revision refers to and that no stack rollback
 * could need.
 */
final class FilePlanner implements Planner {

    @Override
    public Plan plan(ClusterState state, Changes changed, long nowMillis) {
        if (changed.services().isEmpty() && changed.objects().isEmpty()) {
            return Plan.EMPTY;
        }
        List<NamedObject> superseded = Stream.of(KindCase.SECRET, KindCase.CONFIG)
                .flatMap(kind -> state.objects(kind).stream())
                .filter(NamedObject::getSuperseded)
                .toList();
        if (superseded.isEmpty()) {
            return Plan.EMPTY;
        }
        Set<String> needed = state.services().stream()
                .map(Service::getId)
                .flatMap(service -> state.revisionsOf(service).stream())
                .flatMap(revision -> FileReference.in(revision.getTask()))
                .map(FileReference::id)
                .collect(Collectors.toCollection(TreeSet::new));
        state.objects(KindCase.STACK).stream().map(NamedObject::getStack).forEach(stack -> {
            needed.addAll(stack.getRollout().getReplacedFileIdsList());
            needed.addAll(stack.getPrevious().getReplacedFileIdsList());
        });
        Plan.Builder plan = new Plan.Builder();
        superseded.stream().map(NamedObject::getId).filter(id -> !needed.contains(id)).forEach(plan::removeObject);
        return plan.build();
    }
}
