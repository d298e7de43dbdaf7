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
 * A service of the swarm. One that moves to Mure stays there <em>parked</em>: without tasks and ports, and with a label that has what was taken from
 * its spec. So the way back needs nothing but the swarm. Specs are changed as JSON, which keeps the fields that Mure does not know.
 */
public final class SwarmService {

    /** Only parked services have it. */
    public static final String LABEL = "mure.parked";

    /** A global service has no replicas that could be 0. */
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

    /** Clients know the ports that Swarm chose, so they stay, in Mure and on the way back. */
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

    /** What an update has to name. */
    public long version() {
        return version;
    }

    /** As its owner wants it: without what parking did to it. */
    public ServiceSpec spec() {
        return read.spec();
    }

    /** Fields of it that Mure does not have. */
    public List<String> unknownFields() {
        return read.unknown();
    }

    /** Whether an update is under way or paused: then its spec is not what all of its tasks run. */
    public boolean isUpdating() {
        return !updateState.isEmpty() && !updateState.endsWith("completed");
    }

    /** Until it runs as before again. */
    public boolean isParked() {
        return parked;
    }

    /** It is parked, and its way back was begun. */
    public boolean isReturning() {
        return returning;
    }

    /** Whether Swarm is to run no task of it at the moment. */
    public boolean isStopped() {
        return present.hasGlobal()
                ? present.getTask().getPlacement().getConstraintsList().contains(NOWHERE)
                : presentReplicas() == 0;
    }

    public int presentReplicas() {
        return present.getReplicated().getReplicas();
    }

    /** Of one that is parked: where its slots have their data, in their order. */
    public List<String> nodeIds() {
        return nodeIds;
    }

    /**
     * The spec with which it ends its tasks and gives up its ports.
     *
     * @param back whether its way back begins with that
     */
    public String stopped(List<String> nodes, boolean back) {
        JsonObject spec = noted(nodes, back);
        part(spec, "EndpointSpec").remove("Ports");
        limit(spec, 0, present.hasGlobal() ? List.of(NOWHERE) : List.of());
        return spec.toString();
    }

    /** The spec on the way back: as it was before, and with the label until its tasks run. */
    public String resumed() {
        return noted(nodeIds, true).toString();
    }

    /** The same with so many replicas, and further constraints in place of its preferences. */
    public String steered(int replicas, List<String> constraints) {
        JsonObject spec = noted(nodeIds, true);
        placement(spec).remove("Preferences");
        limit(spec, replicas, constraints);
        return spec.toString();
    }

    /** The spec as it was before. */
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

    /** Made if it is not there. */
    private static JsonObject part(JsonObject whole, String name) {
        if (!(whole.get(name) instanceof JsonObject)) {
            whole.add(name, new JsonObject());
        }
        return whole.getAsJsonObject(name);
    }
}
