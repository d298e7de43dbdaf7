package dev.mure.manager.api.docker;

import dev.mure.docker.DockerText;
import dev.mure.docker.EndpointDocument;
import dev.mure.docker.ServiceDocument;
import dev.mure.node.template.TemplateObject;
import dev.mure.v1.DockerServiceView;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceView;
import java.util.Map;
import java.util.Optional;

/** Renders a service as Swarm returns it. The view must have been read with {@code for_docker}. */
final class ServiceJson {

    private final RenderedSpecs specs;

    ServiceJson(RenderedSpecs specs) {
        this.specs = specs;
    }

    /** @param virtualIps the service's addresses, keyed by network id */
    TemplateObject of(ServiceView service, Map<String, String> virtualIps, boolean insertDefaults) {
        int slots = service.getDesiredTasks();
        ServiceView.Builder shown = service.toBuilder();
        updateStatus(service).ifPresentOrElse(shown::setRollout, shown::clearRollout);
        DockerServiceView docker = service.getDocker();
        RenderedSpecs.Rendered current = specs.ofService(docker.getCurrent(), slots, insertDefaults);
        TemplateObject endpoint = new TemplateObject();
        // Swarm fills in the endpoint's spec only when it allocates a port or an address.
        current.published().ifPresentOrElse(
                published -> endpoint.put("Spec", published.endpointSpec()).put("Ports", published.ports()),
                () -> endpoint.put("Spec",
                        virtualIps.isEmpty() ? Map.of() : Map.of("Mode", EndpointDocument.mode(service.getSpec()))));
        TemplateObject document =
                ServiceDocument.of(shown.build(), current.spec(),
                        EndpointDocument.withVirtualIps(endpoint, virtualIps));
        if (docker.hasPrevious()) {
            document.put("PreviousSpec", specs.ofService(docker.getPrevious(), slots, false).spec());
        }
        if (service.getSpec().hasReplicatedJob() || service.getSpec().hasGlobalJob()) {
            long run = service.getJobRun() == 0 ? service.getRevision() : service.getJobRun();
            document.put("JobStatus", new TemplateObject()
                    .put("JobIteration", new TemplateObject().put("Index", run))
                    .put("LastExecution", DockerText.of(service.getMeta().getUpdatedAt())));
        }
        return document;
    }

    /**
     * Returns the rollout to report as UpdateStatus. Swarm resets the status with every update, so that no client
     * mistakes the outcome of an earlier rollout for that of its own.
     */
    static Optional<Rollout> updateStatus(ServiceView service) {
        Rollout rollout = service.getRollout();
        RolloutState state = rollout.getState();
        boolean finished =
                state == RolloutState.ROLLOUT_STATE_COMPLETED || state == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED;
        if (!service.hasRollout() || (finished && rollout.getMeta().getVersion() < service.getSpecVersion())) {
            return Optional.empty();
        }
        // An update that arrives during a rollback and keeps its revision finishes the rollback's work.
        boolean updated = service.getDocker().getUpdatedLast();
        if (updated && state == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED) {
            return Optional.of(withState(rollout, RolloutState.ROLLOUT_STATE_UPDATING, "update in progress"));
        }
        if (updated && state == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED) {
            return Optional.of(withState(rollout, RolloutState.ROLLOUT_STATE_COMPLETED, "update completed"));
        }
        // After a completed rollback, Docker's CLI waits without end until all replicas run.
        if (state == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED && rollout.getPassedSlotsCount() > 0
                && service.getRunningTasks() < service.getDesiredTasks()) {
            return Optional.of(withState(rollout, RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED,
                    "rollback completed, but no node has room for slot " + rollout.getPassedSlots(0)));
        }
        return Optional.of(rollout);
    }

    private static Rollout withState(Rollout rollout, RolloutState state, String message) {
        return rollout.toBuilder().setState(state).setMessage(message).clearFailure().build();
    }
}
