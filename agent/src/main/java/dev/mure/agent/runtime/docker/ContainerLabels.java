package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.ContainerRequest;
import dev.mure.agent.runtime.NodeScope;
import dev.mure.agent.runtime.health.HealthTimings;
import dev.mure.features.ProtoTime;
import dev.mure.v1.Label;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The labels by which an agent identifies its containers among all containers of an engine. They are a public
 * interface: agents of other versions and users' scripts read them.
 */
final class ContainerLabels {

    static final String CLUSTER = "dev.mure.cluster";
    static final String NODE = "dev.mure.node";
    static final String TASK = "dev.mure.task";
    static final String REVISION = "dev.mure.revision";
    static final String SERVICE_ID = "dev.mure.service.id";
    static final String SERVICE_NAME = "dev.mure.service.name";
    static final String SLOT = "dev.mure.slot";
    /** The anonymous volumes of an earlier task that the container mounts, separated by commas. */
    static final String TAKEN_OVER_VOLUMES = "dev.mure.taken-over-volumes";
    /** The spec's start interval in nanoseconds, if it is above the default. Engines before 25 do not store it. */
    private static final String START_INTERVAL = "dev.mure.health.start-interval";

    /** Prefix of Swarm's container labels, by which dashboards and log shippers group containers. */
    private static final String SWARM_PREFIX = "com.docker.swarm.";

    private ContainerLabels() {}

    /** Returns the user's labels merged with Mure's, which take precedence. */
    static Map<String, String> of(NodeScope scope, ContainerRequest request) {
        Map<String, String> labels = new LinkedHashMap<>();
        for (Label label : request.spec().getLabelsList()) {
            labels.put(label.getKey(), label.getValue());
        }
        labels.putAll(forNode(scope));
        labels.put(TASK, request.taskId());
        labels.put(REVISION, Long.toString(request.revision()));
        labels.put(SERVICE_ID, request.serviceId());
        labels.put(SERVICE_NAME, request.serviceName());
        labels.put(SLOT, Integer.toString(request.slot()));
        labels.put(SWARM_PREFIX + "node.id", scope.nodeId());
        labels.put(SWARM_PREFIX + "service.id", request.serviceId());
        labels.put(SWARM_PREFIX + "service.name", request.serviceName());
        labels.put(SWARM_PREFIX + "task", "");
        labels.put(SWARM_PREFIX + "task.id", request.taskId());
        labels.put(SWARM_PREFIX + "task.name", request.name());
        long startInterval = ProtoTime.toNanos(request.spec().getHealth().getStartInterval());
        if (startInterval > HealthTimings.DEFAULT_START_INTERVAL) {
            labels.put(START_INTERVAL, Long.toString(startInterval));
        }
        return labels;
    }

    /** Returns the start interval of the container's health check, if the labels record one. */
    static Optional<Duration> startInterval(Map<String, String> labels) {
        String nanos = labels.getOrDefault(START_INTERVAL, "");
        return nanos.matches("[0-9]{1,18}") ? Optional.of(Duration.ofNanos(Long.parseLong(nanos))) : Optional.empty();
    }

    /** Returns the labels that select all containers of a node. */
    static Map<String, String> forNode(NodeScope scope) {
        return Map.of(CLUSTER, scope.clusterId(), NODE, scope.nodeId());
    }

    /** Returns the labels that select the container of one task. */
    static Map<String, String> forTask(NodeScope scope, String taskId) {
        return Map.of(CLUSTER, scope.clusterId(), NODE, scope.nodeId(), TASK, taskId);
    }
}
