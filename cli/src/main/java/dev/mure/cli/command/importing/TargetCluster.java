package dev.mure.cli.command.importing;

import com.google.protobuf.ByteString;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.importing.plan.ImportDependencies;
import dev.mure.cli.command.importing.plan.ImportPlan;
import dev.mure.cli.command.importing.plan.ImportStep;
import dev.mure.cli.command.importing.plan.MureInventory;
import dev.mure.cli.command.importing.plan.ServiceMove;
import dev.mure.cli.command.importing.plan.SwarmInventory;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.connect.ControlClient;
import dev.mure.docker.swarm.SwarmNetwork;
import dev.mure.node.registry.RegistryName;
import dev.mure.spec.host.HostAccess;
import dev.mure.v1.AdvanceImportRequest;
import dev.mure.v1.AdvanceImportResponse;
import dev.mure.v1.Arrival;
import dev.mure.v1.CreateFileRequest;
import dev.mure.v1.CreateFileResponse;
import dev.mure.v1.CreateNetworkRequest;
import dev.mure.v1.CreateNetworkResponse;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.FileKind;
import dev.mure.v1.FileView;
import dev.mure.v1.GetClusterRequest;
import dev.mure.v1.GetClusterResponse;
import dev.mure.v1.ImportView;
import dev.mure.v1.ListFilesRequest;
import dev.mure.v1.ListFilesResponse;
import dev.mure.v1.ListImportsRequest;
import dev.mure.v1.ListImportsResponse;
import dev.mure.v1.ListNetworksRequest;
import dev.mure.v1.ListNetworksResponse;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NetworkView;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import dev.mure.v1.PlanImportResponse;
import dev.mure.v1.RegistryLogin;
import dev.mure.v1.RemoveNetworkRequest;
import dev.mure.v1.RemoveNetworkResponse;
import dev.mure.v1.RemoveServiceRequest;
import dev.mure.v1.RemoveServiceResponse;
import dev.mure.v1.RequestId;
import dev.mure.v1.SwarmUpdate;
import dev.mure.v1.UpdateNodeRequest;
import dev.mure.v1.UpdateNodeResponse;
import dev.mure.v1.UpdateSwarmRequest;
import dev.mure.v1.UpdateSwarmResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Client for the Mure cluster that services are imported into. */
final class TargetCluster {

    private final Invocation invocation;
    private final ControlClient client;
    private final List<String> resumeOptions;
    /** The latest state index read. */
    private long index;

    /** @param resumeOptions recorded in each service, for the command that {@code mure explain} suggests */
    TargetCluster(Invocation invocation, List<String> resumeOptions) {
        this.resumeOptions = resumeOptions;
        this.invocation = invocation;
        this.client = invocation.client();
    }

    /** Reads the inventory that a plan for the given swarm needs. */
    MureInventory read(SwarmInventory swarm) {
        List<Node> nodes = client.call(ListNodesRequest.getDefaultInstance(), ListNodesResponse.getDefaultInstance())
                .getNodesList().stream().map(NodeView::getNode).toList();
        return new MureInventory(nodes,
                imports().filter(view -> !view.getRemoved())
                        .collect(Collectors.toMap(view -> view.getArrival().getSwarmServiceId(), view -> view,
                                (first, _) -> first)),
                networks().map(NetworkView::getNetwork)
                        .collect(Collectors.toMap(NamedObject::getName, NamedObject::getNetwork)),
                fileNames(FileKind.FILE_KIND_CONFIG).filter(swarm.configs()::containsKey)
                        .collect(Collectors.toMap(name -> name, this::configContent)),
                fileNames(FileKind.FILE_KIND_SECRET).collect(Collectors.toSet()),
                needsHostAccess(swarm) && isHostAccessEnabled());
    }

    private static boolean needsHostAccess(SwarmInventory swarm) {
        return swarm.services().stream().anyMatch(service -> HostAccess.isRequested(service.spec().getTask()));
    }

    private boolean isHostAccessEnabled() {
        return client.call(GetClusterRequest.getDefaultInstance(), GetClusterResponse.getDefaultInstance())
                .getCluster().getHostAccess();
    }

    private Stream<String> fileNames(FileKind kind) {
        return client.call(ListFilesRequest.newBuilder().setKind(kind).build(), ListFilesResponse.getDefaultInstance())
                .getFilesList().stream().map(FileView::getName);
    }

    private ByteString configContent(String config) {
        return client.call(
                ListFilesRequest.newBuilder().setKind(FileKind.FILE_KIND_CONFIG).addFiles(config).setWithData(true)
                        .build(),
                ListFilesResponse.getDefaultInstance()).getFiles(0).getData();
    }

    private Stream<NetworkView> networks() {
        return client.call(ListNetworksRequest.getDefaultInstance(), ListNetworksResponse.getDefaultInstance())
                .getNetworksList().stream();
    }

