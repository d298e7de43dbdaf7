package dev.mure.features;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import dev.mure.v1.Batch;
import dev.mure.v1.ControlOuterClass;
import dev.mure.v1.DispatchOuterClass;
import dev.mure.v1.EnrolmentOuterClass;
import dev.mure.v1.Envelope;
import dev.mure.v1.FeatureOptions;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.PassageRequest;
import dev.mure.v1.PeerOuterClass;
import dev.mure.v1.ReportRequest;
import dev.mure.v1.SnapshotHeader;
import dev.mure.v1.SnapshotRecord;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks the schema against those of released versions. Each {@code schema/level-N.protoset} is the output of
 * {@code protoc --include_imports --descriptor_set_out} for the protos of the last release at feature level N.
 */
class SchemaTest {

    /**
     * The schema of the last release at a feature level.
     *
     * @param messages the message types by full name
     * @param enums the enum types by full name
     */
    record ReleasedSchema(int level, Map<String, Descriptor> messages, Map<String, EnumDescriptor> enums) {

        private void register(Descriptor type) {
            messages.put(type.getFullName(), type);
            type.getNestedTypes().forEach(this::register);
            type.getEnumTypes().forEach(enumType -> enums.put(enumType.getFullName(), enumType));
        }
    }

    static Stream<ReleasedSchema> releasedSchemas() {
        // The current level has a file only once it is released.
        boolean currentIsReleased =
                SchemaTest.class.getResource("/schema/level-" + FeatureLevel.CURRENT + ".protoset") != null;
        int latest = currentIsReleased ? FeatureLevel.CURRENT : FeatureLevel.CURRENT - 1;
        return IntStream.rangeClosed(FeatureLevel.FIRST, latest).mapToObj(level -> {
            ReleasedSchema released = new ReleasedSchema(level, new HashMap<>(), new HashMap<>());
            for (FileDescriptor file : loadDescriptors("level-" + level + ".protoset")) {
                file.getMessageTypes().forEach(released::register);
                file.getEnumTypes().forEach(enumType -> released.enums.put(enumType.getFullName(), enumType));
            }
            return released;
        });
    }

    private static List<FileDescriptor> loadDescriptors(String name) {
        try (InputStream in = Objects.requireNonNull(SchemaTest.class.getResourceAsStream("/schema/" + name))) {
            Map<String, FileDescriptor> files = new HashMap<>();
            for (FileDescriptorProto file : FileDescriptorSet.parseFrom(in).getFileList()) {
                FileDescriptor[] imports =
                        file.getDependencyList().stream().map(files::get).toArray(FileDescriptor[]::new);
                files.put(file.getName(), FileDescriptor.buildFrom(file, imports));
            }
            return List.copyOf(files.values());
        } catch (IOException | DescriptorValidationException e) {
            throw new IllegalStateException(name, e);
        }
    }

    @ParameterizedTest
    @MethodSource("releasedSchemas")
    void everyReleasedFieldKeepsItsNumberNameAndType(ReleasedSchema released) {
        Map<String, Descriptor> current = new HashMap<>();
        messages().forEach(type -> current.put(type.getFullName(), type));
        released.messages.values().stream().filter(type -> type.getFullName().startsWith("mure.")).forEach(before -> {
            Descriptor after = current.get(before.getFullName());
            assertThat(after).as(before.getFullName()).isNotNull();
            for (FieldDescriptor field : before.getFields()) {
                assertThat(signature(after.findFieldByNumber(field.getNumber()))).as(field.getFullName())
                        .isEqualTo(signature(field));
            }
        });
    }

    /** Besides the fields, the methods are part of the compatibility guarantee to clients. */
    @ParameterizedTest
    @MethodSource("releasedSchemas")
    void everyReleasedControlMethodIsUnchanged(ReleasedSchema released) {
        Descriptor current = GetServiceRequest.getDescriptor();
        Descriptor before = Objects.requireNonNull(released.messages.get(current.getFullName()));
        assertThat(controlMethods(current.getFile())).containsAll(controlMethods(before.getFile()));
    }

