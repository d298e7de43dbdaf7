package dev.mure.manager.operations.token;

import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.stack.StackRollbacks;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.stack.steps.StepEvaluator;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ControlRolloutRequest;
import dev.mure.v1.RestartSlotRequest;
import dev.mure.v1.Revision;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.Service;
import java.util.ArrayList;
import java.util.List;

/** Defines the tokens of the actions on one service. Each names the revisions and the replicas that it changes. */
public final class ServiceTokens {

    /** Names what is specific to one kind of action. */
    private interface Details {
        List<String> of(ClusterState before, ClusterState after, Service service, long nowMillis);
    }

    private ServiceTokens() {}

    /** Returns the token of an update or a patch, which includes scaling and restarting all tasks. */
    public static PlanToken update(String reference) {
        return token("update", reference, (before, after, service, _) -> {
            boolean resumes = isPaused(before, service) && !isPaused(after, service);
            return resumes ? List.of("resumes") : List.of();
        });
    }

    public static PlanToken rollback(RollbackServiceRequest request) {
        return token("rollback", request.getService(), ServiceTokens::stackRollback);
    }

    public static PlanToken control(ControlRolloutRequest request) {
        return token(request.getActionCase().name(), request.getService(), (before, after, service, nowMillis) -> {
            List<String> facts = new ArrayList<>(stackRollback(before, after, service, nowMillis));
            before.rollout(service.getId())
                    .ifPresent(rollout -> facts.add((RolloutStates.isRollback(rollout) ? "rollback " : "rollout ")
                            + rollout.getFromRevision() + " to " + rollout.getToRevision()));
            return facts;
        });
    }

    public static PlanToken restart(RestartSlotRequest request) {
        // The name of a service has no dot.
        return token("restart", request.getSlot().split("\\.", -1)[0], (_, _, _, _) -> List.of());
    }

    private static PlanToken token(String action, String reference, Details details) {
        return new PlanToken(state -> {
            Service service = ObjectLookup.service(state, reference);
            return service.getId() + " at revision " + service.getRevision();
        }, (before, after, nowMillis) -> {
            Service service = ObjectLookup.service(before, reference);
            Service next = after.service(service.getId()).orElseThrow();
            List<String> facts = new ArrayList<>(List.of(action, "to revision " + next.getRevision()));
            // The number of a stored revision stands for its image, whose digest a task may report at any time.
            if (before.currentRevision(next).isEmpty()) {
                String image = image(after, next);
                facts.add(image.equals(image(before, service)) ? "same image" : "image " + image);
            }
            if (!next.getReplicated().equals(service.getReplicated())) {
                facts.add("replicas " + service.getReplicated().getReplicas() + " to "
                        + next.getReplicated().getReplicas());
            }
            facts.addAll(details.of(before, after, service, nowMillis));
            return facts;
        });
    }

    private static String image(ClusterState state, Service service) {
        Revision revision = state.currentRevision(service).orElseThrow();
        return revision.getTask().getContainer().getImage() + ' ' + PushedImages.digest(revision);
    }

    private static boolean isPaused(ClusterState state, Service service) {
        return state.rollout(service.getId()).filter(RolloutStates::isPaused).isPresent();
    }

    /** Names the rollback of the deployment that the action ends, if it ends one. */
    private static List<String> stackRollback(ClusterState before, ClusterState after, Service service,
            long nowMillis) {
        return StepEvaluator.stackFailedBy(after, service, nowMillis)
                .map(stack -> StackTokens.rollbackFacts(before, stack.getName(),
                        new StackRollbacks(after, stack).afterFailureOf(service)))
                .orElse(List.of());
    }
}
