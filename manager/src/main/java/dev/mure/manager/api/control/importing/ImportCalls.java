package dev.mure.manager.api.control.importing;

import dev.mure.manager.api.common.PageCursor;
import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.planning.IdSource;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.Service;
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
}
