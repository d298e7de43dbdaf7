package dev.mure.docker;

import dev.mure.node.template.TemplateObject;
import dev.mure.v1.NetworkView;
import dev.mure.v1.PauseCause;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceView;
import java.util.ArrayList;
import java.util.List;

/** Builds the {@code inspect} output of a service: Docker's JSON structure, extended with Mure's own fields. */
public final class ServiceDocument {
    private ServiceDocument() {}

    public static TemplateObject of(ServiceView service, List<NetworkView> networks) {
        return of(service, spec(service.getSpec()),
                EndpointDocument.of(service.getSpec(), new VirtualIpIndex(networks).of(service.getId())));
    }

    /** Returns the document around a spec and an endpoint that have been rendered. */
    public static TemplateObject of(ServiceView service, Object spec, TemplateObject endpoint) {
        TemplateObject document = new TemplateObject();
        document.put("ID", service.getId());
        document.put("Version", new TemplateObject().put("Index", service.getSpecVersion()));
        document.put("Revision", service.getRevision());
        document.put("CreatedAt", DockerText.of(service.getMeta().getCreatedAt()));
        document.put("UpdatedAt", DockerText.of(service.getMeta().getUpdatedAt()));
        document.put("Spec", spec);
        document.put("Endpoint", endpoint);
        if (service.hasRollout()) {
            document.put("UpdateStatus", updateStatus(service.getRollout()));
            document.put("Rollout", rollout(service.getRollout()));
        } else {
            document.putOmittedObject("UpdateStatus", updateStatus(Rollout.getDefaultInstance()));
            document.putOmittedObject("Rollout", rollout(Rollout.getDefaultInstance()));
        }
        return document;
    }

    /** Returns the service's spec in Docker's JSON format. */
    public static TemplateObject spec(ServiceSpec spec) {
        TemplateObject document = SpecDocument.of(spec);
        document.object("TaskTemplate").put("Runtime", "container");
        return document.put("EndpointSpec", EndpointDocument.endpointSpec(spec));
    }

    private static TemplateObject updateStatus(Rollout rollout) {
        TemplateObject document = new TemplateObject();
        document.put("State", DockerText.of(rollout.getState()));
        document.put("StartedAt", DockerText.of(rollout.getStartedAt()));
        if (rollout.hasCompletedAt()) {
            document.put("CompletedAt", DockerText.of(rollout.getCompletedAt()));
        } else {
            document.putOmitted("CompletedAt", null);
        }
        document.put("Message", rollout.getMessage());
        return document;
    }

    /** Returns the rollout details that Docker has no equivalent for. */
    private static TemplateObject rollout(Rollout rollout) {
        TemplateObject document = new TemplateObject();
        document.put("FromRevision", rollout.getFromRevision());
        document.put("ToRevision", rollout.getToRevision());
        if (rollout.getPauseCause() == PauseCause.PAUSE_CAUSE_UNSPECIFIED) {
            document.putOmitted("PauseCause", "");
        } else {
            document.put("PauseCause", DockerText.of(rollout.getPauseCause()));
        }
        if (!rollout.getFailure().equals(RolloutFailure.getDefaultInstance())) {
            document.put("Failure", failure(rollout.getFailure()));
        } else {
            document.putOmittedObject("Failure", failure(rollout.getFailure()));
        }
        return document;
    }

    private static TemplateObject failure(RolloutFailure failure) {
        TemplateObject document = new TemplateObject();
        document.put("TaskID", failure.getTaskId());
        document.put("Slot", failure.getSlot());
        document.put("NodeID", failure.getNodeId());
        document.put("NodeName", failure.getNodeName());
        document.put("ExitCode", failure.getExitCode());
        document.put("Error", failure.getError());
        document.put("Kind", DockerText.of(failure.getKind()));
        document.put("LastOutput", new ArrayList<Object>(failure.getLastOutputList()));
        return document;
    }
}
