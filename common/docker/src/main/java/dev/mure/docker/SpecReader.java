package dev.mure.docker;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.Message;
import dev.mure.features.ProtoTime;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Label;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Share;
import dev.mure.v1.TaskSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Parses specs sent by Docker clients, using the same field names as {@link SpecDocument}. Keys are case-insensitive,
 * null means absent, and durations are in nanoseconds.
 */
public final class SpecReader {

    /** Fields that clients fill in automatically and that have no effect in Mure. */
    private static final Set<String> IGNORED_FIELDS = Set.of("platforms", "runtime", "consistency");
    /** Fields that apply only to Windows containers. */
    private static final Set<String> WINDOWS_ONLY_FIELDS = Set.of("isolation", "credentialspec");
    private static final long MAX_UNSIGNED_INT = (1L << Integer.SIZE) - 1;

    private final List<String> unknown = new ArrayList<>();

    private SpecReader() {}

    /**
     * The result of parsing.
     *
     * @param unknown the non-empty fields that have no equivalent in the schema, for example
     *     {@code TaskTemplate.ContainerSpec.OpenStdin}
     */
    public record Result(ServiceSpec spec, List<String> unknown) {}

    /** Parses a service spec. */
    public static Result readService(JsonObject json) throws InvalidFieldException {
        SpecReader reader = new SpecReader();
        ServiceSpec.Builder spec = ServiceSpec.newBuilder();
        JsonObject otherFields = new JsonObject();
        JsonObject endpoint = new JsonObject();
        JsonObject legacyNetworks = new JsonObject();
        for (Map.Entry<String, JsonElement> entry : json.entrySet()) {
            switch (entry.getKey().toLowerCase(Locale.ROOT)) {
                case "endpointspec" -> endpoint = JsonValues.object(entry.getValue(), "EndpointSpec");
                // Old clients send the tasks' networks at the top level.
                case "networks" -> legacyNetworks.add("Networks", entry.getValue());
                default -> otherFields.add(entry.getKey(), entry.getValue());
            }
        }
        reader.fill(spec, otherFields, "");
        if (spec.getTask().getNetworksCount() == 0) {
            TaskSpec.Builder task = spec.getTask().toBuilder();
            reader.fill(task, legacyNetworks, "");
            spec.setTask(task);
        }
        reader.readEndpoint(spec, endpoint);
        dropUnsetVariables(spec);
        defaultParallelism(spec);
        return new Result(spec.build(), List.copyOf(reader.unknown));
    }

    /**
     * In Docker's API, a config without a parallelism means 0: all at once. The default of 1 applies only if the whole
     * config is absent; the Docker CLI fills it in itself. Jobs have no rollouts.
     */
    private static void defaultParallelism(ServiceSpec.Builder spec) {
        if (spec.hasReplicatedJob() || spec.hasGlobalJob()) {
            return;
        }
        if (spec.hasUpdate() && !spec.getUpdate().hasParallelism()) {
            spec.getUpdateBuilder().getParallelismBuilder().setCount(0);
        }
        if (spec.hasRollback() && !spec.getRollback().hasParallelism()) {
            spec.getRollbackBuilder().getParallelismBuilder().setCount(0);
        }
    }

    /**
     * Drops variables without a value. Clients send a bare name for {@code --env NAME} or {@code - NAME} when the
     * variable is not set in their shell.
     */
    private static void dropUnsetVariables(ServiceSpec.Builder spec) {
        List<String> variables = spec.getTask().getContainer().getEnvList();
        if (!variables.isEmpty()) {
            spec.getTaskBuilder().getContainerBuilder().clearEnv()
                    .addAllEnv(variables.stream().filter(variable -> variable.contains("=")).toList());
        }
    }

