package dev.mure.manager.api.control.stack;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.common.ClusterReads;
import dev.mure.manager.api.common.PageCursor;
import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.control.ExistingDataQuery;
import dev.mure.manager.api.control.HostPathQuery;
import dev.mure.manager.api.control.object.BackupPasswordCheck;
import dev.mure.manager.api.control.service.ImageResolver;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.object.ImageValidation;
import dev.mure.manager.operations.service.OneWriterCheck;
import dev.mure.manager.operations.service.PinnedImage;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.stack.DeployStack;
import dev.mure.manager.operations.stack.RemoveStack;
import dev.mure.manager.operations.stack.RestrictedDeployment;
import dev.mure.manager.operations.stack.RollBackStack;
import dev.mure.manager.operations.token.StackTokens;
import dev.mure.manager.planning.images.ImageOrigins;
import dev.mure.manager.planning.images.PushedImages;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.ExportStackRequest;
import dev.mure.v1.ExportStackResponse;
import dev.mure.v1.ImageContent;
import dev.mure.v1.ListStacksRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.PlanStackResponse;
import dev.mure.v1.PutImageRequest;
import dev.mure.v1.RollBackStackRequest;
import dev.mure.v1.RollBackStackResponse;
import dev.mure.v1.StackFile;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.StackView;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** Handles the Control API calls for stacks. */
public final class StackCalls implements ControlMethods.MethodGroup {

    private final Decisions decisions;
    private final IdSource ids;
    private final LongSupplier stateClock;
    private final ImageResolver images;
    private final ClusterReads reads;
    private final AgentQueries agents;
    private final ExistingDataQuery existingData;
    private final HostPathQuery paths;

    /**
     * Creates the handlers.
     *
     * @param ids generates the ids of new objects
     * @param stateClock supplies the state clock in milliseconds
     * @param agents queries agents, whichever manager holds their session
     */
    public StackCalls(Decisions decisions, ClusterReads reads, IdSource ids, LongSupplier stateClock,
            AgentQueries agents) {
        this.decisions = decisions;
        this.ids = ids;
        this.stateClock = stateClock;
        this.reads = reads;
        this.agents = agents;
        this.existingData = new ExistingDataQuery(agents, reads::stale);
        this.paths = new HostPathQuery(agents, reads::stale);
        this.images = new ImageResolver(reads, agents);
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.write(ControlGrpc.getDeployStackMethod(), received -> {
            DeployStackRequest request = images.pin(received);
            ClusterState state = reads.stale();
            Map<String, ResolvedImage> resolved = resolveImages(request, state);
            Decision<DeployStackResponse> deployment = deployment(request, resolved, state);
            ClusterState latest = reads.stale();
            return StackTokens.deployment(request, resolved).require(request.getPlanToken(),
                    withDataChecks(deployment, request.getStack(), latest, latest.clockMillis()));
        });
        methods.unary(ControlGrpc.getPlanStackMethod(),
                request -> plan(images.pin(request.getDeployment()), request.getPushesList()));
        methods.unary(ControlGrpc.getCheckHostPathsMethod(),
                request -> paths.run(request.getChecksList()));
        methods.write(ControlGrpc.getRollBackStackMethod(), request -> StackTokens.rollback(request.getStack())
                .require(request.getPlanToken(), existingData.forRollback(rollback(request, Caller.current()),
                        request.getStack(), stateClock.getAsLong())));
        methods.unary(ControlGrpc.getPlanStackRollbackMethod(), request -> planRollback(request.getRollback()));
        methods.read(ControlGrpc.getListStackDeploymentsMethod(),
                (request, state) -> new StackViews(state, stateClock.getAsLong()).history(request.getStack()));
        methods.write(ControlGrpc.getRemoveStackMethod(), request -> new RemoveStack(request.getStack(), ids));
        methods.read(ControlGrpc.getExportStackMethod(), StackCalls::export);
        methods.list(ControlGrpc.getListStacksMethod(), (request, state) -> list(state, request));
    }

    /** A deployer can read neither the content of configs nor backup policies, and needs only services to deploy. */
    private static ExportStackResponse export(ExportStackRequest request, ClusterState state) throws RejectedException {
        ExportStackResponse exported = new ExportedStack(state, request.getStack()).export();
        if (!Caller.current().isDeployer()) {
            return exported;
        }
        return exported.toBuilder().setStack(StackSpec.newBuilder().setName(request.getStack())
                .addAllServices(exported.getStack().getServicesList())).build();
    }

    /** Returns the decision for the current caller. */
    private Decision<DeployStackResponse> deployment(DeployStackRequest request, Map<String, ResolvedImage> resolved,
            ClusterState state)
            throws RejectedException, InterruptedException {
        Caller caller = Caller.current();
        if (caller.isDeployer()) {
            return restricted(request, caller).with(resolved);
        }
        return BackupPasswordCheck.of(new DeployStack(request, resolved, ids, caller.describe()),
                request.getStack().getSecretsList().stream().map(StackFile::getName).toList(), state, reads, agents,
                (response, warnings) -> response.toBuilder().addAllWarnings(warnings).build());
    }

    private Decision<DeployStackResponse> withDataChecks(Decision<DeployStackResponse> deployment, StackSpec stack,
            ClusterState state, long nowMillis) throws InterruptedException {
        return OneWriterCheck.forDeployment(existingData.forDeployment(deployment, stack, state, nowMillis),
                stack);
    }

