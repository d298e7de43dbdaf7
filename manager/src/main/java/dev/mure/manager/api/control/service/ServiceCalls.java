package dev.mure.manager.api.control.service;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.ClusterReads;
import dev.mure.manager.api.common.IdempotentRequest;
import dev.mure.manager.api.common.PageCursor;
import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.control.ExistingDataQuery;
import dev.mure.manager.api.control.Forecaster;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.QuotaCheck;
import dev.mure.manager.operations.service.ControlRollout;
import dev.mure.manager.operations.service.CreateRun;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.ImportService;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.RestartSlot;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.operations.service.ServicePatch;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.UpdateDifferences;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.operations.token.ServiceTokens;
import dev.mure.manager.planning.explain.progress.RolloutViews;
import dev.mure.manager.planning.images.Releases;
import dev.mure.manager.planning.rollback.Predecessors;
import dev.mure.manager.planning.rollback.RollbackTargets;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.planning.task.RecurringFailures;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.events.TaskFailures;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.ListRolloutsRequest;
import dev.mure.v1.PatchServiceRequest;
import dev.mure.v1.Revision;
import dev.mure.v1.RevisionView;
import dev.mure.v1.RolloutView;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.ServiceView;
import dev.mure.v1.Task;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/** Handles the Control API calls for services and their revisions, rollouts and tasks. */
public final class ServiceCalls implements ControlMethods.MethodGroup {

    private final ClusterReads reads;
    private final IdSource ids;
    private final LongSupplier stateClock;
    private final ServiceWatches watches;
    private final ImageResolver images;
    private final ImageResolver lenientImages;
    private final ExistingDataQuery existingData;
    private final HazardChecks checks;
    private final UpdatePlans plans;

    /**
     * Creates the handlers.
     *
     * @param ids generates the ids of new services
     * @param stateClock supplies the state clock in milliseconds
     * @param agents queries agents, whichever manager holds their session
     */
    public ServiceCalls(Forecaster forecaster, ClusterReads reads, IdSource ids, LongSupplier stateClock,
            ServiceWatches watches, AgentQueries agents) {
        this.reads = reads;
        this.ids = ids;
        this.stateClock = stateClock;
        this.watches = watches;
        this.images = new ImageResolver(reads, agents);
        this.lenientImages = ImageResolver.lenient(reads, agents);
        this.existingData = new ExistingDataQuery(agents, reads::stale);
        this.checks = new HazardChecks(existingData);
        this.plans = new UpdatePlans(forecaster, ids, this::update);
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.write(ControlGrpc.getCreateServiceMethod(), received -> {
            CreateServiceRequest request = images.pin(received);
            CreateService creation = new CreateService(ids.next(), request.getSpec(), RequestLogin.of(request),
                    images.resolve(request), request.hasSent() ? Optional.of(request.getSent()) : Optional.empty(),
                    false, request.getMessage());
            return QuotaCheck.of("service", request.getSpec().getName(), request.hasArrival()
                    ? existingData.forImport(new ImportService(creation, request.getArrival()), request.getSpec())
                    : checks.of(creation, request.getSpec(), request.hasSent()));
        });
        methods.write(ControlGrpc.getCreateRunMethod(), request -> new CreateRun(ids.next(), ids.next(), request));
        methods.unary(ControlGrpc.getLookUpImageMethod(), images::lookUp);
        methods.write(ControlGrpc.getUpdateServiceMethod(), request -> ServiceTokens.update(request.getService())
                .require(request.getPlanToken(), update(images.pin(request))));
        methods.write(ControlGrpc.getPatchServiceMethod(), request -> ServiceTokens.update(request.getService())
                .require(request.getPlanToken(), patch(request)));
        methods.unary(ControlGrpc.getPlanUpdateMethod(),
                request -> plans.plan(images.pin(request.getUpdate()), request.getShowValues()));
        methods.unary(ControlGrpc.getPlanRolloutMethod(), plans::plan);
        methods.write(ControlGrpc.getRollbackServiceMethod(),
                request -> ServiceTokens.rollback(request).require(request.getPlanToken(),
                        new RollbackService(request)));
        methods.write(ControlGrpc.getControlRolloutMethod(),
                request -> ServiceTokens.control(request).require(request.getPlanToken(), new ControlRollout(request)));
        methods.write(ControlGrpc.getRestartSlotMethod(), request -> ServiceTokens.restart(request)
                .require(request.getPlanToken(), new RestartSlot(request.getSlot(), ids)));
        methods.write(ControlGrpc.getRemoveServiceMethod(), request -> new RemoveService(request.getService()));
        methods.read(ControlGrpc.getGetServiceMethod(),
                (request, state) -> GetServiceResponse.newBuilder().setService(view(state, request)).build());
        methods.list(ControlGrpc.getListServicesMethod(), (request, state) -> new ServiceQuery(request).run(state));
        methods.list(ControlGrpc.getListTasksMethod(),
                (request, state) -> new TaskQuery(request).run(state, stateClock.getAsLong()));
        methods.list(ControlGrpc.getListRevisionsMethod(), (request, state) -> RevisionViews.of(state,
                ObjectLookup.service(state, request.getService()), new UpdateDifferences(request.getShowValues()),
                new ResultPage.PageRequest(request.getPageSize(), request.getPageToken())));
        methods.list(ControlGrpc.getListRolloutsMethod(),
                (request, state) -> new RolloutQuery(request).run(state, stateClock.getAsLong()));
        methods.add(ControlGrpc.getWatchServiceMethod(), ServerCalls.asyncServerStreamingCall(
                (request, out) -> watches.open(request, (ServerCallStreamObserver<ServiceProgress>) out)));
    }

