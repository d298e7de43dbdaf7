package dev.mure.manager.planning.explain.cluster;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.Finding;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.v1.ContainedFailure;
import dev.mure.v1.Explanation.Subject;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Urgency;
import java.util.List;

/** Describes the planners and stacks that the leader skips because of a bug. */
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

    private static Cause cause(ProblemKind problem, ContainedFailure failure, String skipped) {
        return new Cause(problem, Urgency.URGENCY_BROKEN,
                failure.getEffect() + ": the leader skips " + skipped + " because of a bug in Mure",
                () -> new Advice("report the error in the leader's log, and see 'The leader hits a bug' in the"
                        + " on-call guide", "journalctl -u mure-manager -n 300 --no-pager"))
                .setSince(failure.getSince())
                .setKey(problem.code() + '/' + failure.getName());
    }
}
