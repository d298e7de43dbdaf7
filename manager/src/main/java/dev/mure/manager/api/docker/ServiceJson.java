package dev.mure.manager.api.docker;

import dev.mure.docker.DockerText;
import dev.mure.docker.RoundTrip;
import dev.mure.docker.ServiceDocument;
import dev.mure.docker.SpecJson;
import dev.mure.node.template.TemplateObject;
import dev.mure.v1.DockerServiceView;
import dev.mure.v1.DockerSpec;
import dev.mure.v1.NetworkView;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceView;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Renders a service as Swarm returns it. The view must have been read with {@code for_docker}. */
final class ServiceJson {

    private ServiceJson() {}

    static TemplateObject of(ServiceView service, List<NetworkView> networks, boolean insertDefaults) {
        int slots = service.getDesiredTasks();
        ServiceView.Builder shown = service.toBuilder().setSpec(RoundTrip.toDocker(service.getSpec(), slots));
        updateStatus(service).ifPresentOrElse(shown::setRollout, shown::clearRollout);
        TemplateObject document = ServiceDocument.of(shown.build(), networks);
        DockerServiceView docker = service.getDocker();
        SpecJson spec = spec(docker.getCurrent(), slots, insertDefaults);
        Map<String, @Nullable Object> tree = spec.toTree();
        document.put("Spec", tree);
        if (docker.hasPrevious()) {
            document.put("PreviousSpec", spec(docker.getPrevious(), slots, false).toTree());
        }
        TemplateObject endpoint = document.object("Endpoint");
        if (endpoint.jsonFields().size() == 1) {
            // Swarm fills in the endpoint's spec only when it allocates a port or an address.
            endpoint.put("Spec", Map.of());
        } else if (endpoint.jsonFields().containsKey("Ports")) {
            endpoint.put("Spec", tree.get("EndpointSpec"))
                    .put("Ports", spec.publishedPorts(service.getSpec().getEndpoint().getPortsList()));
        }
        if (service.getSpec().hasReplicatedJob() || service.getSpec().hasGlobalJob()) {
            long run = service.getJobRun() == 0 ? service.getRevision() : service.getJobRun();
            document.put("JobStatus", new TemplateObject()
                    .put("JobIteration", new TemplateObject().put("Index", run))
                    .put("LastExecution", DockerText.of(service.getMeta().getUpdatedAt())));
        }
        return document;
    }

    private static SpecJson spec(DockerSpec spec, int slots, boolean insertDefaults) {
        SpecJson complete = SpecJson.of(spec.getSpec(), slots);
        SpecJson sent = complete.withSentFields(spec.getSentFieldsList(), spec.getImageDigest());
        return insertDefaults ? sent.withDefaultsOf(complete) : sent;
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
        return Optional.of(rollout);
    }

    private static Rollout withState(Rollout rollout, RolloutState state, String message) {
        return rollout.toBuilder().setState(state).setMessage(message).clearFailure().build();
    }
}
