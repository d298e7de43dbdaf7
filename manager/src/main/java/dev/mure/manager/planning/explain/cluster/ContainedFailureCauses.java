package dev.mure.manager.planning.explain.cluster;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.Finding;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ContainedFailure;
import dev.mure.v1.Explanation.Subject;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Service;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Describes the planners and stacks that the leader skips because of a bug, and the objects that have stalled. */
public final class ContainedFailureCauses {

    private ContainedFailureCauses() {}

    public static List<Cause> ofPlanners(ManagerObservations managers) {
        return managers.containedFailures().stream()
                .filter(failure -> failure.getKind() == ContainedFailure.Kind.PLANNER)
                .map(failure -> cause(ProblemKind.PLANNER_SKIPPED, failure, failure.getName()))
                .toList();
    }

    public static List<Finding> ofStack(NamedObject stack, ManagerObservations managers) {
        return managers.containedFailures().stream()
                .filter(failure -> failure.getKind() == ContainedFailure.Kind.STACK
                        && failure.getName().equals(stack.getName()))
                .map(failure -> new Finding(Subject.STACK, stack.getId(), stack.getName(),
                        cause(ProblemKind.STACK_SKIPPED, failure, "this stack")))
                .toList();
    }

    public static List<Finding> ofService(Service service, ManagerObservations managers) {
        return stalls(managers).filter(stall -> stall.getName().equals(service.getId()))
                .map(stall -> Finding.of(service, stalled(stall, "no task is started or updated: " + stall.getEffect(),
                        new Advice("scale the service down, or remove it; see 'A change is too large' in the"
                                + " on-call guide", ""))))
                .toList();
    }

    public static List<Cause> ofNamedObjects(ClusterState state, ManagerObservations managers) {
        return stalls(managers).flatMap(stall -> state.object(stall.getName()).stream()
                .map(object -> stalled(stall,
                        "the record of " + object.getKindCase().name().toLowerCase(Locale.ROOT).replace('_', ' ')
                                + ' ' + object.getName() + " is out of date: " + stall.getEffect(),
                        new Advice("let fewer tasks use it; see 'A change is too large' in the on-call guide", ""))))
                .toList();
    }

    private static Stream<ContainedFailure> stalls(ManagerObservations managers) {
        return managers.containedFailures().stream()
                .filter(failure -> failure.getKind() == ContainedFailure.Kind.OBJECT);
    }

    private static Cause stalled(ContainedFailure stall, String summary, Advice advice) {
        return new Cause(ProblemKind.CHANGE_TOO_LARGE, Urgency.URGENCY_BROKEN, summary, () -> advice)
                .setSince(stall.getSince())
                .setKey(ProblemKind.CHANGE_TOO_LARGE.code() + '/' + stall.getName());
    }

    private static Cause cause(ProblemKind problem, ContainedFailure failure, String skipped) {
        return new Cause(problem, Urgency.URGENCY_BROKEN,
                failure.getEffect() + ": the leader skips " + skipped + " because of a bug in Mure",
                () -> new Advice("report the error in the leader's log, and see 'The leader hits a bug' in the"
                        + " on-call guide", "journalctl -u mure-manager -n 300 --no-pager"))
                .setSince(failure.getSince())
                .setKey(problem.code() + '/' + failure.getName());
    }
}
