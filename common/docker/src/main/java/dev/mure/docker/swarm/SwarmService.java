package dev.mure.docker.swarm;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.mure.docker.JsonObjectReader;
import dev.mure.docker.InvalidFieldException;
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
    private static final String NOWHERE = "node.id==moved-to-mure";

    private final String id;
    private final long version;
    private final String updateState;
    private final ServiceSpec present;
    private final JsonObject original;
    private final SpecReader.Read read;
    private final boolean parked;
    private final boolean returning;
    private final List<String> nodeIds;

    public SwarmService(JsonObjectReader service) throws InvalidFieldException {
        JsonObjectReader spec = service.object("Spec");
        id = service.text("ID");
        version = service.object("Version").number("Index");
        updateState = service.object("UpdateStatus").text("State");
        present = SpecReader.service(spec.json()).spec();
        original = spec.json().deepCopy();
        parked = spec.object("Labels").has(LABEL);
        JsonObjectReader note = SwarmResponses.named(LABEL, spec.object("Labels").text(LABEL)).object(LABEL);
        returning = note.isTrue("Returning");
        nodeIds = Stream.of(note.text("Nodes").split(",")).filter(node -> !node.isEmpty()).toList();
        if (parked) {
            putBack(note);
        } else {
            number(service.object("Endpoint").objects("Ports"));
        }
        read = SpecReader.service(original);
    }

    private void putBack(JsonObjectReader note) throws InvalidFieldException {
        if (!note.has("Mode")) {
            throw new InvalidFieldException("label " + LABEL + " of service " + present.getName(),
                    "what 'mure import' wrote");
        }
        part(original, "Labels").remove(LABEL);
        original.add("Mode", note.object("Mode").json());
        original.add("EndpointSpec", note.object("EndpointSpec").json());
        part(original, "TaskTemplate").add("Placement", note.object("Placement").json());
    }

    /**
     * Pins the port numbers that Swarm assigned. Clients depend on them, so they must stay the same in Mure and after a
     * reverse import.
     */
    private void number(List<JsonObjectReader> published) throws InvalidFieldException {
        List<JsonObjectReader> ports = new JsonObjectReader(original).object("EndpointSpec").objects("Ports");
        Set<String> taken = new HashSet<>();
        for (JsonObjectReader port : ports) {
            taken.add(key(port, "PublishedPort"));
        }
        for (JsonObjectReader port : ports) {
            for (JsonObjectReader chosen : published) {
                if (port.number("PublishedPort") == 0 && key(port, "TargetPort").equals(key(chosen, "TargetPort"))
                        && taken.add(key(chosen, "PublishedPort"))) {
                    port.json().addProperty("PublishedPort", chosen.number("PublishedPort"));
                }
            }
        }
    }

    private static String key(JsonObjectReader port, String number) throws InvalidFieldException {
        return port.number(number) + "/" + port.text("Protocol") + "/" + port.text("PublishMode");
    }

    public String id() {
        return id;
    }

    public String name() {
        return present.getName();
    }

    /** Returns the version that an update request must specify. */
    public long version() {
        return version;
    }

    /** Returns the spec as its owner defined it, without the changes made by parking. */
    public ServiceSpec spec() {
        return read.spec();
    }

    /** Returns the spec's fields that Mure does not support. */
    public List<String> unknownFields() {
        return read.unknown();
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
        return present.hasGlobal()
                ? present.getTask().getPlacement().getConstraintsList().contains(NOWHERE)
                : presentReplicas() == 0;
    }

    public int presentReplicas() {
        return present.getReplicated().getReplicas();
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
    public String stopped(List<String> nodes, boolean back) {
        JsonObject spec = noted(nodes, back);
        part(spec, "EndpointSpec").remove("Ports");
        limit(spec, 0, present.hasGlobal() ? List.of(NOWHERE) : List.of());
        return spec.toString();
    }

    /**
     * Returns the JSON spec for a reverse import: the original spec, which keeps the label until its tasks are running.
     */
    public String resumed() {
        return noted(nodeIds, true).toString();
    }

    /**
     * Like {@link #resumedSpec}, but with the given number of replicas, and with additional constraints instead of
     * placement preferences.
     */
    public String steered(int replicas, List<String> constraints) {
        JsonObject spec = noted(nodeIds, true);
        placement(spec).remove("Preferences");
        limit(spec, replicas, constraints);
        return spec.toString();
    }

    /** Returns the original JSON spec, without the label. */
    public String restored() {
        return original.toString();
    }

    private JsonObject noted(List<String> nodes, boolean back) {
        JsonObject spec = original.deepCopy();
        JsonObject note = new JsonObject();
        note.add("Mode", part(spec, "Mode"));
        note.add("EndpointSpec", part(spec, "EndpointSpec"));
        note.add("Placement", placement(spec));
        note.addProperty("Nodes", String.join(",", nodes));
        note.addProperty("Returning", back);
        part(spec, "Labels").addProperty(LABEL, note.toString());
        return spec;
    }

    private void limit(JsonObject spec, int replicas, List<String> constraints) {
        if (!present.hasGlobal()) {
            part(part(spec, "Mode"), "Replicated").addProperty("Replicas", replicas);
        }
        if (!constraints.isEmpty()) {
            JsonArray all = new JsonArray();
            spec().getTask().getPlacement().getConstraintsList().forEach(all::add);
            constraints.forEach(all::add);
            placement(spec).add("Constraints", all);
        }
    }

    private static JsonObject placement(JsonObject spec) {
        return part(part(spec, "TaskTemplate"), "Placement");
    }

    /** Returns the named child object, creating it if it is absent. */
    private static JsonObject part(JsonObject whole, String name) {
        if (!(whole.get(name) instanceof JsonObject)) {
            whole.add(name, new JsonObject());
        }
        return whole.getAsJsonObject(name);
    }
}