    private RestrictedDeployment restricted(DeployStackRequest request, Caller deployer) {
        return new RestrictedDeployment(request, deployer.keyDigest(), ids, deployer.describe());
    }

    private Decision<RollBackStackResponse> rollback(RollBackStackRequest request, Caller caller) {
        return (pending, nowMillis) -> new RollBackStack(request.getStack(), request.getToDeployment(), ids,
                caller.describe(),
                caller.isDeployer() ? Optional.of(caller.deployPolicy(pending).scope()) : Optional.empty())
                .decide(pending, nowMillis);
    }

    private RollBackStackResponse planRollback(RollBackStackRequest request)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        ClusterState state = leaderState();
        long now = stateClock.getAsLong();
        DecisionResult<RollBackStackResponse> dryRun = rollback(request, Caller.current()).decide(state, now);
        return dryRun.response().toBuilder().setIndex(state.index())
                .setPlanToken(StackTokens.rollback(request.getStack()).issue(state, dryRun, now)).build();
    }

    /** Returns the pending state, once a committed entry has confirmed the leadership. */
    private ClusterState leaderState()
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        return decisions.commit((pending, _) -> DecisionResult.unchanged(pending), LeaderForwarding.timeLeft());
    }

    /**
     * Validates the structure first, so that an invalid stack name is reported as such and not as an error of each
     * service.
     *
     * @param state the state against which a deployer is checked before any registry is queried
     */
    private Map<String, ResolvedImage> resolveImages(DeployStackRequest request, ClusterState state)
            throws RejectedException, InterruptedException {
        if (Caller.current().isDeployer()) {
            restricted(request, Caller.current()).check(state);
        }
        DeployStack.checkStructure(request.getStack());
        return images.resolve(request);
    }

    /** Plans outside the leader thread, which only supplies the state. */
    private PlanStackResponse plan(DeployStackRequest request, List<PutImageRequest> pushes)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        // First, because it confirms the leadership, and resolving may reject the request from the local state.
        ClusterState state = leaderState();
        if (Caller.current().isDeployer()) {
            Caller.current().deployPolicy(state).images().checkPlannedPushes(request.getStack(), pushes);
        }
        long now = stateClock.getAsLong();
        DeployStack.checkStructure(request.getStack());
        ClusterState afterPush = AssumedPushes.apply(state, request.getStack(), pushes, now);
        Map<String, ResolvedImage> resolved = resolveImages(request, afterPush);
        // The checks begin with the same dry run, which is most of a plan's cost.
        DecisionResult<DeployStackResponse> dryRun =
                withDataChecks(new MemoizedDecision<>(deployment(request, resolved, afterPush)), request.getStack(),
                        afterPush, now).decide(afterPush, now);
        DeployStackResponse planned = dryRun.response();
        return PlanStackResponse.newBuilder()
                .setPlanToken(StackTokens.deployment(request, resolved).issue(afterPush, dryRun, now))
                .addAllChanges(planned.getChangesList())
                .addAllWarnings(planned.getWarningsList())
                .setIndex(state.index())
                .build();
    }

    private ResultPage<StackView> list(ClusterState state, ListStacksRequest request) throws RejectedException {
        StackViews stacks = new StackViews(state, stateClock.getAsLong());
        for (String name : request.getNamesList()) {
            stacks.requireExists(name);
        }
        Stream<String> names = request.getNamesCount() == 0 ? stacks.names() : request.getNamesList().stream();
        return ResultPage.of(names.distinct().sorted(), name -> PageCursor.of(name, ""), stacks::view,
                new ResultPage.PageRequest(request.getPageSize(), request.getPageToken()));
    }

    /** Simulates the pushes of the images that a client has built for a plan, but will push only if it deploys. */
    private static final class AssumedPushes {

        /**
         * Returns a state that has every version that the stack pins, with the origins that the pushes would record.
         */
        static ClusterState apply(ClusterState state, StackSpec stack, List<PutImageRequest> pushes, long nowMillis)
                throws RejectedException {
            for (PutImageRequest push : pushes) {
                ImageValidation.checkOrigin(push.getOrigin());
            }
            List<Mutation> mutations = new ArrayList<>();
            for (StackService service : stack.getServicesList()) {
                TaskSpec task = service.getSpec().getTask();
                if (PinnedImage.isPinned(task)) {
                    mutations.add(Mutation.newBuilder().setPutObject(pushedVersion(state, task, pushes)).build());
                }
            }
            return NextState.of(state, mutations, nowMillis);
        }

        private static NamedObject pushedVersion(ClusterState state, TaskSpec task, List<PutImageRequest> pushes) {
            ContainerSpec container = task.getContainer();
            NamedObject version = PushedImages.pinnedBy(state, task).orElseGet(() -> PushedImages.newVersion(
                    container.getImage(), ImageContent.newBuilder().setDigest(container.getPushedImage()).build(),
                    List.of()));
            for (PutImageRequest push : pushes) {
                if (PushedImages.id(push.getName(), push.getContent().getDigest()).equals(version.getId())) {
                    version = ImageOrigins.withBuild(version, push.getOrigin());
                }
            }
            return version;
        }
    }
}
