package dev.mure.docker.swarm;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.mure.docker.InvalidFieldException;
import dev.mure.docker.JsonObjectReader;
import dev.mure.docker.SpecReader;
import dev.mure.v1.ServiceSpec;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A service of a Docker Swarm. A service that is imported into Mure remains in Swarm <em>parked</em>: it has no tasks
 * or ports, and a label records what was removed from its spec. Reversing the import therefore needs only Swarm's
 * state. Specs are modified as JSON, which preserves the fields that Mure does not support.
 */
public final class SwarmService {

    /** The label that marks a parked service. */
    public static final String LABEL = "mure.parked";

    /** A constraint that no node satisfies. It stops a global service, which cannot be scaled to 0 replicas. */
    private static final String UNSATISFIABLE_CONSTRAINT = "node.id==moved-to-mure";

    private final String id;
    private final long version;
    private final String updateState;
    private final ServiceSpec current;
    private final JsonObject original;
    private final SpecReader.Result parsed;
    private final boolean parked;
    private final boolean returning;
    private final List<String> nodeIds;

    public SwarmService(JsonObjectReader service) throws InvalidFieldException {
        JsonObjectReader spec = service.object("Spec");
        id = service.string("ID");
        version = service.object("Version").number("Index");
        updateState = service.object("UpdateStatus").string("State");
        current = SpecReader.readService(spec.json()).spec();
        original = spec.json().deepCopy();
        parked = spec.object("Labels").has(LABEL);
        JsonObjectReader parkingData =
                SwarmResponses.parseAsField(LABEL, spec.object("Labels").string(LABEL)).object(LABEL);
        returning = parkingData.isTrue("Returning");
        nodeIds = Stream.of(parkingData.string("Nodes").split(",")).filter(node -> !node.isEmpty()).toList();
        if (parked) {
            restoreOriginal(parkingData);
        } else {
            pinAssignedPorts(service.object("Endpoint").objects("Ports"));
        }
        parsed = SpecReader.readService(original);
    }

    private void restoreOriginal(JsonObjectReader parkingData) throws InvalidFieldException {
        if (!parkingData.has("Mode")) {
            throw new InvalidFieldException("label " + LABEL + " of service " + current.getName(),
                    "what 'mure import' wrote");
        }
        childObject(original, "Labels").remove(LABEL);
        original.add("Mode", parkingData.object("Mode").json());
        original.add("EndpointSpec", parkingData.object("EndpointSpec").json());
        childObject(original, "TaskTemplate").add("Placement", parkingData.object("Placement").json());
    }

    /**
     * Pins the port numbers that Swarm assigned. Clients depend on them, so they must stay the same in Mure and after a
     * reverse import.
     */
    private void pinAssignedPorts(List<JsonObjectReader> published) throws InvalidFieldException {
        List<JsonObjectReader> ports = new JsonObjectReader(original).object("EndpointSpec").objects("Ports");
        Set<String> usedPorts = new HashSet<>();
        for (JsonObjectReader port : ports) {
            usedPorts.add(portKey(port, "PublishedPort"));
        }
        for (JsonObjectReader port : ports) {
            for (JsonObjectReader assigned : published) {
                if (port.number("PublishedPort") == 0
                        && portKey(port, "TargetPort").equals(portKey(assigned, "TargetPort"))
                        && usedPorts.add(portKey(assigned, "PublishedPort"))) {
                    port.json().addProperty("PublishedPort", assigned.number("PublishedPort"));
                }
            }
        }
    }

    private static String portKey(JsonObjectReader port, String numberField) throws InvalidFieldException {
        return port.number(numberField) + "/" + port.string("Protocol") + "/" + port.string("PublishMode");
    }

    public String id() {
        return id;
    }

    public String name() {
        return current.getName();
    }

    /** Returns the version that an update request must specify. */
    public long version() {
        return version;
    }

    /** Returns the spec as its owner defined it, without the changes made by parking. */
    public ServiceSpec spec() {
        return parsed.spec();
    }

    /** Returns the spec's fields that Mure does not support. */
    public List<String> unknownFields() {
        return parsed.unknown();
    }

    /** True if an update is in progress or paused, in which case not all tasks run the current spec. */
    public boolean isUpdating() {
        return !updateState.isEmpty() && !updateState.endsWith("completed");
    }

    /** True from parking until the service runs as it did before. */
    public boolean isParked() {
        return parked;
    }

    /** True if the service is parked and its reverse import has started. */
    public boolean isReturning() {
        return returning;
    }

    /** True if the current spec makes Swarm run no tasks. */
    public boolean isStopped() {
        return current.hasGlobal()
                ? current.getTask().getPlacement().getConstraintsList().contains(UNSATISFIABLE_CONSTRAINT)
                : currentReplicas() == 0;
    }

    public int currentReplicas() {
        return current.getReplicated().getReplicas();
    }

    /** Returns the nodes that hold the data of a parked service's slots, in slot order. */
    public List<String> nodeIds() {
        return nodeIds;
    }

    /**
     * Returns the JSON spec that stops the service's tasks and releases its ports.
     *
     * @param reversing true if this update starts a reverse import
     */
    public String stoppedSpec(List<String> nodes, boolean reversing) {
        JsonObject spec = withParkingLabel(nodes, reversing);
        childObject(spec, "EndpointSpec").remove("Ports");
        restrict(spec, 0, current.hasGlobal() ? List.of(UNSATISFIABLE_CONSTRAINT) : List.of());
        return spec.toString();
    }

    /**
     * Returns the JSON spec for a reverse import: the original spec, which keeps the label until its tasks are running.
     */
    public String resumedSpec() {
        return withParkingLabel(nodeIds, true).toString();
    }

    /**
     * Like {@link #resumedSpec}, but with the given number of replicas, and with additional constraints instead of
     * placement preferences.
     */
    public String constrainedSpec(int replicas, List<String> constraints) {
        JsonObject spec = withParkingLabel(nodeIds, true);
        placement(spec).remove("Preferences");
        restrict(spec, replicas, constraints);
        return spec.toString();
    }

    /** Returns the original JSON spec, without the label. */
    public String restoredSpec() {
        return original.toString();
    }

    private JsonObject withParkingLabel(List<String> nodes, boolean reversing) {
        JsonObject spec = original.deepCopy();
        JsonObject parkingData = new JsonObject();
        parkingData.add("Mode", childObject(spec, "Mode"));
        parkingData.add("EndpointSpec", childObject(spec, "EndpointSpec"));
        parkingData.add("Placement", placement(spec));
        parkingData.addProperty("Nodes", String.join(",", nodes));
        parkingData.addProperty("Returning", reversing);
        childObject(spec, "Labels").addProperty(LABEL, parkingData.toString());
        return spec;
    }

    private void restrict(JsonObject spec, int replicas, List<String> constraints) {
        if (!current.hasGlobal()) {
            childObject(childObject(spec, "Mode"), "Replicated").addProperty("Replicas", replicas);
        }
        if (!constraints.isEmpty()) {
            JsonArray combined = new JsonArray();
            spec().getTask().getPlacement().getConstraintsList().forEach(combined::add);
            constraints.forEach(combined::add);
            placement(spec).add("Constraints", combined);
        }
    }

    private static JsonObject placement(JsonObject spec) {
        return childObject(childObject(spec, "TaskTemplate"), "Placement");
    }

    /** Returns the named child object, creating it if it is absent. */
    private static JsonObject childObject(JsonObject parent, String name) {
        if (!(parent.get(name) instanceof JsonObject)) {
            parent.add(name, new JsonObject());
        }
        return parent.getAsJsonObject(name);
    }
}
