package dev.mure.docker;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import dev.mure.node.template.JsonTreeWriter;
import dev.mure.node.template.JsonTreeWriter.Serialized;
import dev.mure.v1.IngressPort;
import dev.mure.v1.SentField;
import dev.mure.v1.ServiceSpec;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A service spec in the JSON form that Swarm returns. Immutable.
 *
 * <p>Mure stores specs with defaults filled in and lists sorted, whereas Swarm returns them as they were sent. The
 * differences are stored as {@link SentField}s. Each one applies only while the stored value at its path is unchanged,
 * so later writers of the service, through any API, need not be aware of them.
 */
public final class SpecJson {

    private static final String TASK = "TaskTemplate";
    private static final String CONTAINER = "ContainerSpec";
    private static final String NETWORKS = "Networks";
    private static final List<String> IMAGE = List.of(TASK, CONTAINER, "Image");
    private static final List<String> ENV = List.of(TASK, CONTAINER, "Env");
    private static final List<String> PRIVILEGES = List.of(TASK, CONTAINER, DockerPrivileges.FIELD);
    private static final List<String> RESOURCES = List.of(TASK, "Resources");
    /** Swarm fills in these fields when it stores a spec. */
    private static final Set<List<String>> ALWAYS_COMPLETE = Set.of(List.of("Name"), List.of("Mode"));
    /** The fields that {@code insertDefaults} fills in, parents first. */
    private static final List<List<String>> DEFAULTS = List.of(
            List.of(TASK, CONTAINER, "StopGracePeriod"), List.of(TASK, CONTAINER, "DNSConfig"), RESOURCES,
            List.of(TASK, "RestartPolicy"), List.of(TASK, "RestartPolicy", "Delay"), List.of(TASK, "Placement"),
            List.of("UpdateConfig"), List.of("UpdateConfig", "Monitor"),
            List.of("RollbackConfig"), List.of("RollbackConfig", "Monitor"));

    private final JsonObject json;

    private SpecJson(JsonObject json) {
        this.json = json;
    }

    /** Parses the spec in a request body. */
    public static SpecJson fromRequest(JsonObject body) throws InvalidFieldException {
        JsonObject json = ServiceTypes.SPEC.normalize(body, "").getAsJsonObject();
        // Old clients send the networks next to the task template instead of inside it.
        JsonElement networks = ServiceTypes.NETWORKS.normalize(new JsonObjectReader(body).get(NETWORKS), NETWORKS);
        if (!json.getAsJsonObject(TASK).has(NETWORKS)) {
            json.getAsJsonObject(TASK).add(NETWORKS, networks);
        }
        return normalize(json);
    }

    /**
     * Converts a Mure spec, with every field that Docker can express.
     *
     * @param slots as for {@link RoundTrip#toDocker}
     */
    public static SpecJson of(ServiceSpec spec, int slots) {
        ServiceSpec shown = RoundTrip.toDocker(spec, slots);
        String text = JsonTreeWriter
                .compact(SpecDocument.forJson(shown).put("EndpointSpec", EndpointDocument.endpointSpec(shown)));
        JsonObject json = JsonParser.parseString(text).getAsJsonObject();
        JsonObject privileges = DockerPrivileges.toJson(spec.getTask().getContainer().getSecurityOptionsList());
        set(json, PRIVILEGES, privileges.isEmpty() ? null : privileges);
        return normalize(json);
    }

    private static SpecJson normalize(JsonObject json) {
        try {
            return new SpecJson(ServiceTypes.SPEC.normalize(json, "").getAsJsonObject());
        } catch (InvalidFieldException e) {
            throw new IllegalArgumentException("json: " + e.getMessage(), e);
        }
    }

    /** True if the field belongs to the task template, and therefore to a revision. */
    public static boolean isTaskField(SentField field) {
        return field.getPathList().indexOf(TASK) == 0;
    }

    /** True if the field is the container's {@code Env}, or an object around it. */
    public static boolean mayHoldVariables(SentField field) {
        return Collections.indexOfSubList(ENV, field.getPathList()) == 0;
    }

    /** True if the field is the container's {@code Privileges}, or a part of them. */
    public static boolean isPrivileges(SentField field) {
        return Collections.indexOfSubList(field.getPathList(), PRIVILEGES) == 0;
    }

    /** Returns the security options that this spec shows; none if an earlier release stored an invalid mode. */
    public List<String> securityOptions() {
        try {
            return DockerPrivileges.toOptions(Objects.requireNonNullElse(valueAt(json, PRIVILEGES), JsonNull.INSTANCE),
                    DockerPrivileges.FIELD);
        } catch (InvalidFieldException e) {
            return List.of();
        }
    }

    /** True if the field is the image, which clients send with its digest. */
    public static boolean isImage(SentField field) {
        return field.getPathList().equals(IMAGE);
    }

    /**
     * Returns the sent image as a field, even if it equals this spec's image. An image without such a field is shown
     * with its digest, but a client that sent a bare tag must get that tag back.
     */
    public SentField imageField(SpecJson sent) {
        return SentField.newBuilder()
                .addAllPath(IMAGE)
                .setStoredHash(hash(valueAt(json, IMAGE)))
                .setJson(ByteString.copyFromUtf8(serialize(valueAt(sent.json, IMAGE))))
                .build();
    }

    /**
     * Returns this spec as it was sent. An image that was not set by a Docker client gets its pinned digest appended,
     * if it has one.
     */
    public SpecJson withSentFields(List<SentField> fields, String imageDigest) {
        SpecJson sent = withSentFields(fields);
        JsonElement image = valueAt(json, IMAGE);
        if (image == null
                || fields.stream().anyMatch(field -> isImage(field) && field.getStoredHash() == hash(image))) {
            return sent;
        }
        JsonObject pinned = sent.json.deepCopy();
        set(pinned, IMAGE, new JsonPrimitive(TaggedImage.pinned(image.getAsString(), imageDigest)));
        return new SpecJson(pinned);
    }

