package dev.mure.manager.api.control;

import com.google.protobuf.Message;
import dev.mure.docker.StackLabel;
import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.DryRuns;
import dev.mure.manager.operations.service.AnonymousVolumes;
import dev.mure.manager.operations.service.EmptyStarts;
import dev.mure.manager.operations.service.ForeignWriters;
import dev.mure.manager.operations.service.InPlaceWarnings;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.SurveyedPaths;
import dev.mure.manager.operations.service.VolumeAdoption;
import dev.mure.manager.operations.stack.StackMembers;
import dev.mure.manager.operations.stack.StackProjection;
import dev.mure.manager.planning.service.StackStates;
import dev.mure.manager.planning.storage.location.PathCopies;
import dev.mure.manager.planning.storage.location.SilentCopies;
import dev.mure.manager.planning.storage.location.VolumeSurvey;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Revision;
import dev.mure.v1.RollBackStackResponse;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.Stack;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.StackStep;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Queries the nodes for the volumes and bind sources of a request, and extends its decision by the responses. That
 * happens before the decision, so that the leader's thread never waits for a node. A request that cannot start a task
 * queries no node.
 */
public record ExistingDataQuery(AgentQueries agents, Supplier<ClusterState> state) {

    /** Extends the creation or update of a service. */
    public <R extends Message> Decision<R> forService(Decision<R> change, ServiceSpec spec)
            throws InterruptedException {
        Decision<R> decision = AnonymousVolumes.extend(change, spec.getName());
        // A reader may plan an update, but may not explore the hosts.
        if (Caller.current().kind() == Caller.Kind.READER) {
            return decision;
        }
        ClusterState before = state.get();
        List<ServiceSpec> specs = startedBy(decision, List.of(spec), before, before.clockMillis());
        if (specs.isEmpty()) {
            return decision;
        }
        SurveyedPaths paths = surveyPaths(specs);
        return withVolumesAndWriters(InPlaceWarnings.extend(paths.inService(decision), specs, UnaryOperator.identity()),
                new EmptyStarts(specs, false), paths);
    }

    /** Refuses nothing. Without a survey, shared storage would pass for a local directory, and tie its task to a node. */
    public <R extends Message> Decision<R> forImport(Decision<R> decision, ServiceSpec spec)
            throws InterruptedException {
        return surveyPaths(List.of(spec)).inExistingServices(decision);
    }

    /**
     * Also surveys the paths of services that the deployment may remove, because its rollback would bring them back.
     *
     * @param before the state for the dry run that shows which tasks may start
     */
    public Decision<DeployStackResponse> forDeployment(Decision<DeployStackResponse> deployment, StackSpec stack,
            ClusterState before, long nowMillis) throws InterruptedException {
        List<ServiceSpec> specs = new ArrayList<>();
        for (StackService service : stack.getServicesList()) {
            specs.add(service.getSpec().toBuilder().clearLabels()
                    .addAllLabels(StackLabel.withStack(service.getSpec().getLabelsList(), stack.getName())).build());
        }
        Map<String, ServiceSpec> withMembers = memberSpecs(before, stack.getName());
        specs.forEach(spec -> withMembers.put(spec.getName(), spec));
        List<ServiceSpec> starting = startedBy(deployment, specs, before, nowMillis);
        if (starting.isEmpty()) {
            return deployment;
        }
        SurveyedPaths paths = surveyPaths(withMembers.values());
        return withVolumesAndWriters(inStack(stack.getName(), paths, deployment), new EmptyStarts(starting, true),
                paths);
    }

    /** A dry run shows which services the rollback brings back. Their volumes have records already. */
    public Decision<RollBackStackResponse> forRollback(Decision<RollBackStackResponse> rollback, String stack,
            long nowMillis) throws InterruptedException {
        ClusterState before = state.get();
        if (possibleTargets(before, stack).allMatch(task -> BindSources.all(task).isEmpty())) {
            return rollback; // The dry run would double the time of a large rollback, and find no path to survey.
        }
        ClusterState after;
        try {
            after = DryRuns.stateAfter(rollback, before, nowMillis);
        } catch (RejectedException e) {
            return rollback; // Left to the decision, whose state may be newer.
        }
        if (after.index() == before.index()) {
            return rollback;
        }
        Map<String, ServiceSpec> specs = memberSpecs(after, stack);
        StackRollout rollout = stackOf(after, stack).getRollout();
        for (StackStep step : rollout.getStepsList()) {
            ServiceVersion target = StackStates.isRollback(rollout) ? step.getBefore() : step.getNext();
            if (target.hasSpec()) {
                specs.put(step.getServiceName(), target.getSpec());
            }
        }
        return inStack(stack, surveyPaths(specs.values()), rollback);
    }

