package dev.mure.manager.api.docker;

import dev.mure.docker.EndpointDocument;
import dev.mure.docker.InvalidFieldException;
import dev.mure.docker.RoundTrip;
import dev.mure.docker.SpecJson;
import dev.mure.docker.SpecReader;
import dev.mure.docker.TaggedImage;
import dev.mure.docker.text.RandomName;
import dev.mure.features.Feature;
import dev.mure.manager.operations.stack.DefaultNetwork;
import dev.mure.node.template.TemplateObject;
import dev.mure.spec.PortScopeLabels;
import dev.mure.spec.VolumeElsewhereLabel;
import dev.mure.spec.domain.DomainLabels;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.NetworkView;
import dev.mure.v1.NodeView;
import dev.mure.v1.RemoveServiceRequest;
import dev.mure.v1.RollbackServiceRequest;
import dev.mure.v1.SentSpec;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import dev.mure.v1.UpdateServiceRequest;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The endpoints for {@code docker service}. */
final class ServiceEndpoints {

    private final RequestIdFactory requestIds;
    private final ResponseCache inspectCache = new ResponseCache();

    ServiceEndpoints(RequestIdFactory requestIds) {
        this.requestIds = requestIds;
    }

    void addTo(DockerRouter router) {
        router.add("GET", "services", ServiceEndpoints::list)
                .add("POST", "services/create", this::create)
                .add("GET", "services/*", this::inspect)
                .add("POST", "services/*/update", this::update)
                .add("DELETE", "services/*", this::remove);
    }

    private static DockerResponse list(DockerRequest request) throws DockerApiException {
        ListFilters filters = request.filters("id", "name", "label", "mode", "runtime");
        return request.list(ControlGrpc.getListServicesMethod(), ListServicesRequest.newBuilder()
                .addAllIds(filters.of("id"))
                .addAllNames(filters.of("name"))
                .addAllLabels(filters.labels("label"))
                .setForDocker(true)
                .build()).render((page, documents) -> render(request, filters, page.getServicesList(), documents));
    }

    private static void render(DockerRequest request, ListFilters filters, List<ServiceView> services,
            DockerList.Documents documents) throws DockerApiException {
        List<NetworkView> networks = networks(request, services);
        IngressAddresses ingress = IngressAddresses.of(request, services);
        for (ServiceView service : services) {
            if (filters.matches("mode", mode(service)::equals) && filters.matches("runtime", "container"::equals)) {
                TemplateObject document = ingress.addTo(ServiceJson.of(service, networks, false), service);
                documents.add(request.isTrue("status") ? withStatus(document, service) : document);
            }
        }
    }

    private static String mode(ServiceView service) {
        return service.getSpec().getModeCase().name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Lists the networks, which hold the services' virtual IPs, unless no service is in a network. */
    private static List<NetworkView> networks(DockerRequest request, Collection<ServiceView> services)
            throws DockerApiException {
        return services.stream().allMatch(service -> service.getSpec().getTask().getNetworksCount() == 0)
                ? List.of()
                : NetworkEndpoints.listAll(request);
    }

    private static TemplateObject withStatus(TemplateObject document, ServiceView service) {
        return document.put("ServiceStatus", new TemplateObject()
                .put("RunningTasks", service.getRunningTasks())
                .put("DesiredTasks", service.getDesiredTasks())
                .put("CompletedTasks", service.getCompletedTasks()));
    }

    private static ServiceView find(DockerRequest request) throws DockerApiException {
        return request.call(ControlGrpc.getGetServiceMethod(),
                GetServiceRequest.newBuilder().setService(request.id()).setForDocker(true).build()).getService();
    }

    private DockerResponse inspect(DockerRequest request) throws DockerApiException {
        ServiceView service = find(request);
        List<NetworkView> networks = networks(request, List.of(service));
        IngressAddresses ingress = IngressAddresses.of(request, List.of(service));
        boolean insertDefaults = request.isTrue("insertDefaults");
        return inspectCache.get(service.getId() + insertDefaults,
                List.of(service, EndpointDocument.virtualIps(service.getId(), networks), ingress.virtualIp(service),
                        insertDefaults),
                () -> DockerResponse.json(ingress.addTo(ServiceJson.of(service, networks, insertDefaults), service)));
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
        RequestedPrivileges privileges = RequestedPrivileges.forCreate(request, parsed.spec());
        ServiceSpec.Builder spec = withoutUnsupportedPlatforms(request, privileges.applyTo(parsed.spec())).toBuilder();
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
                .put("Warnings", warnings(parsed, missing, privileges, created.getWarningsList())));
    }

    /**
     * Drops the platforms if a manager is too old for them. The Docker client adds the image's platforms automatically,
     * and an older leader would reject the spec.
     */
    private static ServiceSpec withoutUnsupportedPlatforms(DockerRequest request, ServiceSpec spec)
            throws DockerApiException {
        if (spec.getTask().getPlacement().getPlatformsCount() == 0
                || !NodeEndpoints.hasManagerWithout(request, Feature.PLACEMENT_PLATFORMS)) {
            return spec;
        }
        ServiceSpec.Builder compatible = spec.toBuilder();
        compatible.getTaskBuilder().getPlacementBuilder().clearPlatforms();
        return compatible.build();
    }

    private static DefaultNetwork missingNetwork(DockerRequest request, ServiceSpec spec) throws DockerApiException {
        DefaultNetwork network = DefaultNetwork.of(spec);
        return network.name().isEmpty()
                ? network
                : network.ifUnsupportedOn(NodeEndpoints.listAll(request).stream().map(NodeView::getNode).toList());
    }

    private static List<Object> warnings(SpecReader.Result parsed, DefaultNetwork missing,
            RequestedPrivileges privileges, List<String> warnings) {
        return Stream
                .of(parsed.unknown().stream().map(field -> field + " has no effect here"), missing.warning().stream(),
                        privileges.warnings().stream(), warnings.stream())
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
        ServiceView service = find(request);
        ServiceSpec stored =
                VolumeElsewhereLabel.unapply(DomainLabels.unapply(PortScopeLabels.unapply(service.getSpec())));
        DefaultNetwork missing = missingNetwork(request, parsed.spec());
        ServiceSpec spec = RoundTrip.fromDocker(stored, RoundTrip.toDocker(stored, service.getDesiredTasks()),
                missing.removeFrom(parsed.spec()));
        TaggedImage image = TaggedImage.forUpdate(stored.getTask().getContainer().getImage(),
                spec.getTask().getContainer().getImage());
        RequestedPrivileges privileges = RequestedPrivileges.forUpdate(request, service, parsed.spec());
        ServiceSpec.Builder newSpec = withoutUnsupportedPlatforms(request, privileges.applyTo(spec)).toBuilder();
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
        return DockerResponse.json(new TemplateObject().put("Warnings", warnings(parsed, missing, privileges,
                request.call(ControlGrpc.getUpdateServiceMethod(), update.build()).getWarningsList())));
    }

    private DockerResponse remove(DockerRequest request) throws DockerApiException {
        request.call(ControlGrpc.getRemoveServiceMethod(),
                RemoveServiceRequest.newBuilder().setRequest(requestIds.next()).setService(request.id()).build());
        return DockerResponse.empty(200);
    }
}