    private Decision<UpdateServiceResponse> update(UpdateServiceRequest request)
            throws RejectedException, InterruptedException {
        return checks.of(new UpdateService(request, images.resolve(request)), request.getSpec(), request.hasSent());
    }

    /**
     * Translates a patch into an {@link UpdateService}. The patch is applied twice: first to find the image and the
     * volumes to query, and again in the decision, so that it neither conflicts with a concurrent change nor overwrites
     * one.
     */
    private Decision<UpdateServiceResponse> patch(PatchServiceRequest request)
            throws RejectedException, InterruptedException {
        ServicePatch patch = ServicePatch.of(request);
        ClusterState state = reads.stale();
        Service queried = ObjectLookup.service(state, request.getService());
        UpdateServiceRequest pinned = lenientImages.pin(patch.toUpdate(state, queried));
        ResolvedImage image = IdempotentRequest.isApplied(state, ControlGrpc.getPatchServiceMethod(), request)
                ? ResolvedImage.NONE
                : lenientImages.resolve(pinned);
        return checks.of(patch.decision(queried, pinned.getSpec(), image), pinned.getSpec(), false);
    }

    private ServiceView view(ClusterState state, GetServiceRequest request) throws RejectedException {
        Service service = ObjectLookup.service(state, request.getService());
        ServiceViews views = new ServiceViews(state);
        ServiceView view = request.getRevision() == 0
                ? views.service(service)
                : views.service(service, ObjectLookup.revision(state, service, request.getRevision()));
        if (request.hasGoal()) {
            ServiceProgress progress = views.progress(service, request.getGoal(), stateClock.getAsLong());
            view = view.toBuilder().setOutcome(progress.getService().getOutcome()).build();
        }
        return request.getForDocker() ? views.forDocker(service, view) : view;
    }

    /** Lists the rollouts that a request selects, ordered by service name. */
    private record RolloutQuery(ListRolloutsRequest request) {

        ResultPage<RolloutView> run(ClusterState state, long nowMillis) throws RejectedException {
            RolloutViews views = new RolloutViews(state, nowMillis);
            return ResultPage.of(services(state).stream().filter(service -> state.rollout(service.getId()).isPresent()),
                    service -> PageCursor.of(service.getName(), service.getId()),
                    service -> views.of(service, state.rollout(service.getId()).orElseThrow()),
                    new ResultPage.PageRequest(request.getPageSize(), request.getPageToken()));
        }

        private List<Service> services(ClusterState state) throws RejectedException {
            if (request.getServicesCount() == 0) {
                return state.services().stream().filter(service -> !service.getRemoved()).toList();
            }
            List<Service> requested = new ArrayList<>();
            for (String reference : request.getServicesList()) {
                Service service = ObjectLookup.service(state, reference);
                if (state.rollout(service.getId()).isEmpty()) {
                    throw new RejectedException(RejectedException.Kind.NOT_FOUND, "service " + service.getName()
                            + " has no rollout: nothing was replaced since it was created or last changed");
                }
                requested.add(service);
            }
            return requested.stream().distinct().toList();
        }
    }

    /** Builds the API views of a service's revisions, newest first. */
    private static final class RevisionViews {

        static ResultPage<RevisionView> of(ClusterState state, Service service, UpdateDifferences differences,
                ResultPage.PageRequest page)
                throws RejectedException {
            Optional<Long> target = new RollbackTargets(state, service).manualTarget().map(Revision::getNumber);
            Map<Long, Long> running = state.tasksOfService(service.getId())
                    .stream()
                    .filter(task -> EffectiveTaskState.isRunning(state, task))
                    .collect(Collectors.groupingBy(Task::getRevision, Collectors.counting()));
            return ResultPage.of(state.revisionsOf(service.getId()).stream(),
                    revision -> new PageCursor(service.getName(), service.getId(), 0, revision.getNumber(), ""),
                    revision -> viewWithChanges(state, revision, differences)
                            .setRevision(revision.toBuilder().clearSentFields().clearFailureHistory().clearBindRecord())
                            .setRelease(Releases.of(state, revision))
                            .setCurrent(revision.getNumber() == service.getRevision())
                            .setRollbackTarget(target.filter(number -> number == revision.getNumber()).isPresent())
                            .setRunningTasks(Math.toIntExact(running.getOrDefault(revision.getNumber(), 0L)))
                            .build(),
                    page);
        }

        private static RevisionView.Builder viewWithChanges(ClusterState state, Revision revision,
                UpdateDifferences differences) {
            RevisionView.Builder view = RevisionView.newBuilder();
            RecurringFailures.totalsOf(TaskFailures.of(state, revision.getServiceId()), revision.getNumber())
                    .ifPresent(view::setFailures);
            TaskFailures.recent(state, revision.getServiceId(), state.clockMillis()).stream()
                    .filter(failed -> failed.getTask().getRevision() == revision.getNumber())
                    .forEach(view::addFailedTasks);
            Predecessors.of(state, revision)
                    .ifPresent(previous -> view.setPrevious(previous.getNumber())
                            .setRestart(CurrentSpec.differByRestart(previous, revision))
                            .addAllChanges(differences.between(state, previous, revision)));
            return view;
        }
    }
}
