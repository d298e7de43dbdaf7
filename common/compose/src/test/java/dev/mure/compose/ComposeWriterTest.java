package dev.mure.compose;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.mure.docker.SpecDocument;
import dev.mure.testing.Fuzz;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Share;
import dev.mure.v1.StackFile;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("random")
class ComposeWriterTest {
    private static final List<String> FRAGMENTS =
            List.of("a", "shop_", "$", "${A}", "\n", "\r\n", " ", "\t", ": ", " #", "'", "\"", "\\", "- ",
                    "null", "yes", "0444", "1.10", "<<", "~", "{{.Task.Slot}}", "é🙂", "\u0085", "\u2028", "\u001b",
                    "\uFEFF", "---", "=", "\u00a0");
    /** Fields that managers derive from the name of the secret, config or image. */
    private static final Set<String> DERIVED = Set.of("secret_id", "config_id", "template_driver", "pushed_image");

    private final Path directory;

    ComposeWriterTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @Test
    void preservesEverySchemaField() {
        Set<FieldDescriptor> preserved = new HashSet<>();
        for (int run = 0; run < Math.max(200, Fuzz.runs() / 4); run++) {
            Random random = Fuzz.random(run);
            StackSpec stack = StackSpec.newBuilder().setName("shop")
                    .addServices(randomService("shop_web", random))
                    .addServices(randomService("web", random).addDependsOn("shop_web")).build();
            StackSpec reparsed = roundTrip(stack);

            assertThat(SampleStack.normalizedSpecs(reparsed)).as("run " + run)
                    .isEqualTo(SampleStack.normalizedSpecs(stack));
            assertThat(reparsed.getServices(1).getDependsOnList()).containsExactly("shop_web");
            SampleStack.normalizedSpecs(reparsed).forEach(spec -> collectSetFields(spec, preserved));
        }
        assertThat(preserved).containsAll(
                allFields(ServiceSpec.getDescriptor()).filter(field -> !DERIVED.contains(field.getName())).toList());
    }

    @Test
    void keepsConfigsByteForByte() {
        byte[] binary = new byte[1_000_000];
        Fuzz.random(0).nextBytes(binary);
        Stream.concat(
                Stream.of(ByteString.EMPTY, ByteString.copyFrom(binary),
                        ByteString.copyFromUtf8("$".repeat(1_000_000))),
                IntStream.range(0, Fuzz.runs())
                        .mapToObj(
                                run -> ByteString.copyFromUtf8("a\n".repeat(run % 2) + randomString(Fuzz.random(run)))))
                .forEach(data -> {
                    StackSpec stack =
                            SampleStack.fromStdin("services: {web: {image: web}}", directory, Map.of()).stack("shop")
                                    .toBuilder()
                                    .addConfigs(StackFile.newBuilder().setName("shop_site").setData(data)).build();

                    assertThat(roundTrip(stack).getConfigs(0).getData()).isEqualTo(data);
                });
    }

    @Test
    void writesAManuallyCreatedService() throws IOException {
        StackSpec stack = TextFormat.parse("""
                name: "shop"
                services { spec {
                  name: "cache" replicated {} labels { key: "com.docker.stack.namespace" value: "shop" }
                  task { force_update: 2 container { image: "redis" env: ["B=$1", "A=no"] mounts { type: VOLUME source: "old" target: "/data" } } }
                } }
                """, StackSpec.class);

        assertThat(ComposeWriter.write(stack)).isEqualTo("""
                services:
                  cache:
                    image: redis
                    environment:
                      B: $$1
                      A: "no"
                    volumes:
                      - old:/data
                    x-mure:
                      keep_order: true
                      name: cache
                      labels:
                        com.docker.stack.image: null
                      task:
                        container:
                          labels:
                            com.docker.stack.namespace: null
                        force_update: 2
                        networks: []
                volumes:
                  old:
                    external: true
                """);
        assertThat(roundTrip(stack)).isEqualTo(stack);
    }

    private StackSpec roundTrip(StackSpec stack) {
        // Skip validation: random specs need not be valid.
        return SampleStack.fromStdin(ComposeWriter.write(stack), directory, Map.of("A", "from the shell"))
                .stack("shop", (_, _) -> {});
    }

