package dev.mure.manager.api.control.service;

import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.ClusterReads;
import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.control.Forecaster;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.service.ControlRollout;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.ImportService;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.RollbackService;
import dev.mure.manager.operations.service.ServiceViews;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.planning.IdSource;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.ServiceView;
import dev.mure.v1.UpdateServiceRequest;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import java.util.Optional;
import java.util.function.LongSupplier;

/** Handles the Control API calls for services and their revisions, rollouts and tasks. */
public final class ServiceCalls implements ControlMethods.MethodGroup {

    private final IdSource ids;
    private final LongSupplier stateClock;
    private final ServiceWatches watches;
    private final ImageResolver images;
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
        this.ids = ids;
        this.stateClock = stateClock;
        this.watches = watches;
        this.images = new ImageResolver(reads, agents);
        this.plans = new UpdatePlans(forecaster, images);
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.write(ControlGrpc.getCreateServiceMethod(), received -> {
            CreateServiceRequest request = images.pin(received);
            CreateService creation = new CreateService(ids.next(), request.getSpec(), RequestLogin.of(request),
                    images.resolve(request), request.hasSent() ? Optional.of(request.getSent()) : Optional.empty(),
                    false, request.getMessage());
            return request.hasArrival() ? new ImportService(creation, request.getArrival()) : creation;
        });
        methods.unary(ControlGrpc.getLookUpImageMethod(), images::lookUp);
        methods.write(ControlGrpc.getUpdateServiceMethod(), received -> {
            UpdateServiceRequest request = images.pin(received);
            return new UpdateService(request, images.resolve(request));
        });
        methods.unary(ControlGrpc.getPlanUpdateMethod(), request -> plans.plan(images.pin(request.getUpdate())));
        methods.unary(ControlGrpc.getPlanRolloutMethod(), plans::plan);
        methods.write(ControlGrpc.getRollbackServiceMethod(), RollbackService::new);
        methods.write(ControlGrpc.getControlRolloutMethod(), ControlRollout::new);
        methods.write(ControlGrpc.getRemoveServiceMethod(), request -> new RemoveService(request.getService()));
        methods.read(ControlGrpc.getGetServiceMethod(),
                (request, state) -> GetServiceResponse.newBuilder().setService(view(state, request)).build());
        methods.list(ControlGrpc.getListServicesMethod(), (request, state) -> new ServiceQuery(request).run(state));
        methods.list(ControlGrpc.getListTasksMethod(),
                (request, state) -> new TaskQuery(request).run(state, stateClock.getAsLong()));
        methods.list(ControlGrpc.getListRevisionsMethod(), (request, state) -> RevisionViews.of(state,
                ObjectLookup.service(state, request.getService()),
                new ResultPage.PageRequest(request.getPageSize(), request.getPageToken())));
        methods.list(ControlGrpc.getListRolloutsMethod(),
                (request, state) -> new RolloutQuery(request).run(state, stateClock.getAsLong()));
        methods.add(ControlGrpc.getWatchServiceMethod(), ServerCalls.asyncServerStreamingCall(
                (request, out) -> watches.open(request, (ServerCallStreamObserver<ServiceProgress>) out)));
    }

    private static ServiceView view(ClusterState state, GetServiceRequest request) throws RejectedException {
        Service service = ObjectLookup.service(state, request.getService());
        ServiceViews views = new ServiceViews(state);
        ServiceView view = request.getRevision() == 0
                ? views.service(service)
                : views.service(service, ObjectLookup.revision(state, service, request.getRevision()));
        return request.getForDocker() ? views.forDocker(service, view) : view;
    }
}