    /** Reads the endpoint spec. Its ports go to two places in the schema, depending on their publish mode. */
    private void readEndpoint(ServiceSpec.Builder spec, JsonObject json) throws InvalidFieldException {
        List<PortEntry> ports = new ArrayList<>();
        JsonObject otherFields = new JsonObject();
        for (Map.Entry<String, JsonElement> entry : json.entrySet()) {
            if (entry.getKey().equalsIgnoreCase("Ports")) {
                for (JsonElement port : JsonValues.array(entry.getValue(), "EndpointSpec.Ports")) {
                    ports.add(readPort(JsonValues.object(port, "EndpointSpec.Ports")));
                }
            } else {
                otherFields.add(entry.getKey(), entry.getValue());
            }
        }
        EndpointSpec.Builder endpoint = EndpointSpec.newBuilder();
        fill(endpoint, otherFields, "EndpointSpec.");
        if (!endpoint.build().equals(EndpointSpec.getDefaultInstance())) {
            spec.setEndpoint(endpoint);
        }
        PortEntry.write(spec, ports);
    }

    private PortEntry readPort(JsonObject json) throws InvalidFieldException {
        String path = "EndpointSpec.Ports.";
        JsonObject otherFields = new JsonObject();
        String mode = "";
        for (Map.Entry<String, JsonElement> entry : json.entrySet()) {
            if (entry.getKey().equalsIgnoreCase("PublishMode")) {
                mode = JsonValues.string(entry.getValue(), path + "PublishMode");
            } else if (!entry.getKey().equalsIgnoreCase("Name")) {
                otherFields.add(entry.getKey(), entry.getValue());
            }
        }
        if (!Set.of("", "ingress", "host").contains(mode)) {
            throw new InvalidFieldException(path + "PublishMode", "ingress or host");
        }
        IngressPort.Builder port = IngressPort.newBuilder();
        fill(port, otherFields, path);
        return new PortEntry(!mode.equals("host"), port.getProtocol(), port.getTargetPort(), port.getPublishedPort(),
                "",
                false);
    }

    private void fill(Message.Builder message, JsonObject json, String path) throws InvalidFieldException {
        for (Map.Entry<String, JsonElement> entry : json.entrySet()) {
            String key = entry.getKey();
            JsonElement value = entry.getValue();
            Optional<FieldDescriptor> field = findField(message.getDescriptorForType(), key);
            Optional<OneofDescriptor> oneof = findOneof(message.getDescriptorForType(), key);
            if (field.isPresent()) {
                if (!value.isJsonNull()) {
                    set(message, field.get(), value, path + SpecDocument.dockerName(field.get()));
                }
            } else if (oneof.isPresent()) {
                readOneof(message, oneof.get(), JsonValues.object(value, path + key), path + key + '.');
            } else if (message instanceof ContainerSpec.Builder container
                    && key.equalsIgnoreCase(DockerPrivileges.FIELD)) {
                readPrivileges(container, value, path + DockerPrivileges.FIELD);
            } else if (!isEmptyValue(value)) {
                handleUnknownField(key, path);
            }
        }
    }

    private void readPrivileges(ContainerSpec.Builder container, JsonElement json, String path)
            throws InvalidFieldException {
        container.addAllSecurityOptions(DockerPrivileges.toOptions(json, path));
        if (!isEmptyValue(new JsonObjectReader(JsonValues.object(json, path)).get("CredentialSpec"))) {
            unknown.add(path + ".CredentialSpec");
        }
    }

    private void handleUnknownField(String key, String path) throws InvalidFieldException {
        String name = key.toLowerCase(Locale.ROOT);
        if (WINDOWS_ONLY_FIELDS.contains(name)) {
            throw new InvalidFieldException(path + key, "nothing: it is for Windows containers");
        }
        if (!IGNORED_FIELDS.contains(name)) {
            unknown.add(path + key);
        }
    }

    /** Reads a oneof such as {@code "Mode": {"Global": {}}}. The key selects the case, even if its object is empty. */
    private void readOneof(Message.Builder message, OneofDescriptor oneof, JsonObject json, String path)
            throws InvalidFieldException {
        for (Map.Entry<String, JsonElement> entry : json.entrySet()) {
            // docker-java adds a key that names the selected case.
            if (entry.getValue().isJsonNull() || entry.getKey().equalsIgnoreCase(oneof.getName())) {
                continue;
            }
            FieldDescriptor field = oneof.getFields()
                    .stream()
                    .filter(candidate -> SpecDocument.dockerName(candidate).equalsIgnoreCase(entry.getKey()))
                    .findFirst()
                    .orElseThrow(() -> new InvalidFieldException(path + entry.getKey(),
                            oneof.getFields().stream().map(SpecDocument::dockerName)
                                    .collect(Collectors.joining(", "))));
            Message.Builder selected = message.newBuilderForField(field);
            fill(selected, JsonValues.object(entry.getValue(), path + entry.getKey()), path + entry.getKey() + '.');
            message.setField(field, selected.build());
        }
    }

