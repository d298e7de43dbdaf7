package dev.mure.manager.planning.stack;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.Message;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.spec.SpecDefaults;
import dev.mure.v1.ConfigReference;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.DeployedSettings;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.Label;
import dev.mure.v1.SecretReference;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Share;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.CRC32;

/**
 * Finds the settings of a service that were changed since its last deployment. A stack stores fingerprints instead of
 * one more copy of each spec, for which a log entry has no room.
 */
public final class ManualChanges {

    /** The path of the number of replicas. */
    public static final String REPLICAS = "replicated.replicas";

    private static final Map<String, Long> DEFAULTS = flatten(SpecDefaults.complete(ServiceSpec.getDefaultInstance())
            .toBuilder().setEndpoint(EndpointSpec.newBuilder().setMode(EndpointSpec.Mode.VIP)).build());

    private ManualChanges() {}

    /**
     * Builds the record of a deployment.
     *
     * @param stored the spec as the cluster stores it
     * @param specifiesReplicas true if the compose files set the replica count; if false, any count but the default is
     *     treated as set manually, even after further deployments
     */
    public static DeployedSettings record(ServiceSpec stored, boolean specifiesReplicas) {
        SortedMap<String, Long> settings = settings(stored);
        if (!specifiesReplicas) {
            settings.remove(REPLICAS);
        }
        return DeployedSettings.newBuilder()
                .addAllFingerprints(new TreeSet<>(settings.values()))
                .setNamesReplicas(specifiesReplicas)
                .build();
    }

    /**
     * Lists the manually changed settings that an update would overwrite; empty if there is no record.
     *
     * @return paths as in a plan, or {@code secret NAME} for a secret's content
     */
    public static List<String> overwritten(DeployedSettings deployed, ServiceSpec current, ServiceSpec next) {
        if (deployed.getFingerprintsCount() == 0) {
            return List.of();
        }
        Map<Long, Long> recorded = new TreeMap<>();
        deployed.getFingerprintsList().forEach(fingerprint -> recorded.put(fingerprint >>> Integer.SIZE, fingerprint));
        Map<String, Long> currentSettings = settings(current);
        Map<String, Long> nextSettings = settings(next);
        SortedSet<String> paths = new TreeSet<>(currentSettings.keySet());
        paths.addAll(nextSettings.keySet());
        return paths.stream()
                .filter(path -> !Objects.equals(currentSettings.get(path), nextSettings.get(path)))
                .filter(path -> !Objects.equals(currentSettings.get(path), recorded.get(crc(utf8(path)))))
                // A secret that only one side has counts as a change of the list of secrets.
                .filter(path -> !isContent(path)
                        || (currentSettings.containsKey(path) && nextSettings.containsKey(path)))
                .toList();
    }

    /** True if the path represents the content of a secret or config. */
    public static boolean isContent(String path) {
        return path.startsWith("secret ") || path.startsWith("config ");
    }

    /**
     * Returns the fingerprints of the non-default settings, by path. A secret's version is a separate setting, because
     * another stack may change it without changing the list of secrets.
     */
    private static SortedMap<String, Long> settings(ServiceSpec spec) {
        ServiceSpec.Builder unpinned = spec.toBuilder();
        ContainerSpec.Builder container = unpinned.getTaskBuilder().clearForceUpdate().getContainerBuilder();
        container.getSecretsBuilderList().forEach(SecretReference.Builder::clearSecretId);
        container.getConfigsBuilderList().forEach(ConfigReference.Builder::clearConfigId);
        SortedMap<String, Long> settings = flatten(unpinned.build());
        settings.entrySet().removeIf(setting -> setting.getValue().equals(DEFAULTS.get(setting.getKey())));
        FileReference.in(spec.getTask()).forEach(file -> put(settings, file.toString(), utf8(file.id())));
        return settings;
    }

    private static SortedMap<String, Long> flatten(ServiceSpec spec) {
        SortedMap<String, Long> settings = new TreeMap<>();
        flatten("", spec, settings);
        return settings;
    }

    private static void flatten(String prefix, Message message, Map<String, Long> settings) {
        for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
            String path = prefix + field.getKey().getName();
            Object value = field.getValue();
            if (value instanceof Message part && !(part instanceof Duration || part instanceof Share)) {
                flatten(path + '.', part, settings);
            } else if (value instanceof List<?> list && (list.getFirst() instanceof Label || path.endsWith(".env"))) {
                for (Object entry : list) {
                    String text = entry instanceof Label label ? label.getKey() + '=' + label.getValue() : "" + entry;
                    put(settings, path + '.' + text.split("=", 2)[0], utf8(text));
                }
            } else {
                put(settings, path, message.newBuilderForType().setField(field.getKey(), value).build().toByteArray());
            }
        }
    }

    private static void put(Map<String, Long> settings, String path, byte[] value) {
        settings.put(path, (crc(utf8(path)) << Integer.SIZE) | crc(value));
    }

    private static byte[] utf8(String text) {
        return ByteString.copyFromUtf8(text).toByteArray();
    }

    private static long crc(byte[] bytes) {
        CRC32 crc = new CRC32();
        crc.update(bytes);
        return crc.getValue();
    }
}