    /** Returns the retained revisions of the stack's services, and the versions that its steps have replaced. */
    private static Stream<TaskSpec> possibleTargets(ClusterState state, String stack) {
        Stack stored = stackOf(state, stack);
        return Stream.concat(
                StackMembers.services(state, stack).stream()
                        .flatMap(service -> state.revisionsOf(service.getId()).stream()).map(Revision::getTask),
                Stream.of(stored.getRollout(), stored.getPrevious()).flatMap(rollout -> rollout.getStepsList().stream())
                        .map(step -> step.getBefore().getSpec().getTask()));
    }

    private static <R extends Message> Decision<R> inStack(String stack, SurveyedPaths paths, Decision<R> decision) {
        return InPlaceWarnings.extend(paths.inStack(stack, decision), paths.specs(), new StackProjection(stack));
    }

    /** Returns the specs that have or had mounts, and for which a dry run shows that tasks may start. */
    private static List<ServiceSpec> startedBy(Decision<?> decision, List<ServiceSpec> specs, ClusterState before,
            long nowMillis) throws InterruptedException {
        List<ServiceSpec> mounting =
                specs.stream().filter(spec -> hasMounts(spec.getTask()) || before.serviceByName(spec.getName())
                        .flatMap(before::currentRevision).filter(stored -> hasMounts(stored.getTask())).isPresent())
                        .toList();
        if (mounting.isEmpty()) {
            return mounting;
        }
        try {
            ClusterState after = DryRuns.stateAfter(decision, before, nowMillis);
            return mounting.stream().filter(spec -> mayStartTasks(before, after, spec)).toList();
        } catch (RejectedException e) {
            return mounting; // Left to the decision, whose state may be newer.
        }
    }

    private static boolean hasMounts(TaskSpec task) {
        return task.getContainer().getMountsCount() > 0;
    }

    /** True if the service is new, gets a revision or more replicas, resumes its rollout, or waits for its step. */
    private static boolean mayStartTasks(ClusterState before, ClusterState after, ServiceSpec spec) {
        Service old = before.serviceByName(spec.getName()).orElse(null);
        Service next = after.serviceByName(spec.getName()).orElse(null);
        StackRollout deployment = stackOf(after, StackLabel.stackOf(spec.getLabelsList()).orElse("")).getRollout();
        return old == null || next == null || next.getRevision() != old.getRevision()
                || next.getReplicated().getReplicas() > old.getReplicated().getReplicas()
                || !before.rollout(old.getId()).map(Rollout::getState)
                        .equals(after.rollout(old.getId()).map(Rollout::getState))
                || (deployment.getIndex() > before.index() && deployment.getStepsList().stream()
                        .anyMatch(step -> step.hasNext() && step.getServiceName().equals(spec.getName())));
    }

    private static Stack stackOf(ClusterState state, String stack) {
        return state.objectNamed(NamedObject.KindCase.STACK, stack).orElseGet(NamedObject::getDefaultInstance)
                .getStack();
    }

    private <R extends Message> Decision<R> withVolumesAndWriters(Decision<R> decision, EmptyStarts emptyStarts,
            SurveyedPaths paths) throws InterruptedException {
        List<ServiceSpec> starting = emptyStarts.specs();
        ForeignWriters writers = new ForeignWriters(state.get(), starting);
        Set<String> sources = new TreeSet<>(writers.sources());
        sources.addAll(VolumeAdoption.unknownVolumes(state.get(), starting));
        sources.addAll(emptyStarts.replacedVolumes(state.get()));
        VolumeSurvey survey = new VolumeQuery(agents, state).run(sources);
        PathCopies replaced =
                new PathCopies(new HostPathQuery(agents, state).onAllNodes(emptyStarts.replacedPaths(state.get())));
        return writers.extend(VolumeAdoption.extend(emptyStarts.extend(decision, survey, replaced), starting, survey),
                survey, new PathCopies(paths.copies()));
    }

    private SurveyedPaths surveyPaths(Collection<ServiceSpec> specs) throws InterruptedException {
        List<ServiceSpec> list = List.copyOf(specs);
        Set<String> paths = SurveyedPaths.pathsOf(list);
        return new SurveyedPaths(list,
                SilentCopies.addTo(new HostPathQuery(agents, state).onAllNodes(paths), paths, state.get()));
    }

    private static Map<String, ServiceSpec> memberSpecs(ClusterState state, String stack) {
        Map<String, ServiceSpec> specs = new TreeMap<>();
        ServiceViews views = new ServiceViews(state);
        StackMembers.services(state, stack).forEach(service -> specs.put(service.getName(), views.spec(service)));
        return specs;
    }
}