    private Stream<ImportView> imports() {
        ListImportsResponse response =
                client.call(ListImportsRequest.getDefaultInstance(), ListImportsResponse.getDefaultInstance());
        index = response.getIndex();
        return response.getImportsList().stream();
    }

    /** Returns the imports of these services, including removed services whose tasks have not terminated yet. */
    List<ImportView> importsOf(List<ServiceMove> moves) {
        Set<String> ids = moves.stream().map(move -> move.service().id()).collect(Collectors.toSet());
        return imports().filter(view -> ids.contains(view.getArrival().getSwarmServiceId())).toList();
    }

    /** Dry-runs the plan on the managers and adds their rejections and warnings to its findings. */
    void dryRun(ImportPlan plan) {
        for (ImportStep step : plan.steps()) {
            PlanImportResponse response =
                    client.call(step.dryRunRequest(plan.labelUpdates()), PlanImportResponse.getDefaultInstance());
            response.getRefusalsList().forEach(plan.findings()::addError);
            response.getWarningsList().forEach(plan.findings()::addNote);
        }
    }

    /** Offers the swarm's id to the cluster, to be shown in Docker's API. Best effort: services run without it. */
    void adoptSwarmId(String id) {
        if (id.isEmpty()) {
            return;
        }
        try {
            client.call(UpdateSwarmRequest.newBuilder().setRequest(newRequestId())
                    .setSwarmUpdate(SwarmUpdate.newBuilder().setImportedSwarmId(id)).build(),
                    UpdateSwarmResponse.getDefaultInstance());
        } catch (ControlApiException e) {
            invocation.warn(List.of("cannot keep the swarm's id, which Portainer needs: " + e.getMessage()));
        }
    }

    void labelNode(UpdateNodeRequest node) {
        client.call(node.toBuilder().setRequest(newRequestId()).build(), UpdateNodeResponse.getDefaultInstance());
    }

    /**
     * Creates the networks and configs of a step, and its services in the {@code HELD} phase.
     *
     * @param logins registry logins, by registry
     */
    void create(ImportStep step, Map<String, RegistryLogin> logins) {
        for (CreateNetworkRequest network : step.networks()) {
            client.call(network.toBuilder().setRequest(newRequestId()).build(),
                    CreateNetworkResponse.getDefaultInstance());
        }
        for (CreateFileRequest config : step.configs()) {
            client.call(config.toBuilder().setRequest(newRequestId()).build(), CreateFileResponse.getDefaultInstance());
        }
        for (CreateServiceRequest service : step.services()) {
            CreateServiceRequest.Builder builder = service.toBuilder().setRequest(newRequestId());
            builder.getArrivalBuilder().addAllCommandOptions(resumeOptions);
            Optional.ofNullable(logins.get(registryOf(service))).ifPresent(builder::setRegistryLogin);
            client.call(builder.build(), CreateServiceResponse.getDefaultInstance());
        }
    }

    static String registryOf(CreateServiceRequest service) {
        return RegistryName.of(service.getSpec().getTask().getContainer().getImage());
    }

    void advance(List<ServiceMove> moves, Arrival.Phase phase) {
        client.call(
                AdvanceImportRequest.newBuilder().addAllServiceIds(idsOf(moves)).setRequest(newRequestId())
                        .setPhase(phase)
                        .build(),
                AdvanceImportResponse.getDefaultInstance());
    }

    /** Removes the services, but not their volumes. */
    void remove(List<ServiceMove> moves) {
        for (String id : idsOf(moves)) {
            client.call(RemoveServiceRequest.newBuilder().setRequest(newRequestId()).setService(id).build(),
                    RemoveServiceResponse.getDefaultInstance());
        }
    }

    private List<String> idsOf(List<ServiceMove> moves) {
        return importsOf(moves).stream().filter(view -> !view.getRemoved()).map(ImportView::getServiceId).toList();
    }

    /**
     * Removes the unused networks that an import created: network names are unique on an engine, and Swarm needs them
     * again.
     */
    void removeNetworks(List<SwarmNetwork> swarmNetworks) {
        List<String> names = swarmNetworks.stream().map(SwarmNetwork::name).toList();
        networks().filter(view -> view.getServicesCount() == 0)
                .map(NetworkView::getNetwork)
                .filter(network -> names.contains(network.getName())
                        && network.getLabelsList().contains(ImportDependencies.IMPORTED))
                .forEach(this::remove);
    }

    private void remove(NamedObject network) {
        try {
            client.call(
                    RemoveNetworkRequest.newBuilder().setRequest(newRequestId()).setNetwork(network.getId()).build(),
                    RemoveNetworkResponse.getDefaultInstance(), ControlClient.TASK_STOP_TIME);
        } catch (ControlApiException e) {
            // Only warn: services that currently run nowhere must not wait for this.
            invocation.warn(List.of(e.getMessage()));
        }
    }

    private RequestId newRequestId() {
        return invocation.newRequestId(index);
    }
}
