package dev.mure.manager.api.control.importing;

import dev.mure.manager.api.common.PageCursor;
import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.service.ImportPhases;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.AdvanceImportResponse;
import dev.mure.v1.Arrival;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.Mutation;
import dev.mure.v1.Service;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/** Handles the Control API calls that import services from a Docker Swarm. */
public final class ImportCalls implements ControlMethods.MethodGroup {

    private final IdSource ids;
    private final LongSupplier stateClock;

    /**
     * Creates the handlers.
     *
     * @param stateClock supplies the state clock in milliseconds
     */
    public ImportCalls(IdSource ids, LongSupplier stateClock) {
        this.ids = ids;
        this.stateClock = stateClock;
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.read(ControlGrpc.getPlanImportMethod(),
                (request, state) -> new ImportDryRun(state, stateClock.getAsLong(), ids).run(request));
        methods.write(ControlGrpc.getAdvanceImportMethod(),
                request -> new AdvanceImport(request.getServiceIdsList(), request.getPhase()));
        methods.list(ControlGrpc.getListImportsMethod(), (request, state) -> ResultPage.of(
                state.services().stream().filter(Service::hasArrival),
                service -> PageCursor.of(service.getName(), service.getId()),
                new ImportViews(state)::of,
                new ResultPage.PageRequest(request.getPageSize(), request.getPageToken())));
    }

    /** Advances imported services to their next phase, all in one transaction. */
    record AdvanceImport(List<String> serviceIds, Arrival.Phase phase) implements Decision<AdvanceImportResponse> {

        @Override
        public DecisionResult<AdvanceImportResponse> decide(ClusterState pending, long nowMillis)
                throws RejectedException {
            RequestChecks.require(phase == Arrival.Phase.STARTED || phase == Arrival.Phase.DONE,
                    "phase: use STARTED or DONE");
            List<Mutation> mutations = new ArrayList<>();
            for (String id : new TreeSet<>(serviceIds)) {
                Service service = ObjectLookup.service(pending, id);
                RequestChecks.require(service.hasArrival(), "service " + service.getName() + " was not imported");
                RequestChecks.require(phase == Arrival.Phase.STARTED || !ImportPhases.awaitsCutover(service),
                        "service " + service.getName() + " is held: its next phase is STARTED");
                if (service.getArrival().getPhaseValue() < phase.getNumber()) {
                    mutations.add(Mutation.newBuilder()
                            .setPutService(
                                    service.toBuilder().setArrival(service.getArrival().toBuilder().setPhase(phase)))
                            .build());
                }
            }
            return new DecisionResult<>(mutations, Optional.empty(),
                    AdvanceImportResponse.newBuilder().setIndex(NextState.index(pending, mutations)).build());
        }
    }
}
