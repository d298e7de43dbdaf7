package dev.mure.manager.api.control.importing;

import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.api.common.PageCursor;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.planning.IdSource;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.Service;
import java.util.function.LongSupplier;

/** Services on their way from a Docker Swarm. */
public final class ImportCalls implements ControlMethods.Subject {

    private final IdSource ids;
    private final LongSupplier stateClock;

    /**
     * Those of one manager.
     *
     * @param stateClock the state clock in milliseconds
     */
    public ImportCalls(IdSource ids, LongSupplier stateClock) {
        this.ids = ids;
        this.stateClock = stateClock;
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.read(ControlGrpc.getPlanImportMethod(),
                (request, state) -> new ImportDryRun(state, stateClock.getAsLong(), ids).of(request));
        methods.write(ControlGrpc.getAdvanceImportMethod(),
                request -> new AdvanceImport(request.getServiceIdsList(), request.getPhase()));
        methods.list(ControlGrpc.getListImportsMethod(), (request, state) -> ResultPage.of(
                state.services().stream().filter(Service::hasArrival),
                service -> PageCursor.of(service.getName(), service.getId()),
                new ImportViews(state)::of,
                new ResultPage.Wanted(request.getPageSize(), request.getPageToken())));
    }
}
