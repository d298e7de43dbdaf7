package dev.mure.manager.api.docker;

import dev.mure.docker.InvalidFieldException;
import dev.mure.docker.RoundTrip;
import dev.mure.docker.SpecJson;
import dev.mure.docker.SpecReader;
import dev.mure.docker.TaggedImage;
import dev.mure.docker.VirtualIpIndex;
import dev.mure.docker.text.RandomName;
import dev.mure.manager.operations.stack.DefaultNetwork;
import dev.mure.node.template.TemplateObject;
import dev.mure.spec.PortScopeLabels;
import dev.mure.spec.VolumeElsewhereLabel;
import dev.mure.spec.domain.DomainLabels;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.ListServicesResponse;
import dev.mure.v1.NodeView;
import dev.mure.v1.RemoveServiceRequest;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.SentSpec;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.UpdateServiceRequest;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** The endpoints for {@code docker service}. */
final class ServiceEndpoints {

    private final RequestIdFactory requestIds;
    private final ServiceJson json;
    private final VirtualIpCache virtualIps = new VirtualIpCache();

    ServiceEndpoints(RequestIdFactory requestIds, RenderedSpecs specs) {
        this.json = new ServiceJson(specs);
        this.requestIds = requestIds;
    }

    void addTo(DockerRouter router) {
        router.add("GET", "services", this::list)
                .add("POST", "services/create", this::create)
                .add("GET", "services/*", this::inspect)
                .add("POST", "services/*/update", this::update)
                .add("DELETE", "services/*", this::remove);
    }

    private DockerResponse list(DockerRequest request) throws DockerApiException {
        ListFilters filters = request.filters("id", "name", "label", "mode", "runtime");
        return request.list(ControlGrpc.getListServicesMethod(), ListServicesRequest.newBuilder()
                .addAllIds(filters.of("id"))
                .addAllNames(filters.of("name"))
                .addAllLabels(filters.labels("label"))
                .setForDocker(true)
                .build()).render((page, documents) -> render(request, filters, page, documents));
    }

    private void render(DockerRequest request, ListFilters filters, ListServicesResponse page,
            DockerList.Documents documents) throws DockerApiException {
        Addresses addresses = addresses(request, page.getServicesList(), page.getIndex());
        boolean withStatus = request.isTrue("status");
        for (ServiceView service : page.getServicesList()) {
            if (filters.matches("mode", value -> value.equals(mode(service)))
                    && filters.matches("runtime", "container"::equals)) {
                TemplateObject document = json.of(service, addresses.of(service), false);
                documents.add(withStatus ? withStatus(document, service) : document);
            }
        }
    }

