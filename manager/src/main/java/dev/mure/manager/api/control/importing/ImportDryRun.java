package dev.mure.manager.api.control.importing;

import dev.mure.manager.api.control.node.UpdateNode;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.object.CreateNetwork;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.ImportService;
import dev.mure.manager.operations.service.RemoveService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.planning.service.ImportPhases;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.IdSource;
import dev.mure.v1.CreateNetworkResponse;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.PlanImportRequest;
import dev.mure.v1.PlanImportResponse;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Evaluates the requests of an import on a copy of the state. Continues after a rejection, so that the user sees all of
 * them together.
 */
final class ImportDryRun {

    private final long nowMillis;
    private final IdSource ids;
    private final PlanImportResponse.Builder response = PlanImportResponse.newBuilder();
    private ClusterState state;

    ImportDryRun(ClusterState state, long nowMillis, IdSource ids) {
        this.state = state;
        this.nowMillis = nowMillis;
        this.ids = ids;
    }

    PlanImportResponse run(PlanImportRequest request) {
        request.getNodesList().forEach(node -> attempt("", new UpdateNode(node), _ -> List.of()));
        request.getNetworksList().forEach(
                network -> attempt("", new CreateNetwork(ids.next(), network), CreateNetworkResponse::getWarningsList));
        request.getServicesList().forEach(this::attempt);
        return response.build();
    }

    private void attempt(CreateServiceRequest service) {
        String name = service.getSpec().getName();
        String prefix = ObjectLookup.formatReference(name) + ": ";
        state.serviceByName(name)
                .filter(ImportPhases::awaitsCutover)
                .ifPresent(held -> attempt(prefix, new RemoveService(held.getId()), _ -> List.of()));
        CreateService creation =
                new CreateService(ids.next(), service.getSpec(), new RequestLogin(Optional.empty()),
                        ResolvedImage.NONE);
        attempt(prefix, new ImportService(creation, service.getArrival()), CreateServiceResponse::getWarningsList);
    }

    private <R> void attempt(String prefix, Decision<R> decision, Function<R, List<String>> warnings) {
        try {
            DecisionResult<R> result = decision.decide(state, nowMillis);
            state = NextState.of(state, result.mutations(), nowMillis);
            warnings.apply(result.response()).forEach(warning -> response.addWarnings(prefix + warning));
        } catch (RejectedException rejection) {
            response.addRefusals(prefix + rejection.getMessage());
        }
    }
}
