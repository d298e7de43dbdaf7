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
    private static final Set<String> WITHOUT_EFFECT = Set.of("platforms", "runtime", "consistency");
    /** Fields that apply only to Windows containers. */
    private static final Set<String> FOREIGN = Set.of("isolation", "credentialspec");
    private static final long MAX_UNSIGNED_INT = (1L << Integer.SIZE) - 1;

    private final List<String> unknown = new ArrayList<>();

    private SpecReader() {}

    /**
     * The result of parsing.
     *
     * @param unknown the non-empty fields that have no equivalent in the schema, for example
     *     {@code TaskTemplate.ContainerSpec.Privileges}
     */
    public record Read(ServiceSpec spec, List<String> unknown) {}

    /** Parses a service spec. */
    public static Read service(JsonObject json) throws InvalidFieldException {
        SpecReader reader = new SpecReader();
        ServiceSpec.Builder spec = ServiceSpec.newBuilder();
        JsonObject rest = new JsonObject();
        JsonObject endpoint = new JsonObject();
        JsonObject oldPlace = new JsonObject();
        for (Map.Entry<String, JsonElement> entry : json.entrySet()) {
            switch (entry.getKey().toLowerCase(Locale.ROOT)) {
                case "endpointspec" -> endpoint = JsonValues.object(entry.getValue(), "EndpointSpec");
                // Old clients send the tasks' networks at the top level.
                case "networks" -> oldPlace.add("Networks", entry.getValue());
                default -> rest.add(entry.getKey(), entry.getValue());
            }
        }
        reader.fill(spec, rest, "");
        if (spec.getTask().getNetworksCount() == 0) {
            TaskSpec.Builder task = spec.getTask().toBuilder();
            reader.fill(task, oldPlace, "");
            spec.setTask(task);
        }
        reader.endpoint(spec, endpoint);
        leaveOutUnsetVariables(spec);
        return new Read(spec.build(), List.copyOf(reader.unknown));
    }

    /**
     * Drops variables without a value. Clients send a bare name for {@code --env NAME} or {@code - NAME} when the
     * variable is not set in their shell.
     */
    private static void leaveOutUnsetVariables(ServiceSpec.Builder spec) {
        List<String> variables = spec.getTask().getContainer().getEnvList();
        if (!variables.isEmpty()) {
            spec.getTaskBuilder().getContainerBuilder().clearEnv()
                    .addAllEnv(variables.stream().filter(variable -> variable.contains("=")).toList());
        }
    }

    /** Reads the endpoint spec. Its ports go to two places in the schema, depending on their publish mode. */
    private void endpoint(ServiceSpec.Builder spec, JsonObject json) throws InvalidFieldException {
        List<PortEntry> ports = new ArrayList<>();
        JsonObject rest = new JsonObject();
        for (Map.Entry<String, JsonElement> entry : json.entrySet()) {
            if (entry.getKey().equalsIgnoreCase("Ports")) {
                for (JsonElement port : JsonValues.array(entry.getValue(), "EndpointSpec.Ports")) {
                    ports.add(port(JsonValues.object(port, "EndpointSpec.Ports")));
                }
            } else {
                rest.add(entry.getKey(), entry.getValue());
            }
        }
        EndpointSpec.Builder endpoint = EndpointSpec.newBuilder();
        fill(endpoint, rest, "EndpointSpec.");
        if (!endpoint.build().equals(EndpointSpec.getDefaultInstance())) {
            spec.setEndpoint(endpoint);
        }
        PortEntry.write(spec, ports);
    }

    private PortEntry port(JsonObject json) throws InvalidFieldException {
        String path = "EndpointSpec.Ports.";
        JsonObject rest = new JsonObject();
        String mode = "";
        for (Map.Entry<String, JsonElement> entry : json.entrySet()) {
            if (entry.getKey().equalsIgnoreCase("PublishMode")) {
                mode = JsonValues.text(entry.getValue(), path + "PublishMode");
            } else if (!entry.getKey().equalsIgnoreCase("Name")) {
                rest.add(entry.getKey(), entry.getValue());
            }
        }
        if (!Set.of("", "ingress", "host").contains(mode)) {
            throw new InvalidFieldException(path + "PublishMode", "ingress or host");
        }
        IngressPort.Builder port = IngressPort.newBuilder();
        fill(port, rest, path);
        return new PortEntry(!mode.equals("host"), port.getProtocol(), port.getTargetPort(), port.getPublishedPort(),
                "",
                false);
    }

    private void fill(Message.Builder message, JsonObject json, String path) throws InvalidFieldException {
        for (Map.Entry<String, JsonElement> entry : json.entrySet()) {
            String key = entry.getKey();
            JsonElement value = entry.getValue();
            Optional<FieldDescriptor> field = field(message.getDescriptorForType(), key);
            Optional<OneofDescriptor> choice = choice(message.getDescriptorForType(), key);
            if (field.isPresent()) {
                if (!value.isJsonNull()) {
                    set(message, field.get(), value, path + SpecDocument.name(field.get()));
                }
            } else if (choice.isPresent()) {
                choose(message, choice.get(), JsonValues.object(value, path + key), path + key + '.');
            } else if (!isNothing(value)) {
                leaveOut(key, path);
            }
        }
    }

    private void leaveOut(String key, String path) throws InvalidFieldException {
        String name = key.toLowerCase(Locale.ROOT);
        if (FOREIGN.contains(name)) {
            throw new InvalidFieldException(path + key, "nothing: it is for containers of Windows");
        }
        if (!WITHOUT_EFFECT.contains(name)) {
            unknown.add(path + key);
        }
    }

    /** Reads a oneof such as {@code "Mode": {"Global": {}}}. The key selects the case, even if its object is empty. */
    private void choose(Message.Builder message, OneofDescriptor choice, JsonObject json, String path)
            throws InvalidFieldException {
        for (Map.Entry<String, JsonElement> entry : json.entrySet()) {
            // docker-java adds a key that names the selected case.
            if (entry.getValue().isJsonNull() || entry.getKey().equalsIgnoreCase(choice.getName())) {
                continue;
            }
            FieldDescriptor field = choice.getFields()
                    .stream()
                    .filter(one -> SpecDocument.name(one).equalsIgnoreCase(entry.getKey()))
                    .findFirst()
                    .orElseThrow(() -> new InvalidFieldException(path + entry.getKey(),
                            choice.getFields().stream().map(SpecDocument::name).collect(Collectors.joining(", "))));
            Message.Builder chosen = message.newBuilderForField(field);
            fill(chosen, JsonValues.object(entry.getValue(), path + entry.getKey()), path + entry.getKey() + '.');
            message.setField(field, chosen.build());
        }
    }

    private static Optional<FieldDescriptor> field(Descriptor type, String key) {
        return type.getFields()
                .stream()
                .filter(field -> field.getRealContainingOneof() == null
                        && SpecDocument.name(field).equalsIgnoreCase(key) && !RoundTrip.isLackingInDocker(field))
                .findFirst();
    }

    private static Optional<OneofDescriptor> choice(Descriptor type, String key) {
        return type.getRealOneofs().stream().filter(choice -> choice.getName().equalsIgnoreCase(key)).findFirst();
    }

    private void set(Message.Builder message, FieldDescriptor field, JsonElement json, String path)
            throws InvalidFieldException {
        if (!field.isRepeated()) {
            message.setField(field, value(message, field, json, path));
        } else if (SpecDocument.isLabels(field)) {
            for (Label label : JsonValues.labels(json, path)) {
                message.addRepeatedField(field, label);
            }
        } else {
            for (JsonElement element : JsonValues.array(json, path)) {
                message.addRepeatedField(field, value(message, field, element, path));
            }
        }
    }

    private Object value(Message.Builder parent, FieldDescriptor field, JsonElement json, String path)
            throws InvalidFieldException {
        return switch (field.getJavaType()) {
            case MESSAGE -> message(parent.newBuilderForField(field), json, path);
            case ENUM -> constant(field, JsonValues.text(json, path), path);
            case STRING -> JsonValues.text(json, path);
            case BOOLEAN -> JsonValues.truth(json, path);
            case INT -> (int) JsonValues.number(json, path, 0, MAX_UNSIGNED_INT);
            case LONG ->
                    JsonValues.number(json, path, field.getType() == FieldDescriptor.Type.UINT64 ? 0 : Long.MIN_VALUE,
                            Long.MAX_VALUE);
            case FLOAT -> JsonValues.decimal(json, path).floatValue();
            case DOUBLE, BYTE_STRING -> throw new IllegalArgumentException(
                    "field: " + field + " (expected: of a type that specs have)");
        };
    }

    private Message message(Message.Builder part, JsonElement json, String path) throws InvalidFieldException {
        if (part instanceof Duration.Builder) {
            return DockerText
                    .of(java.time.Duration.ofNanos(JsonValues.number(json, path, Long.MIN_VALUE, Long.MAX_VALUE)));
        }
        if (part instanceof Share.Builder) {
            return Share.newBuilder().setCount((int) JsonValues.number(json, path, 0, MAX_UNSIGNED_INT)).build();
        }
        fill(part, JsonValues.object(json, path), path + '.');
        return part.build();
    }

    private static EnumValueDescriptor constant(FieldDescriptor field, String word, String path)
            throws InvalidFieldException {
        List<EnumValueDescriptor> constants = field.getEnumType().getValues();
        if (word.isEmpty()) {
            return constants.getFirst();
        }
        List<EnumValueDescriptor> said = constants.subList(1, constants.size());
        return said.stream()
                .filter(constant -> SpecDocument.word(constant).equalsIgnoreCase(word))
                .findFirst()
                .orElseThrow(() -> new InvalidFieldException(path,
                        said.stream().map(SpecDocument::word).collect(Collectors.joining(", "))));
    }

    private static boolean isNothing(JsonElement json) {
        return switch (json) {
            case JsonObject object -> object.asMap().values().stream().allMatch(SpecReader::isNothing);
            case JsonArray array -> array.isEmpty();
            case JsonPrimitive value when value.isString() -> Set.of("", "default").contains(value.getAsString());
            case JsonPrimitive value when value.isBoolean() -> !value.getAsBoolean();
            case JsonPrimitive value -> value.getAsBigDecimal().signum() == 0;
            default -> true;
        };
    }
}