    private static String mode(ServiceView service) {
        return service.getSpec().getModeCase().name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    private record Addresses(VirtualIpIndex inNetworks, IngressAddresses ingress) {

        Map<String, String> of(ServiceView service) {
            return ingress.virtualIps(service).orElseGet(() -> inNetworks.of(service.getId()));
        }
    }

    /** @param index that of the state from which the services were read */
    private Addresses addresses(DockerRequest request, List<ServiceView> services, long index)
            throws DockerApiException {
        boolean inNetworks = services.stream().anyMatch(service -> service.getSpec().getTask().getNetworksCount() > 0);
        return new Addresses(inNetworks ? virtualIps.at(index, request) : VirtualIpIndex.NONE,
                IngressAddresses.of(request, services));
    }

    private static TemplateObject withStatus(TemplateObject document, ServiceView service) {
        return document.put("ServiceStatus", new TemplateObject()
                .put("RunningTasks", service.getRunningTasks())
                .put("DesiredTasks", service.getDesiredTasks())
                .put("CompletedTasks", service.getCompletedTasks()));
    }

    private static GetServiceResponse find(DockerRequest request) throws DockerApiException {
        return request.call(ControlGrpc.getGetServiceMethod(),
                GetServiceRequest.newBuilder().setService(request.id()).setForDocker(true).build());
    }

    private DockerResponse inspect(DockerRequest request) throws DockerApiException {
        GetServiceResponse found = find(request);
        ServiceView service = found.getService();
        return DockerResponse.json(json.of(service, addresses(request, List.of(service), found.getIndex()).of(service),
                request.isTrue("insertDefaults")));
    }

    /** Returns the differences between the request body and the spec that is forwarded for it. */
    private static SentSpec sentSpec(DockerRequest request, ServiceSpec spec, int slots)
            throws DockerApiException, InvalidFieldException {
        return SentSpec.newBuilder()
                .addAllFields(SpecJson.of(spec, slots).diff(SpecJson.fromRequest(request.fields().json())))
                .build();
    }

    private DockerResponse create(DockerRequest request) throws DockerApiException, InvalidFieldException {
        SpecReader.Result parsed = SpecReader.readService(request.fields().json());
        ServiceSpec.Builder spec = parsed.spec().toBuilder();
        if (spec.getName().isEmpty()) {
            spec.setName(RandomName.generate(requestIds.random()));
        }
        DefaultNetwork missing = missingNetwork(request, parsed.spec());
        TaggedImage image = TaggedImage.of(spec.getTask().getContainer().getImage());
        spec.getTaskBuilder().getContainerBuilder().setImage(image.name());
        CreateServiceRequest.Builder create = CreateServiceRequest.newBuilder()
                .setRequest(requestIds.next())
                .setSpec(missing.removeFrom(spec.build()))
                .setImageChoice(image.choice())
                .setImageDigest(image.digest())
                .setRefreshImage(image.isBare());
        create.setSent(sentSpec(request, create.getSpec(), 0));
        RegistryAuth.of(request, image.name()).ifPresent(create::setRegistryLogin);
        CreateServiceResponse created = request.call(ControlGrpc.getCreateServiceMethod(), create.build());
        return DockerResponse.json(201, new TemplateObject()
                .put("ID", created.getId())
                .put("Warnings", warnings(parsed, missing, List.of(), created.getWarningsList())));
    }

    private static DefaultNetwork missingNetwork(DockerRequest request, ServiceSpec spec) throws DockerApiException {
        DefaultNetwork network = DefaultNetwork.of(spec);
        return network.name().isEmpty()
                ? network
                : network.ifUnsupportedOn(NodeEndpoints.listAll(request).stream().map(NodeView::getNode).toList());
    }

    private static List<Object> warnings(SpecReader.Result parsed, DefaultNetwork missing,
            List<String> privilegeWarnings, List<String> warnings) {
        return Stream
                .of(parsed.unknown().stream().map(field -> field + " has no effect here"), missing.warning().stream(),
                        privilegeWarnings.stream(), warnings.stream())
                .flatMap(lines -> lines)
                .map(Object.class::cast)
                .toList();
    }

    private DockerResponse update(DockerRequest request) throws DockerApiException, InvalidFieldException {
        long version = request.version("service");
        if (request.query().getOrDefault("rollback", "").equals("previous")) {
            request.call(ControlGrpc.getRollbackServiceMethod(), RollbackServiceRequest.newBuilder()
                    .setRequest(requestIds.next())
                    .setService(request.id())
                    .setSpecVersion(version)
                    .build());
            return DockerResponse.json(new TemplateObject().put("Warnings", null));
        }
        SpecReader.Result parsed = SpecReader.readService(request.fields().json());
        ServiceView service = find(request).getService();
        ServiceSpec stored =
                VolumeElsewhereLabel.unapply(DomainLabels.unapply(PortScopeLabels.unapply(service.getSpec())));
        DefaultNetwork missing = missingNetwork(request, parsed.spec());
        ServiceSpec spec = RoundTrip.fromDocker(stored, RoundTrip.toDocker(stored, service.getDesiredTasks()),
                missing.removeFrom(parsed.spec()));
        TaggedImage image = TaggedImage.forUpdate(stored.getTask().getContainer().getImage(),
                spec.getTask().getContainer().getImage());
        RequestedPrivileges privileges = RequestedPrivileges.forUpdate(service, parsed.spec());
        ServiceSpec.Builder newSpec = privileges.applyTo(spec).toBuilder();
        newSpec.getTaskBuilder().getContainerBuilder().setImage(image.name());
        UpdateServiceRequest.Builder update = UpdateServiceRequest.newBuilder()
                .setRequest(requestIds.next())
                .setService(service.getId())
                .setSpecVersion(version)
                .setSpec(newSpec)
                .setImageChoice(image.choice())
                .setImageDigest(image.digest())
                .setRefreshImage(image.isBare());
        update.setSent(sentSpec(request, update.getSpec(), service.getDesiredTasks()));
        RegistryAuth.of(request, image.name()).ifPresent(update::setRegistryLogin);
        return DockerResponse.json(new TemplateObject().put("Warnings", warnings(parsed, missing, privileges.warnings(),
                request.call(ControlGrpc.getUpdateServiceMethod(), update.build()).getWarningsList())));
    }

    private DockerResponse remove(DockerRequest request) throws DockerApiException {
        request.call(ControlGrpc.getRemoveServiceMethod(),
                RemoveServiceRequest.newBuilder().setRequest(requestIds.next()).setService(request.id()).build());
        return DockerResponse.empty(200);
    }
}