    /** Returns a random service, limited to values that a manager could store. */
    private static StackService.Builder randomService(String name, Random random) {
        ServiceSpec.Builder spec =
                ((ServiceSpec) randomValue(ServiceSpec.newBuilder(), random)).toBuilder().setName(name);
        ContainerSpec.Builder container =
                spec.getTaskBuilder().getContainerBuilder().setImage("web").clearPushedImage();
        for (int i = 0; i < container.getMountsCount(); i++) {
            Mount.Builder mount = container.getMountsBuilder(i);
            mount.setTarget("/" + i + mount.getTarget())
                    .setSource((mount.getType() == Mount.Type.BIND ? "/" : "") + mount.getSource());
        }
        limitHostSettings(container, random);
        container.getSecretsBuilderList().forEach(secret -> secret.setSecretName(randomString(random)));
        container.getConfigsBuilderList().forEach(config -> config.setConfigName(randomString(random)));
        for (int i = 0; i < container.getEnvCount(); i++) {
            container.setEnv(i, "ABC".charAt(random.nextInt(3)) + "=" + container.getEnv(i));
        }
        spec.getTaskBuilder().getPreStopBuilderList()
                .forEach(hook -> IntStream.range(0, hook.getEnvCount())
                        .forEach(i -> hook.setEnv(i, "A" + hook.getEnv(i))));
        spec.getTaskBuilder().getNetworksBuilderList()
                .forEach(network -> network
                        .setTarget(oneOf(List.of("host", "default", "shop_default", "shop_back", "back"), random)));
        spec.getTaskBuilder().getPlacementBuilder().getPreferencesBuilderList()
                .forEach(preference -> preference.getSpreadBuilder().setSpreadDescriptor(randomString(random)));
        spec.getTaskBuilder().getPortsBuilderList().forEach(port -> port.setTargetPort(80));
        spec.getEndpointBuilder().getPortsBuilderList()
                .forEach(port -> port.setTargetPort(80)
                        .setOnlyAt(oneOf(List.of("", "::1", "eth0", "127.0.0.1", "0.0.0.0"), random)));
        if (spec.getSchedule().getCron().isEmpty() || !(spec.hasReplicatedJob() || spec.hasGlobalJob())) {
            spec.clearSchedule();
        }
        return StackService.newBuilder().setSpec(spec);
    }

    private static void limitHostSettings(ContainerSpec.Builder container, Random random) {
        container.setPidMode(oneOf(List.of("", "host"), random)).setIpcMode(oneOf(List.of("", "host", "none"), random));
        for (int i = 0; i < container.getSecurityOptionsCount(); i++) {
            container.setSecurityOptions(i,
                    oneOf(List.of("no-new-privileges", "seccomp={" + randomString(random) + "}"), random));
        }
        container.getDevicesBuilderList().forEach(device -> device.setSource("/dev/" + device.getSource()));
        for (Mount.Builder mount : container.getMountsBuilderList()) {
            if (mount.hasBindOptions()) {
                boolean relabelled = mount.getType() == Mount.Type.BIND && random.nextBoolean();
                mount.getBindOptionsBuilder().setSelinux(relabelled ? "z" : "");
            }
        }
    }

    private static Message randomValue(Message.Builder message, Random random) {
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            if (SpecDocument.isLabels(field)) {
                message.setField(field,
                        Stream.generate(() -> randomString(random)).limit(random.nextInt(3)).distinct().sorted()
                                .map(key -> Label.newBuilder().setKey(key)
                                        .setValue(random.nextBoolean() ? "" : randomString(random))
                                        .build())
                                .toList());
            } else if (field.isRepeated()) {
                message.setField(field,
                        Stream.generate(() -> randomValue(message, field, random)).limit(random.nextInt(3)).toList());
            } else if (random.nextInt(3) > 0 || field.getJavaType() == FieldDescriptor.JavaType.ENUM) {
                message.setField(field, randomValue(message, field, random));
            }
        }
        return message.build();
    }

    private static Object randomValue(Message.Builder parent, FieldDescriptor field, Random random) {
        return switch (field.getJavaType()) {
            case STRING -> field.isRepeated() && !field.getName().equals("aliases") && random.nextInt(10) == 0
                    ? ""
                    : randomString(random);
            case BOOLEAN -> true;
            case INT -> oneOf(List.of(0, 1, 3, 444, 0777), random);
            case LONG -> oneOf(List.of(0L, 1L, 1025L, 3L << 30), random);
            case FLOAT -> random.nextFloat();
            case ENUM -> oneOf(field.getEnumType().getValues().stream().skip(1).toList(), random);
            case MESSAGE -> switch (parent.newBuilderForField(field)) {
                case Duration.Builder time -> time.setSeconds(oneOf(List.of(0, 5, 300, 4000), random))
                        .setNanos(1500 * random.nextInt(2)).build();
                case Share.Builder share ->
                        (random.nextBoolean() ? share.setCount(random.nextInt(3)) : share.setPercent(25)).build();
                case Message.Builder part -> randomValue(part, random);
            };
            case DOUBLE, BYTE_STRING -> throw new AssertionError("extend this test for " + field);
        };
    }

    private static String randomString(Random random) {
        return Stream.generate(() -> oneOf(FRAGMENTS, random)).limit(1 + random.nextInt(4))
                .collect(Collectors.joining());
    }

    private static <T> T oneOf(List<T> choices, Random random) {
        return choices.get(random.nextInt(choices.size()));
    }

    private static void collectSetFields(Object value, Set<FieldDescriptor> fields) {
        if (value instanceof Message message) {
            fields.addAll(message.getAllFields().keySet());
            message.getAllFields().values().forEach(part -> collectSetFields(part, fields));
        } else if (value instanceof List<?> list) {
            list.forEach(part -> collectSetFields(part, fields));
        }
    }

    private static Stream<FieldDescriptor> allFields(Descriptor type) {
        return type.getFields().stream().flatMap(field -> Stream.concat(Stream.of(field),
                field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                        ? allFields(field.getMessageType())
                        : Stream.empty()));
    }
}
