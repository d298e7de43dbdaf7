package dev.mure.manager.operations.token;

import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.stack.StackMembers;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.stack.ChangedServices;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackService;
import dev.mure.v1.StackStep;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Defines the tokens of a stack's deployment and rollback. */
public final class StackTokens {

    private StackTokens() {}

    /** @param images the resolved images, by service name */
    public static PlanToken deployment(DeployStackRequest request, Map<String, ResolvedImage> images) {
        String stack = request.getStack().getName();
        return new PlanToken(state -> origin(state, stack), (before, _, _) -> {
            Baseline baseline = new Baseline(before, stack);
            Map<String, String> services = new TreeMap<>();
            if (request.getPrune()) {
                baseline.members().forEach(name -> services.put(name, baseline.describe(name) + " pruned"));
                request.getInactiveServicesList().forEach(services::remove);
            }
            for (StackService service : request.getStack().getServicesList()) {
                ServiceSpec spec = service.getSpec();
                String name = spec.getName();
                ContainerSpec container = spec.getTask().getContainer();
                boolean setsReplicas =
                        spec.getReplicated().hasReplicas() || baseline.step(name).getDeployed().getNamesReplicas();
                services.put(name, baseline.describe(name) + " to image " + container.getImage() + ' '
                        + container.getPushedImage() + images.getOrDefault(name, ResolvedImage.NONE).digest().orElse("")
                        + (setsReplicas ? baseline.describeScaling(name, spec) : ""));
            }
            return List.copyOf(services.values());
        });
    }

    public static PlanToken rollback(String stack) {
        return new PlanToken(state -> origin(state, stack), (before, after, _) -> after.index() == before.index()
                ? List.of("unchanged")
                : rollbackFacts(before, stack, latestRollout(after, stack)));
    }

    /** @param rollback its touched steps have their targets in {@code before} */
    static List<String> rollbackFacts(ClusterState state, String stack, StackRollout rollback) {
        Baseline baseline = new Baseline(state, stack);
        Map<String, String> services = new TreeMap<>();
        // A service whose step is waiting is rolled back too, if that step starts first.
        baseline.waiting().forEach(name -> services.put(name,
                baseline.describe(name) + baseline.describeRevertedScaling(name)));
        for (StackStep step : rollback.getStepsList()) {
            if (step.getTouched()) {
                String name = step.getServiceName();
                ServiceVersion target = step.getBefore();
                // A service that is created again has no target revision.
                boolean reverts = target.getRevision() == baseline.revision(name)
                        || (step.hasBefore() && target.getRevision() == 0);
                services.put(name, baseline.describe(name) + (reverts ? "" : " to revision " + target.getRevision())
                        + (target.getKeepsReplicas() ? "" : baseline.describeScaling(name, target.getSpec())));
            }
        }
        List<String> facts = new ArrayList<>(services.values());
        facts.add("rollback of " + rollback.getIndex() + " to " + rollback.getReturnsTo());
        return facts;
    }

    private static String origin(ClusterState state, String stack) {
        StackRollout latest = latestRollout(state, stack);
        return stack + " at " + latest.getIndex()
                + (StackStates.isRollback(latest) ? " rolled back to " + latest.getReturnsTo() : "");
    }

    private static StackRollout latestRollout(ClusterState state, String stack) {
        return state.objectNamed(KindCase.STACK, stack).orElseGet(NamedObject::getDefaultInstance).getStack()
                .getRollout();
    }

    /**
     * Describes the services of a stack in terms that the steps of its latest deployment do not change. So that
     * deployment's progress invalidates no token, whereas a change by hand does.
     */
    private static final class Baseline {

        private final ClusterState state;
        private final String stack;
        private final StackRollout latest;
        private final Map<String, StackStep> steps = new HashMap<>();

        Baseline(ClusterState state, String stack) {
            this.state = state;
            this.stack = stack;
            this.latest = latestRollout(state, stack);
            latest.getStepsList().forEach(step -> steps.put(step.getServiceName(), step));
        }

        StackStep step(String name) {
            return steps.getOrDefault(name, StackStep.getDefaultInstance());
        }

        List<String> waiting() {
            return steps.keySet().stream().filter(this::isWaiting).toList();
        }

        private boolean isWaiting(String name) {
            return step(name).getProgress() == StackStep.Progress.WAITING;
        }

        /** Returns the names of the services that the stack has once all steps have started. */
        List<String> members() {
            List<String> names = new ArrayList<>(waiting());
            StackMembers.services(state, stack).forEach(service -> names.add(service.getName()));
            names.removeIf(name -> isWaiting(name) && step(name).getGoes());
            return names;
        }

        /** Returns the revision from before the deployment; 0 if the service did not exist. */
        long revision(String name) {
            return step(name).getTouched() ? step(name).getBefore().getRevision() : currentRevision(name);
        }

        private long currentRevision(String name) {
            return state.serviceByName(name).map(Service::getRevision).orElse(0L);
        }

        String describe(String name) {
            StackStep step = step(name);
            // A step that has only lost a domain is touched before it starts.
            boolean hasRevision = step.getTouched() && !(isWaiting(name) && step.getRevision() == 0);
            long expected = hasRevision ? step.getRevision() : revision(name);
            return name + " from revision " + revision(name)
                    + (currentRevision(name) == expected ? "" : " changed to " + currentRevision(name))
                    + changedSettings(name);
        }

        /** Skips a step that is waiting, because it overwrites such changes when it starts. */
        private List<String> changedSettings(String name) {
            return state.serviceByName(name).filter(_ -> !isWaiting(name))
                    .map(service -> ChangedServices.pathsOutsideContainer(state, service, step(name).getDeployed()))
                    .orElse(List.of());
        }

        /** Names the count that a spec overwrites, which is the one after the service's step; empty for none. */
        String describeScaling(String name, ServiceSpec target) {
            return target.hasReplicated() ? describeScaling(name, target.getReplicated().getReplicas()) : "";
        }

        /** Like {@link #describeScaling}, for the rollback of a step that is still waiting. */
        String describeRevertedScaling(String name) {
            return currentReplicas(name).map(replicas -> describeScaling(name, replicas)).orElse("");
        }

        private String describeScaling(String name, int target) {
            return deployedReplicas(name).filter(replicas -> replicas != target)
                    .map(replicas -> " replicas " + replicas + " to " + target).orElse("");
        }

        private Optional<Integer> deployedReplicas(String name) {
            StackStep step = step(name);
            ServiceVersion next = StackStates.isRollback(latest) ? step.getBefore() : step.getNext();
            if (isWaiting(name) && step.getGoes()) {
                return Optional.empty();
            }
            return isWaiting(name) && next.getSpec().getReplicated().hasReplicas() && !next.getKeepsReplicas()
                    ? Optional.of(next.getSpec().getReplicated().getReplicas())
                    : currentReplicas(name);
        }

        private Optional<Integer> currentReplicas(String name) {
            return state.serviceByName(name).filter(service -> service.hasReplicated() && !service.hasJob())
                    .map(service -> service.getReplicated().getReplicas());
        }
    }
}