    private static Optional<FieldDescriptor> findField(Descriptor type, String key) {
        return type.getFields()
                .stream()
                .filter(field -> field.getRealContainingOneof() == null
                        && SpecDocument.dockerName(field).equalsIgnoreCase(key) && !RoundTrip.isUnknownToDocker(field))
                .findFirst();
    }

    private static Optional<OneofDescriptor> findOneof(Descriptor type, String key) {
        return type.getRealOneofs().stream().filter(oneof -> oneof.getName().equalsIgnoreCase(key)).findFirst();
    }

    private void set(Message.Builder message, FieldDescriptor field, JsonElement json, String path)
            throws InvalidFieldException {
        if (!field.isRepeated()) {
            message.setField(field, readValue(message, field, json, path));
        } else if (SpecDocument.isLabels(field)) {
            for (Label label : JsonValues.labels(json, path)) {
                message.addRepeatedField(field, label);
            }
        } else {
            for (JsonElement element : JsonValues.array(json, path)) {
                message.addRepeatedField(field, readValue(message, field, element, path));
            }
        }
    }

    private Object readValue(Message.Builder parent, FieldDescriptor field, JsonElement json, String path)
            throws InvalidFieldException {
        return switch (field.getJavaType()) {
            case MESSAGE -> readMessage(parent.newBuilderForField(field), json, path);
            case ENUM -> readEnum(field, JsonValues.string(json, path), path);
            case STRING -> JsonValues.string(json, path);
            case BOOLEAN -> JsonValues.bool(json, path);
            case INT -> (int) JsonValues.number(json, path, 0, MAX_UNSIGNED_INT);
            case LONG ->
                    JsonValues.number(json, path, field.getType() == FieldDescriptor.Type.UINT64 ? 0 : Long.MIN_VALUE,
                            Long.MAX_VALUE);
            case FLOAT -> JsonValues.decimal(json, path).floatValue();
            case DOUBLE, BYTE_STRING -> throw new IllegalArgumentException(
                    "field: " + field + " (expected: of a type that specs have)");
        };
    }

    private Message readMessage(Message.Builder builder, JsonElement json, String path) throws InvalidFieldException {
        if (builder instanceof Duration.Builder) {
            return ProtoTime
                    .toProto(java.time.Duration.ofNanos(JsonValues.number(json, path, Long.MIN_VALUE, Long.MAX_VALUE)));
        }
        if (builder instanceof Share.Builder) {
            return Share.newBuilder().setCount((int) JsonValues.number(json, path, 0, MAX_UNSIGNED_INT)).build();
        }
        fill(builder, JsonValues.object(json, path), path + '.');
        return builder.build();
    }

    private static EnumValueDescriptor readEnum(FieldDescriptor field, String name, String path)
            throws InvalidFieldException {
        List<EnumValueDescriptor> constants = field.getEnumType().getValues();
        if (name.isEmpty()) {
            return constants.getFirst();
        }
        List<EnumValueDescriptor> specified = constants.subList(1, constants.size());
        return specified.stream()
                .filter(constant -> SpecDocument.enumName(constant).equalsIgnoreCase(name))
                .findFirst()
                .orElseThrow(() -> new InvalidFieldException(path,
                        specified.stream().map(SpecDocument::enumName).collect(Collectors.joining(", "))));
    }

    private static boolean isEmptyValue(JsonElement json) {
        return switch (json) {
            case JsonObject object -> object.asMap().values().stream().allMatch(SpecReader::isEmptyValue);
            case JsonArray array -> array.isEmpty();
            case JsonPrimitive value when value.isString() -> Set.of("", "default").contains(value.getAsString());
            case JsonPrimitive value when value.isBoolean() -> !value.getAsBoolean();
            case JsonPrimitive value -> value.getAsBigDecimal().signum() == 0;
            default -> true;
        };
    }
}
