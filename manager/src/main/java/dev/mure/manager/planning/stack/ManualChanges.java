package dev.mure.manager.planning.stack;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Duration;
import com.google.protobuf.Message;
import dev.mure.manager.state.spec.FileReference;
import dev.mure.spec.SettingNames;
import dev.mure.spec.SpecDefaults;
import dev.mure.v1.ConfigReference;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.DeployedSettings;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.Label;
import dev.mure.v1.SecretReference;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceVersion;
import dev.mure.v1.Share;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/**
 * Finds the settings of a service that were changed since its last deployment. A stack stores fingerprints instead of
 * one more copy of each spec, for which a log entry has no room.
 */
public final class ManualChanges {

    /** The path of the number of replicas. */
    public static final String REPLICAS = "replicated.replicas";

    /** Stands for a setting that was removed, and whose path only the record's checksum remembers. */
    private static final String UNNAMED = "";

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
                .setChecksum(checksum(stored, specifiesReplicas))
                .build();
    }

    private static int checksum(ServiceSpec spec, boolean withReplicas) {
        ServiceSpec.Builder compared = spec.toBuilder().setTask(spec.getTask().toBuilder().clearForceUpdate());
        return (int) crc((withReplicas ? compared : compared.clearReplicated()).build().toByteArray());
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
        Map<Long, Long> recorded = byPathChecksum(deployed);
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

    /**
     * Lists the settings that differ from the record, except for a replica count that the files omit.
     *
     * @param earlier specs in which to look for the paths of settings that were removed
     */
    static SortedSet<String> changed(DeployedSettings deployed, ServiceSpec current,
            Supplier<Stream<ServiceSpec>> earlier) {
        SortedSet<String> paths = new TreeSet<>();
        // Every overview asks this of every service, and nearly all are unchanged.
        if (checksum(current, deployed.getNamesReplicas()) == deployed.getChecksum()) {
            return paths;
        }
        Map<Long, Long> removed = byPathChecksum(deployed);
        settings(current).forEach((path, fingerprint) -> {
            Long recorded = removed.remove(fingerprint >>> Integer.SIZE);
            // A secret that only one side has counts as a change of the list of secrets.
            if (!fingerprint.equals(recorded) && (recorded != null || !isContent(path))) {
                paths.add(path);
            }
        });
        if (!removed.isEmpty()) {
            Stream.concat(Stream.of(DEFAULTS), earlier.get().map(ManualChanges::settings))
                    .flatMap(settings -> settings.keySet().stream()).forEach(path -> {
                        if (removed.remove(crc(utf8(path))) != null && !isContent(path)) {
                            paths.add(path);
                        }
                    });
        }
        if (!removed.isEmpty()) {
            paths.add(UNNAMED);
        }
        if (!deployed.getNamesReplicas()) {
            paths.remove(REPLICAS);
        }
        return paths;
    }

    /** Gives a rollback's target another spec, and keeps that difference from counting as a change made by hand. */
    public static void replaceSpec(ServiceVersion.Builder version, ServiceSpec spec) {
        if (version.getDeployed().getFingerprintsCount() > 0 && !spec.equals(version.getSpec())) {
            Set<Long> before = Set.copyOf(settings(version.getSpec()).values());
            Set<Long> after = Set.copyOf(settings(spec).values());
            Map<Long, Long> recorded = byPathChecksum(version.getDeployed());
            before.stream().filter(old -> !after.contains(old)).forEach(old -> recorded.remove(old >>> Integer.SIZE));
            after.stream().filter(next -> !before.contains(next))
                    .forEach(next -> recorded.put(next >>> Integer.SIZE, next));
            version.getDeployedBuilder().clearChecksum().clearFingerprints()
                    .addAllFingerprints(new TreeSet<>(recorded.values()));
        }
        version.setSpec(spec);
    }

    private static Map<Long, Long> byPathChecksum(DeployedSettings deployed) {
        Map<Long, Long> recorded = new TreeMap<>();
        deployed.getFingerprintsList().forEach(fingerprint -> recorded.put(fingerprint >>> Integer.SIZE, fingerprint));
        return recorded;
    }

    /** Names a setting for the user, without its value. */
    public static String describe(String path) {
        if (path.equals(UNNAMED)) {
            return "a removed setting";
        }
        return isContent(path) ? "the content of " + path : SettingNames.of(path);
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
