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
import dev.mure.v1.ErrorReason;
import dev.mure.v1.FeatureOptions;
import dev.mure.v1.ManagerMessage;
import dev.mure.v1.NewValue;
import dev.mure.v1.PauseCause;
import dev.mure.v1.PeerOuterClass;
import dev.mure.v1.ReportRequest;
import dev.mure.v1.SnapshotHeader;
import dev.mure.v1.SnapshotRecord;
import dev.mure.v1.TunnelRequest;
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

/**
 * Checks the schema against that of the previous release. {@code schema/level-N.protoset} is the output of
 * {@code protoc --include_imports --descriptor_set_out} for that release's protos.
 */
class SchemaTest {

    /** The {@code since_level} of a field that the previous release can ignore. */
    private static final int IGNORABLE = 1;

    /** The enums whose unknown values every release tolerates. */
    private static final Set<EnumDescriptor> OPEN_ENUMS =
            Set.of(ErrorReason.Code.getDescriptor(), PauseCause.getDescriptor());

    private final ReleasedSchema released =
            new ReleasedSchema(loadDescriptors("level-" + FeatureLevel.MINIMUM + ".protoset"));

    private record ReleasedSchema(List<FileDescriptor> files) {
        /** Maps each released message to today's: by name, or, if it was renamed, through the fields that hold it. */
        Map<Descriptor, Descriptor> successors() {
            Map<String, Descriptor> current = new HashMap<>();
            messages(currentFiles()).forEach(type -> current.put(type.getFullName(), type));
            Map<Descriptor, Descriptor> successors = new HashMap<>();
            for (Descriptor before : messages(files)) {
                Descriptor after = current.get(before.getFullName());
                if (after != null) {
                    pair(before, after, successors);
                }
            }
            return successors;
        }

        private static void pair(Descriptor before, Descriptor after, Map<Descriptor, Descriptor> successors) {
            if (successors.putIfAbsent(before, after) != null) {
                return;
            }
            for (FieldDescriptor field : before.getFields()) {
                FieldDescriptor successor = after.findFieldByNumber(field.getNumber());
                if (successor != null && isMessage(field) && isMessage(successor)) {
                    pair(field.getMessageType(), successor.getMessageType(), successors);
                }
            }
        }

        /** Returns the messages that clients see: those of the Control API's file, and all that they contain. */
        Set<Descriptor> publicMessages() {
            Set<Descriptor> found = new HashSet<>();
            for (FileDescriptor file : files) {
                if (file.findServiceByName("Control") != null) {
                    file.getMessageTypes().forEach(type -> collect(type, found));
                    for (MethodDescriptor method : methods(List.of(file))) {
                        collect(method.getInputType(), found);
                        collect(method.getOutputType(), found);
                    }
                }
            }
            return found;
        }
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

    /**
     * Nodes and stored data use the binary encoding, in which only numbers and types count. The data of any release
     * may still have a removed field, so its number stays reserved for good.
     */
    @Test
    void everyReleasedFieldKeepsItsNumberAndType() {
        Map<Descriptor, Descriptor> successors = released.successors();
        for (Descriptor before : messages(released.files())) {
            Descriptor after = successors.get(before);
            assertThat(after).as(before.getFullName()).isNotNull();
            assertThat(before.toProto().getReservedRangeList()).as("reserved numbers of %s", before.getFullName())
                    .allMatch(range -> IntStream.range(range.getStart(), range.getEnd())
                            .allMatch(after::isReservedNumber));
            for (FieldDescriptor field : before.getFields()) {
                FieldDescriptor successor = after.findFieldByNumber(field.getNumber());
                if (successor == null) {
                    assertThat(after.isReservedNumber(field.getNumber())).as("%s is reserved", field.getFullName())
                            .isTrue();
                    continue;
                }
                assertThat(type(successor)).as(field.getFullName()).isEqualTo(type(field));
                if (isMessage(field)) {
                    assertThat(successor.getMessageType()).as(field.getFullName())
                            .isEqualTo(successors.get(field.getMessageType()));
                }
            }
        }
    }

    /** Clients also use names: in generated code, and in JSON. */
    @Test
    void everyReleasedPublicMessageKeepsItsNames() {
        Map<Descriptor, Descriptor> successors = released.successors();
        assertThat(released.publicMessages()).extracting(Descriptor::getName).contains("ServiceSpec", "Node")
                .doesNotContain("Hello", "Mutation");
        for (Descriptor before : released.publicMessages()) {
            Descriptor after = Objects.requireNonNull(successors.get(before), before.getFullName());
            assertThat(after.getFullName()).isEqualTo(before.getFullName());
            for (FieldDescriptor field : before.getFields()) {
                assertThat(after.findFieldByNumber(field.getNumber()).getName()).as(field.getFullName())
                        .isEqualTo(field.getName());
            }
        }
    }

    @Test
    void everyReleasedMethodIsUnchanged() {
        assertThat(signatures(currentFiles())).containsAll(signatures(released.files()));
    }