    private static List<String> controlMethods(FileDescriptor file) {
        return file.findServiceByName("Control").getMethods().stream()
                .map(method -> method.toProto().toBuilder().clearOptions().toString()).toList();
    }

    private static String signature(FieldDescriptor field) {
        String type = switch (field.getJavaType()) {
            case MESSAGE -> field.getMessageType().getFullName();
            case ENUM -> field.getEnumType().getFullName();
            default -> field.getType().name();
        };
        return (field.isRepeated() ? "repeated " : "") + (field.hasPresence() ? "optional " : "") + type + " "
                + field.getName();
    }

    /** Otherwise an older leader would silently store the new field, or an older agent silently ignore it. */
    @ParameterizedTest
    @MethodSource("releasedSchemas")
    void everyNewFieldDeclaresItsLevel(ReleasedSchema released) {
        Set<Descriptor> seen = new HashSet<>();
        Stream.concat(
                serviceMethods().map(MethodDescriptor::getInputType),
                Stream.of(Batch.getDescriptor(), Envelope.getDescriptor(), SnapshotHeader.getDescriptor(),
                        SnapshotRecord.getDescriptor(), ManagerMessage.getDescriptor()))
                .forEach(type -> assertNewFieldsHaveLevel(released, type, seen));
    }

    private static void assertNewFieldsHaveLevel(ReleasedSchema released, Descriptor type, Set<Descriptor> seen) {
        Descriptor before = released.messages.get(type.getFullName());
        // The fields of a new message are covered by the level of the field that contains the message.
        if (before == null || !seen.add(type)) {
            return;
        }
        for (FieldDescriptor field : type.getFields()) {
            if (before.findFieldByNumber(field.getNumber()) == null) {
                assertThat(field.getOptions().getExtension(FeatureOptions.sinceLevel))
                        .as("since_level of %s", field.getFullName())
                        .matches(since -> since == FeatureLevel.FIRST
                                || (since > released.level && since <= FeatureLevel.CURRENT));
            } else if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                assertNewFieldsHaveLevel(released, field.getMessageType(), seen);
            } else if (field.getJavaType() == FieldDescriptor.JavaType.ENUM) {
                assertThat(valueNames(field.getEnumType())).as(
                        "values of %s: new values have no feature level check yet", field.getEnumType().getFullName())
                        .isEqualTo(
                                valueNames(
                                        Objects.requireNonNull(released.enums.get(field.getEnumType().getFullName()))));
            }
        }
    }

    /** Otherwise no agent could open a session while a manager is down, and a cluster could never be downgraded. */
    @Test
    void agentReportsNeverRaiseTheFeatureLevel() {
        assertFirstLevelOnly(ReportRequest.getDescriptor(), new HashSet<>());
    }

    private static void assertFirstLevelOnly(Descriptor type, Set<Descriptor> seen) {
        if (seen.add(type)) {
            for (FieldDescriptor field : type.getFields()) {
                assertThat(field.getOptions().getExtension(FeatureOptions.sinceLevel))
                        .as("since_level of %s", field.getFullName())
                        .isLessThanOrEqualTo(FeatureLevel.FIRST);
                if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                    assertFirstLevelOnly(field.getMessageType(), seen);
                }
            }
        }
    }

    private static List<String> valueNames(EnumDescriptor enumType) {
        return enumType.getValues().stream().map(EnumValueDescriptor::getName).toList();
    }

    private static Stream<FileDescriptor> files() {
        return Stream.of(ControlOuterClass.getDescriptor(), DispatchOuterClass.getDescriptor(),
                EnrolmentOuterClass.getDescriptor(), PeerOuterClass.getDescriptor(), Batch.getDescriptor().getFile(),
                PassageRequest.getDescriptor().getFile())
                .flatMap(file -> Stream.concat(Stream.of(file), file.getDependencies().stream()))
                .distinct();
    }

    private static Stream<MethodDescriptor> serviceMethods() {
        return files().flatMap(file -> file.getServices().stream()).flatMap(service -> service.getMethods().stream());
    }

    private static Stream<Descriptor> messages() {
        return files().flatMap(file -> file.getMessageTypes().stream())
                .flatMap(type -> Stream.concat(Stream.of(type), type.getNestedTypes().stream()));
    }
}
