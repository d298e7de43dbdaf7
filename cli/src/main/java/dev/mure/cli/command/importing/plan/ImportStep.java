package dev.mure.cli.command.importing.plan;

import dev.mure.v1.CreateFileRequest;
import dev.mure.v1.CreateNetworkRequest;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.PlanImportRequest;
import dev.mure.v1.UpdateNodeRequest;
import java.util.List;

/**
 * Services that move to Mure together, with what has to be made for them.
 *
 * @param begun an earlier run has stopped some of them in the swarm
 */
public record ImportStep(List<ServiceMove> moves, boolean begun, List<CreateNetworkRequest> networks,
        List<CreateFileRequest> configs,
        List<CreateServiceRequest> services) {

    /** What managers are to try. Secrets and configs may not be there yet: the plan itself looks after them. */
    public PlanImportRequest trial(List<UpdateNodeRequest> labels) {
        PlanImportRequest.Builder trial =
                PlanImportRequest.newBuilder().addAllNodes(labels).addAllNetworks(networks).addAllServices(services);
        trial.getServicesBuilderList()
                .forEach(service -> service.getSpecBuilder().getTaskBuilder().getContainerBuilder().clearSecrets()
                        .clearConfigs());
        return trial.build();
    }
}
