package dev.mure.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.node.template.JsonTreeWriter;
import dev.mure.v1.SentField;
import dev.mure.v1.ServiceSpec;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SpecJsonTest {

    private static final ServiceSpec FULL_SPEC = (ServiceSpec) populate(ServiceSpec.newBuilder());

    /** Sets every field recursively; in a oneof, the last field wins. */
    private static Message populate(Message.Builder message) {
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            Object value = switch (field.getJavaType()) {
                case MESSAGE -> populate(message.newBuilderForField(field));
                case ENUM -> field.getEnumType().getValue(1);
                case STRING -> "x";
                case BOOLEAN -> true;
                case INT -> Integer.valueOf(1);
                case LONG -> Long.valueOf(1);
                case FLOAT -> Float.valueOf(1);
                case DOUBLE, BYTE_STRING -> throw new AssertionError(field.getFullName());
            };
            if (field.isRepeated()) {
                message.addRepeatedField(field, value);
            } else {
                message.setField(field, value);
            }
        }
        return message.build();
    }

    private static Set<String> paths(String path, JsonElement json) {
        Set<String> paths = new TreeSet<>(Set.of(path));
        if (json.isJsonObject()) {
            json.getAsJsonObject().asMap().forEach((key, value) -> paths.addAll(paths(path + '.' + key, value)));
        } else if (json.isJsonArray()) {
            json.getAsJsonArray().forEach(element -> paths.addAll(paths(path, element)));
        }
        return paths;
    }

    /** A schema field that is missing from ServiceTypes would disappear from Docker's API. */
    @Test
    void exposesEverySchemaFieldThatDockerSupports() {
        Set<String> inSchema =
                paths("", JsonParser
                        .parseString(JsonTreeWriter.compact(ServiceDocument.spec(RoundTrip.toDocker(FULL_SPEC, 1)))));
        // The schema uses one message for both limits and reservations.
        inSchema.removeIf(path -> path.contains("Limits.GenericResources") || path.contains("Reservations.Pids"));

        assertThat(paths("", JsonParser.parseString(SpecJson.of(FULL_SPEC, 1).toString()))).containsAll(inSchema);
    }

    @Test
    void normalizesASentSpecLikeSwarm() throws InvalidFieldException {
        SpecJson sent = SpecJson.fromRequest(JsonParser.parseString("""
                {"endpointspec":{"ports":[{"targetport":80,"protocol":"UDP"}]},"Labels":null,"Other":1,
                 "UpdateConfig":{"Order":"","Delay":0},"TaskTemplate":{"ContainerSpec":{"Env":[],"Init":false}}}""")
                .getAsJsonObject());

        assertThat(sent).hasToString("""
                {"Labels":{},"TaskTemplate":{"ContainerSpec":{"Init":false,"Isolation":"default"},"ForceUpdate":0,\
                "Runtime":"container"},"Mode":{},\
                "UpdateConfig":{"Parallelism":0,"FailureAction":"pause","MaxFailureRatio":0,"Order":"stop-first"},\
                "EndpointSpec":{"Mode":"vip","Ports":[{"Protocol":"udp","TargetPort":80,"PublishMode":"ingress"}]}}""");
    }

    @Test
    void recordsNoDifferencesForASpecSentAsStored() throws InvalidFieldException {
        SpecJson stored = SpecJson.of(FULL_SPEC, 1);

        assertThat(stored.diff(SpecJson.fromRequest(JsonParser.parseString(stored.toString()).getAsJsonObject())))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"{", "5", "{\"Parallelism\":\"all\"}"})
    void fallsBackToTheStoredSpecIfASentFieldIsMalformed(String json) throws InvalidFieldException {
        SpecJson stored = SpecJson.of(FULL_SPEC, 1);
        SentField absent = stored.diff(SpecJson.fromRequest(JsonParser.parseString("{}").getAsJsonObject())).stream()
                .filter(field -> field.getPathList().equals(List.of("UpdateConfig")))
                .findFirst()
                .orElseThrow();

        assertThat(stored.withSentFields(List.of(absent)).toString()).doesNotContain("UpdateConfig");
        assertThat(stored.withSentFields(List.of(absent.toBuilder().setJson(ByteString.copyFromUtf8(json)).build())))
                .hasToString(stored.toString());
    }
}
