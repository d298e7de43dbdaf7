package dev.mure.cli.command.importing.plan;

import dev.mure.v1.CreateFileRequest;
import dev.mure.v1.CreateNetworkRequest;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.PlanImportRequest;
import dev.mure.v1.UpdateNodeRequest;
import java.util.List;

/**
 * Services that move to Mure together, with the objects to create for them.
 *
 * @param inProgress true if an earlier run has stopped some of the services in the swarm
 */
public record ImportStep(List<ServiceMove> moves, boolean inProgress, List<CreateNetworkRequest> networks,
        List<CreateFileRequest> configs,
        List<CreateServiceRequest> services) {

    /**
     * Builds the dry-run request for the managers. Secrets and configs are omitted because they may not exist yet; the
     * plan checks them itself.
     */
    public PlanImportRequest dryRunRequest(List<UpdateNodeRequest> labels) {
        PlanImportRequest.Builder request =
                PlanImportRequest.newBuilder().addAllNodes(labels).addAllNetworks(networks).addAllServices(services);
        request.getServicesBuilderList()
                .forEach(service -> service.getSpecBuilder().getTaskBuilder().getContainerBuilder().clearSecrets()
                        .clearConfigs());
        return request.build();
    }
}
