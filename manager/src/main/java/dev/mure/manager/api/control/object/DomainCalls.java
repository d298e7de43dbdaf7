package dev.mure.manager.api.control.object;

import dev.mure.manager.api.common.PageCursor;
import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.domain.RenewDomain;
import dev.mure.manager.planning.certificates.CertificateObjects;
import dev.mure.manager.planning.certificates.DomainViews;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.ServiceDomain;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.domain.DomainDefaults;
import dev.mure.trust.Certificates;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.DomainView;
import dev.mure.v1.ListDomainsRequest;
import dev.mure.v1.ListDomainsResponse;
import java.time.InstantSource;

/** Handles the Control API calls for domains and their certificates. */
public final class DomainCalls implements ControlMethods.MethodGroup {

    private final InstantSource clock;

    public DomainCalls(InstantSource clock) {
        this.clock = clock;
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.read(ControlGrpc.getListDomainsMethod(), this::list);
        methods.write(ControlGrpc.getRenewDomainMethod(),
                request -> new RenewDomain(DomainDefaults.normalizeName(request.getName())));
    }

    public ListDomainsResponse list(ListDomainsRequest request, ClusterState state) throws RejectedException {
        String serviceId =
                request.getService().isEmpty() ? "" : ObjectLookup.service(state, request.getService()).getId();
        ResultPage<DomainView> page = ResultPage.of(
                ServiceDomain.all(state)
                        .filter(served -> serviceId.isEmpty() || served.service().getId().equals(serviceId)),
                // The slash keeps the empty path first: an empty id would sort last.
                served -> PageCursor.of(served.domain().getName(), '/' + served.domain().getPath()),
                new DomainViews(state, clock.instant())::of,
                new ResultPage.PageRequest(request.getPageSize(), request.getPageToken()));
        return ListDomainsResponse.newBuilder()
                .addAllDomains(page.elements())
                .setNextPageToken(page.nextToken())
                .setInternalRoot(CertificateObjects.authority(state)
                        .map(authority -> Certificates.toPem(authority.getRootCertificate().toByteArray())).orElse(""))
                .build();
    }
}