    /** Returns the fields with which {@link #withSentFields} turns this spec into the sent one. */
    public List<SentField> diff(SpecJson sent) {
        List<SentField> fields = new ArrayList<>();
        compare(List.of(), json, sent.json, fields);
        return List.copyOf(fields);
    }

    private static void compare(List<String> path, @Nullable JsonElement stored, @Nullable JsonElement sent,
            List<SentField> fields) {
        if (ALWAYS_COMPLETE.contains(path)) {
            return;
        }
        if (stored instanceof JsonObject storedObject && sent instanceof JsonObject sentObject) {
            Set<String> keys = new LinkedHashSet<>(storedObject.keySet());
            keys.addAll(sentObject.keySet());
            for (String key : keys) {
                List<String> childPath = new ArrayList<>(path);
                childPath.add(key);
                compare(childPath, storedObject.get(key), sentObject.get(key), fields);
            }
        } else if (!serialize(stored).equals(serialize(sent))) {
            fields.add(SentField.newBuilder()
                    .addAllPath(path)
                    .setStoredHash(hash(stored))
                    .setJson(ByteString.copyFromUtf8(serialize(sent)))
                    .build());
        }
    }

    /**
     * Returns this spec as it was sent, except for the values that have changed since. If this release cannot read the
     * fields, for example because a newer one wrote them, returns the stored spec unchanged.
     */
    public SpecJson withSentFields(List<SentField> fields) {
        if (fields.isEmpty()) {
            return this;
        }
        JsonObject sent = json.deepCopy();
        try {
            for (SentField field : fields) {
                if (hash(valueAt(json, field.getPathList())) == field.getStoredHash()) {
                    set(sent, field.getPathList(),
                            field.getJson().isEmpty() ? null : JsonParser.parseString(field.getJson().toStringUtf8()));
                }
            }
            return new SpecJson(ServiceTypes.SPEC.normalize(sent, "").getAsJsonObject());
        } catch (JsonParseException | InvalidFieldException e) {
            return this;
        }
    }

    /** Returns this spec with the defaults that Docker's {@code insertDefaults} adds, copied from the complete spec. */
    public SpecJson withDefaultsOf(SpecJson complete) {
        JsonObject filled = json.deepCopy();
        for (List<String> path : DEFAULTS) {
            if (valueAt(filled, path) == null) {
                set(filled, path, path.equals(RESOURCES) ? new JsonObject() : valueAt(complete.json, path));
            }
        }
        return normalize(filled);
    }

    /** Returns this spec with its network targets mapped, dropping the networks that map to nothing. */
    public SpecJson withNetworks(Function<String, Optional<String>> targets) {
        JsonObject changed = json.deepCopy();
        JsonArray retained = new JsonArray();
        if (valueAt(changed, List.of(TASK, NETWORKS)) instanceof JsonArray networks) {
            for (JsonElement element : networks) {
                JsonObject network = element.getAsJsonObject();
                targets.apply(network.has("Target") ? network.get("Target").getAsString() : "").ifPresent(target -> {
                    network.addProperty("Target", target);
                    retained.add(network);
                });
            }
        }
        set(changed, List.of(TASK, NETWORKS), retained);
        return normalize(changed);
    }

    /**
     * Returns the ports with their sent names and order, and with their assigned numbers.
     *
     * @param stored the stored ingress ports, which are in the same order
     */
    public List<Object> publishedPorts(List<IngressPort> stored) {
        List<Object> published = new ArrayList<>();
        Iterator<IngressPort> storedPorts = stored.iterator();
        if (valueAt(json, List.of("EndpointSpec", "Ports")) instanceof JsonArray ports) {
            for (JsonElement element : ports) {
                JsonObject port = element.getAsJsonObject().deepCopy();
                JsonElement mode = port.remove("PublishMode");
                if (mode.getAsString().equals("ingress") && storedPorts.hasNext()) {
                    port.addProperty("PublishedPort", storedPorts.next().getPublishedPort());
                }
                port.add("PublishMode", mode);
                published.add(JsonValues.toMap(port));
            }
        }
        return published;
    }

    public Serialized serialized() {
        return new Serialized(json.toString());
    }

    public Serialized serializedEndpoint() {
        return new Serialized(String.valueOf(json.get("EndpointSpec")));
    }

    /** Returns the task template as the spec of a task, in which Swarm omits the runtime. */
    public Serialized serializedTask() {
        JsonObject task = json.getAsJsonObject(TASK).deepCopy();
        task.remove("Runtime");
        return new Serialized(task.toString());
    }

    private static @Nullable JsonElement valueAt(JsonObject root, List<String> path) {
        JsonElement value = root;
        for (String key : path) {
            value = value instanceof JsonObject object ? object.get(key) : null;
        }
        return value;
    }

    /** Sets or removes a field, unless its parent is absent. */
    private static void set(JsonObject root, List<String> path, @Nullable JsonElement value) {
        if (!path.isEmpty() && valueAt(root, path.subList(0, path.size() - 1)) instanceof JsonObject parent) {
            if (value == null) {
                parent.remove(path.getLast());
            } else {
                parent.add(path.getLast(), value.deepCopy());
            }
        }
    }

    private static String serialize(@Nullable JsonElement json) {
        return json == null ? "" : json.toString();
    }

    private static long hash(@Nullable JsonElement json) {
        try {
            byte[] text = serialize(json).getBytes(StandardCharsets.UTF_8);
            return ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(text)).getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK supports SHA-256", e);
        }
    }

    @Override
    public String toString() {
        return json.toString();
    }
}