    private static List<String> signatures(List<FileDescriptor> files) {
        return methods(files).stream()
                .map(method -> method.getService().getFullName() + " " + method.toProto().toBuilder().clearOptions())
                .toList();
    }

    private static String type(FieldDescriptor field) {
        String type = field.getJavaType() == FieldDescriptor.JavaType.ENUM
                ? field.getEnumType().getFullName()
                : field.getType().name();
        return (field.isRepeated() ? "repeated " : "") + (field.hasPresence() ? "optional " : "") + type;
    }

    /** Otherwise an older leader would silently store the new field, or an older agent silently ignore it. */
    @Test
    void everyNewFieldDeclaresItsLevel() {
        Map<Descriptor, Descriptor> predecessors = new HashMap<>();
        released.successors().forEach((before, after) -> predecessors.put(after, before));
        Set<Descriptor> seen = new HashSet<>();
        Stream.concat(
                methods(currentFiles()).stream().map(MethodDescriptor::getInputType),
                Stream.of(Batch.getDescriptor(), Envelope.getDescriptor(), SnapshotHeader.getDescriptor(),
                        SnapshotRecord.getDescriptor(), ManagerMessage.getDescriptor()))
                .forEach(type -> assertNewFieldsHaveLevel(predecessors, type, seen));
    }

    private static void assertNewFieldsHaveLevel(Map<Descriptor, Descriptor> predecessors, Descriptor type,
            Set<Descriptor> seen) {
        Descriptor before = predecessors.get(type);
        // The fields of a new message are covered by the level of the field that contains the message.
        if (before == null || !seen.add(type)) {
            return;
        }
        for (FieldDescriptor field : type.getFields()) {
            FieldDescriptor released = before.findFieldByNumber(field.getNumber());
            if (released == null) {
                assertThat(field.getOptions().getExtension(FeatureOptions.sinceLevel))
                        .as("since_level of %s", field.getFullName())
                        .matches(since -> since == IGNORABLE || isNew(since));
            } else if (isMessage(field)) {
                assertNewFieldsHaveLevel(predecessors, field.getMessageType(), seen);
            } else if (field.getJavaType() == FieldDescriptor.JavaType.ENUM
                    && !OPEN_ENUMS.contains(field.getEnumType())) {
                List<String> gated = field.getOptions().getExtension(FeatureOptions.newValue).stream()
                        .filter(value -> isNew(value.getSinceLevel()))
                        .map(NewValue::getName).filter(name -> released.getEnumType().findValueByName(name) == null)
                        .toList();
                assertThat(valueNames(field.getEnumType()).stream().filter(name -> !gated.contains(name)).toList())
                        .as("values of %s without new_value", field.getFullName())
                        .isEqualTo(valueNames(released.getEnumType()));
            }
        }
    }

    private static boolean isNew(int level) {
        return level > FeatureLevel.MINIMUM && level <= FeatureLevel.CURRENT;
    }

    /** Otherwise no agent could open a session while a manager is down, and a cluster could never be downgraded. */
    @Test
    void agentReportsNeverRaiseTheFeatureLevel() {
        Set<Descriptor> reported = new HashSet<>();
        collect(ReportRequest.getDescriptor(), reported);
        for (Descriptor type : reported) {
            for (FieldDescriptor field : type.getFields()) {
                assertThat(field.getOptions().getExtension(FeatureOptions.sinceLevel))
                        .as("since_level of %s", field.getFullName())
                        .isLessThanOrEqualTo(FeatureLevel.MINIMUM);
            }
        }
    }

    /** Adds the message and all messages that it contains. */
    private static void collect(Descriptor type, Set<Descriptor> found) {
        if (found.add(type)) {
            for (FieldDescriptor field : type.getFields()) {
                if (isMessage(field)) {
                    collect(field.getMessageType(), found);
                }
            }
        }
    }

    private static boolean isMessage(FieldDescriptor field) {
        return field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
    }

    private static List<String> valueNames(EnumDescriptor enumType) {
        return enumType.getValues().stream().map(EnumValueDescriptor::getName).toList();
    }

    private static List<FileDescriptor> currentFiles() {
        return Stream.of(ControlOuterClass.getDescriptor(), DispatchOuterClass.getDescriptor(),
                EnrolmentOuterClass.getDescriptor(), PeerOuterClass.getDescriptor(), Batch.getDescriptor().getFile(),
                TunnelRequest.getDescriptor().getFile(), FeatureOptions.getDescriptor())
                .flatMap(file -> Stream.concat(Stream.of(file), file.getDependencies().stream()))
                .distinct().toList();
    }

    private static List<MethodDescriptor> methods(List<FileDescriptor> files) {
        return files.stream().flatMap(file -> file.getServices().stream())
                .flatMap(service -> service.getMethods().stream()).toList();
    }

    private static List<Descriptor> messages(List<FileDescriptor> files) {
        return files.stream().filter(file -> file.getPackage().startsWith("mure."))
                .flatMap(file -> file.getMessageTypes().stream())
                .flatMap(type -> Stream.concat(Stream.of(type), type.getNestedTypes().stream())).toList();
    }
}
