package dev.mure.manager.planning.notifications;

import dev.mure.docker.StackLabel;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.explain.releases.FailedDeployment;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Event;
import dev.mure.v1.Explanation;
import dev.mure.v1.Explanation.Subject;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Service;
import dev.mure.v1.StackRollout;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Recognizes and describes the rollbacks of services and stacks. */
final class RollbackNotices {
    private RollbackNotices() {}

    /** Returns the stacks whose latest deployment is being rolled back, or was. */
    static List<NamedObject> rolledBackStacks(ClusterState state) {
        return state.objects(KindCase.STACK).stream().filter(stack -> isRollback(stack.getStack().getRollout()))
                .toList();
    }

    /** Returns the latest deployment of a service's stack, if it is being rolled back, or was. */
    private static Optional<StackRollout> deploymentOf(ClusterState state, Service service) {
        return StackLabel.stackOf(service.getLabelsList()).flatMap(name -> state.objectNamed(KindCase.STACK, name))
                .map(stack -> stack.getStack().getRollout()).filter(RollbackNotices::isRollback);
    }

    private static boolean isRollback(StackRollout deployment) {
        return switch (deployment.getState()) {
            case ROLLOUT_STATE_ROLLBACK_STARTED, ROLLOUT_STATE_ROLLBACK_PAUSED, ROLLOUT_STATE_ROLLBACK_COMPLETED ->
                    true;
            default -> false;
        };
    }

    static Explanation ofStack(ClusterState state, NamedObject stack) {
        StackRollout deployment = stack.getStack().getRollout();
        Explanation.Builder notice = Explanation.newBuilder().setSubject(Subject.STACK).setId(stack.getId())
                .setName(stack.getName()).setCause(ProblemKind.DEPLOYMENT_ROLLED_BACK.code());
        FailedDeployment failed = new FailedDeployment(state, stack.getName(), deployment);
        failed.message().ifPresent(message -> notice.addDetails("rolled back from release: " + message));
        notice.addAllDetails(StackStates.rollbackWarnings(deployment));
        if (!StackStates.hasFailed(deployment)) {
            // After an abort, the author is still the user who deployed.
            String requester = deployment.getAuthor().isEmpty() || deployment.getAborted()
                    ? "on request"
                    : "by " + deployment.getAuthor();
            return notice.setUrgency(Urgency.URGENCY_NOTE).setSummary("its deployment is rolled back " + requester)
                    .setStep("check its services").setCommand("mure stack services " + stack.getName()).build();
        }
        return notice.setUrgency(Urgency.URGENCY_WAITS)
                .setSummary("its deployment is rolled back: " + deployment.getMessage())
                .addAllLastOutput(deployment.getFailure().getLastOutputList())
                .setStep("fix " + deployment.getFailedService() + ", then deploy again")
                .setCommand(failed.command()).build();
    }

    /** True if the event begins a rollback. One that has no task to replace is complete at once. */
    static boolean beginsRollback(Map<String, String> attributes) {
        String old = attributes.getOrDefault("updatestate.old", "");
        String current = attributes.getOrDefault("updatestate.new", "");
        return (current.equals("rollback_started") || current.equals("rollback_completed"))
                && !old.equals("rollback_started") && !old.equals("rollback_paused");
    }

    /** True if the message about the service's stack covers the event. */
    static boolean isPartOfStackRollback(ClusterState state, Event event) {
        return state.service(event.getId()).flatMap(service -> deploymentOf(state, service))
                .filter(deployment -> event.getIndex() >= deployment.getIndex()
                        && (!deployment.hasEndedAt()
                                || event.getClockMillis() <= deployment.getEndedClockMillis()))
                .isPresent();
    }

    /** Prefers the finding, which has the output and better advice, but is gone once the service is updated again. */
    static Explanation ofService(Event event, Map<String, String> attributes, List<Explanation> findings) {
        for (Explanation finding : findings) {
            if (finding.getId().equals(event.getId()) && finding.getCause().equals(ProblemKind.ROLLED_BACK.code())) {
                return finding.toBuilder().setUrgency(Urgency.URGENCY_WAITS).build();
            }
        }
        String name = attributes.getOrDefault("name", "");
        String author = attributes.getOrDefault("by", "");
        String error = attributes.getOrDefault("updatestate.error", "");
        return Explanation.newBuilder().setSubject(Subject.SERVICE).setId(event.getId()).setName(name)
                .setCause(ProblemKind.ROLLED_BACK.code())
                .setUrgency(error.isEmpty() ? Urgency.URGENCY_NOTE : Urgency.URGENCY_WAITS)
                .setSummary("rolled back" + (author.isEmpty() ? "" : " by " + author)
                        + (error.isEmpty() ? "" : ": " + error))
                .setStep("check its revisions").setCommand("mure service history " + name).build();
    }
}
