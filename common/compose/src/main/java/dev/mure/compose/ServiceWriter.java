package dev.mure.compose;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mure.compose.yaml.ErrorCollector;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.docker.PortEntry;
import dev.mure.docker.StackLabel;
import dev.mure.docker.text.HostText;
import dev.mure.spec.BuiltInNetworks;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.FileTarget;
import dev.mure.v1.Mount;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.ServiceSpec;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Writes a service with standard Compose keys as far as possible, then reads the result back and puts any difference
 * under {@code x-mure}. No field can therefore be lost, not even one that is added to the schema later. Flag
 * keys then replace the nested form wherever they read back the same.
 */
final class ServiceWriter {
    private static final YamlValue EMPTY = YamlValue.of(Map.of());
    /**
     * Compose keys of the container's list fields that they cannot always represent, for example because of the order.
     */
    private static final Map<String, String> KEYS_BY_LIST_FIELD = Map.of("env", "environment", "hosts", "extra_hosts",
            "ulimits", "ulimits", "capability_add", "cap_add", "capability_drop", "cap_drop");

    private final String name;
    private final ServiceSpec spec;
    private final ContainerSpec container;
    private final Declarations declarations;
    private final FlagKeys flagKeys;

    ServiceWriter(String name, ServiceSpec spec, Declarations declarations, FlagKeys flagKeys) {
        this.flagKeys = flagKeys;
        this.name = name;
        this.spec = DomainKeys.declareSecrets(MinimalSpec.of(spec), declarations);
        this.container = this.spec.getTask().getContainer();
        this.declarations = declarations;
    }

    YamlValue write() {
        YamlValue service = longForm();
        return (remainingDiff(service).children().isEmpty() ? service : withFlagKeys(withExtension(service)))
                .withUnlessEmpty("ports", service.get("ports").mapItems(ServiceWriter::shortPort))
                .withUnlessEmpty("volumes", service.get("volumes").mapItems(ServiceWriter::shortMount))
                .withUnlessEmpty("secrets", service.get("secrets").mapItems(ServiceWriter::shortFile))
                .withUnlessEmpty("configs", service.get("configs").mapItems(ServiceWriter::shortFile))
                .withUnlessEmpty("networks", CommonSyntaxes.toKeyListIfNoValues(service.get("networks")));
    }

    private YamlValue withExtension(YamlValue plain) {
        YamlValue service = plain;
        YamlValue ordered =
                service.with(MureExtension.KEY, EMPTY.with(ServiceReader.KEEP_ORDER, EMPTY.withUnquoted(true)));
        if (!remainingDiff(ordered).equals(remainingDiff(service))) {
            service = ordered;
        }
        // Drop the keys that x-mure overrides, so that users do not edit a key that has no effect.
        for (String field : remainingDiff(service).get("task").get("container").entries().keySet()) {
            service = service.without(KEYS_BY_LIST_FIELD.getOrDefault(field, ""));
        }
        if (remainingDiff(service).get("task").has(HookKeys.PRE_STOP)) {
            service = service.without(HookKeys.PRE_STOP);
        }
        return service
                .withUnlessEmpty(MureExtension.KEY, CommonSyntaxes.mergeEntries(service.get(MureExtension.KEY),
                        remainingDiff(service), _ -> CommonSyntaxes.ANY));
    }

    private YamlValue withFlagKeys(YamlValue service) {
        Optional<ServiceSpec> expected = readBack(service, new ErrorCollector());
        YamlValue written = writeFlagKeys();
        Map<String, List<FlagKeys.Key>> keysByScope = flagKeys.keys().stream().filter(key -> written.has(key.name()))
                .collect(Collectors.groupingBy(flagKeys::scope, LinkedHashMap::new, Collectors.toList()));
        YamlValue extension = service.get(MureExtension.KEY);
        for (List<FlagKeys.Key> keys : keysByScope.values()) {
            YamlValue candidate = extension;
            for (FlagKeys.Key key : keys) {
                candidate = FlagKeyMerger.withoutField(candidate, key.field());
            }
            for (FlagKeys.Key key : keys) {
                candidate = candidate.with(key.name(), written.get(key.name()));
            }
            if (expected.isPresent()
                    && readBack(service.with(MureExtension.KEY, candidate), new ErrorCollector()).equals(expected)) {
                extension = candidate;
            }
        }
        return service.withUnlessEmpty(MureExtension.KEY, extension);
    }

    /** Returns a mapping of the flag keys whose fields are set in the spec. */
    private YamlValue writeFlagKeys() {
        YamlValue written = YamlValue.of(Map.of());
        for (FlagKeys.Key key : flagKeys.keys()) {
            written = written.withUnlessEmpty(key.name(), writeFlagKey(key, spec));
        }
        return written;
    }

    private static YamlValue writeFlagKey(FlagKeys.Key key, Message message) {
        Object value = message;
        FieldDescriptor field = null;
        for (String name : key.field().split("\\.", -1)) {
            Message parent = (Message) value;
            field = parent.getDescriptorForType().findFieldByName(name);
            if (!field.isRepeated() && !parent.hasField(field)) {
                return YamlValue.NULL;
            }
            value = parent.getField(field);
        }
        Function<Object, String> formatter = key.formatter();
        if (formatter == null) {
            return FieldValues.write(value, Objects.requireNonNull(field));
        }
        List<?> elements = value instanceof List<?> list && key.kind() != FlagKeys.Kind.TEXT ? list : List.of(value);
        List<YamlValue> items = elements.stream().map(formatter).filter(text -> !text.isEmpty())
                .map(text -> text.matches("[1-9][0-9]*") ? YamlValue.NULL.withUnquoted(text) : YamlValue.of(text))
                .toList();
        return items.size() == 1 ? items.getFirst() : YamlValue.of(items);
    }

    /** Returns the spec that the YAML expresses; empty if it has errors. */
    private Optional<ServiceSpec> readBack(YamlValue service, ErrorCollector errors) {
        ServiceSpec parsed = new ServiceReader(service, declarations.namespace(), flagKeys, errors).read(name, false);
        return errors.isEmpty() ? Optional.of(MinimalSpec.of(parsed)) : Optional.empty();
    }

    /** Returns the part of the spec that the YAML does not express yet. */
    private YamlValue remainingDiff(YamlValue service) {
        ErrorCollector errors = new ErrorCollector();
        Optional<ServiceSpec> parsed = readBack(service, errors);
        errors.throwIfAny();
        return MureExtension.diff(parsed.orElseThrow(), spec);
    }

    private YamlValue longForm() {
        YamlValue service = ServiceKeys.KEYS.write(spec);
        Map<String, YamlValue> ulimits = new LinkedHashMap<>();
        container.getUlimitsList().forEach(limit -> ulimits.put(limit.getName(),
                EMPTY.with("soft", EMPTY.withUnquoted(limit.getSoft())).with("hard",
                        EMPTY.withUnquoted(limit.getHard()))));
        return withNetworks(service)
                .withUnlessEmpty("labels", service.get("labels").without(StackLabel.KEY))
                .withUnlessEmpty("deploy", deploy(service.get("deploy")))
                .withUnlessEmpty("environment",
                        CommonSyntaxes.parseKeyValues(list(container.getEnvList(), YamlValue::of))
                                .filter(YamlValue::isPresent))
                .withUnlessEmpty("ports", list(PortEntry.of(spec), port -> PortKeys.toLongForm(EMPTY, port)))
                .withUnlessEmpty("volumes", list(container.getMountsList(), this::mount))
                .withUnlessEmpty("secrets", list(container.getSecretsList(),
                        secret -> withEntryExtension(
                                file(SecretAndConfigKeys.SECRETS, secret.getSecretName(), secret.getFile()),
                                SecretAndConfigKeys::secret, secret)))
                .withUnlessEmpty("configs", list(container.getConfigsList(),
                        config -> withEntryExtension(
                                file(SecretAndConfigKeys.CONFIGS, config.getConfigName(), config.getFile()),
                                SecretAndConfigKeys::config, config)))
                .withUnlessEmpty("extra_hosts",
                        YamlValue.of(
                                container.getHostsList().stream().filter(line -> line.matches("[\\w.:-]+ [\\w. -]+"))
                                        .map(HostText::format).map(YamlValue::of).toList()))
                .withUnlessEmpty("ulimits", YamlValue.of(ulimits))
                .withUnlessEmpty(HookKeys.PRE_STOP, list(spec.getTask().getPreStopList(), HookKeys::write));
    }

    private YamlValue deploy(YamlValue fields) {
        YamlValue deploy = HostKeys.withDeviceRequests(fields, container.getDeviceRequestsList())
                .withUnlessEmpty("labels",
                        fields.get("labels").without(StackLabel.KEY).without(StackLabel.IMAGE_KEY))
                .withUnlessEmpty("placement",
                        fields.get("placement").withUnlessEmpty("preferences", list(
                                spec.getTask().getPlacement().getPreferencesList(),
                                preference -> EMPTY.with("spread", preference.getSpread().getSpreadDescriptor()))));
        if (spec.getReplicatedJob().hasTotalCompletions()) {
            deploy = deploy.with("replicas", EMPTY.withUnquoted(spec.getReplicatedJob().getTotalCompletions()));
        }
        return switch (spec.getModeCase()) {
            case REPLICATED, MODE_NOT_SET -> deploy;
            case GLOBAL -> deploy.with("mode", "global");
            case REPLICATED_JOB -> deploy.with("mode", "replicated-job");
            case GLOBAL_JOB -> deploy.with("mode", "global-job");
        };
    }

    private YamlValue withNetworks(YamlValue service) {
        Map<String, YamlValue> networks = new LinkedHashMap<>();
        for (NetworkAttachment network : spec.getTask().getNetworksList()) {
            if (NetworkKeys.isNetworkMode(network.getTarget()) && PortEntry.of(spec).isEmpty()) {
                return service.with("network_mode", network.getTarget());
            }
            List<String> aliases = new ArrayList<>(network.getAliasesList());
            boolean standard = aliases.remove(name) || BuiltInNetworks.contains(network.getTarget());
            networks.put(declarations.reference("networks", network.getTarget()), standard
                    ? EMPTY.withUnlessEmpty("aliases", list(aliases, YamlValue::of))
                    : EMPTY.with(MureExtension.KEY, EMPTY.with("aliases", list(aliases, YamlValue::of))));
        }
        return networks.equals(Map.of(NetworkKeys.DEFAULT, EMPTY))
                ? service
                : service.withUnlessEmpty("networks", YamlValue.of(networks));
    }

    private YamlValue mount(Mount mount) {
        YamlValue value = MountKeys.KEYS.write(mount);
        if (mount.getTmpfsOptions().getSizeBytes() != 0) {
            // Docker does not accept a unit here.
            value = value.with("tmpfs",
                    value.get("tmpfs").with("size", EMPTY.withUnquoted(mount.getTmpfsOptions().getSizeBytes())));
        }
        if (mount.getType() == Mount.Type.VOLUME && !mount.getSource().isEmpty()) {
            YamlValue volume = MountKeys.DECLARATION.write(mount.getVolumeOptions());
            value = value.with("source", volume.children().isEmpty()
                    ? declarations.reference("volumes", mount.getSource())
                    : declarations.declareOwned("volumes", mount.getSource(), volume));
        }
        return withEntryExtension(value, MountKeys::read, mount);
    }

    private YamlValue file(String section, String fullName, FileTarget file) {
        String key = declarations.reference(section, fullName);
        Map<String, String> standard = Map.of("target", key, "uid", "0", "gid", "0", "mode", "0444");
        return SecretAndConfigKeys.KEYS.sortKeys(SecretAndConfigKeys.KEYS.write(file)
                .mapEntries((field, value) -> value.text().equals(standard.get(field)) ? YamlValue.NULL : value)
                .with("source", key));
    }

    /** Adds an {@code x-mure} key to a list entry if reading the entry would not reproduce the desired message. */
    private YamlValue withEntryExtension(YamlValue entry, BiFunction<YamlValue, StackNamespace, Message> reader,
            Message desired) {
        return entry.withUnlessEmpty(MureExtension.KEY,
                MureExtension.diff(reader.apply(entry, declarations.namespace()), desired));
    }

    private static YamlValue shortPort(YamlValue port) {
        if (port.has(MureExtension.KEY) || port.get("mode").text().equals("host")) {
            return port;
        }
        String address = port.get("host_ip").text();
        String text = (address.contains(":") ? '[' + address + ']' : address) + ':' + port.get("published").text() + ':'
                + port.get("target").text() + '/' + port.get("protocol").text();
        return YamlValue.of(text.replaceAll("^:+|/tcp$", ""));
    }

    private static YamlValue shortMount(YamlValue mount) {
        String text = mount.get("source").text() + ':' + mount.get("target").text();
        boolean simple = Set.of("type", "source", "target", "read_only").containsAll(mount.entries().keySet())
                && !mount.get("type").text().equals("tmpfs")
                && text.matches(mount.get("type").text().equals("bind") ? "/[^:]*:/[^:]*" : "\\w[^:]+:/[^:]*");
        return simple ? YamlValue.of(text + (mount.has("read_only") ? ":ro" : "")) : mount;
    }

    private static YamlValue shortFile(YamlValue file) {
        return file.children().size() == 1 ? file.get("source") : file;
    }

    private static <T> YamlValue list(List<T> items, Function<T, YamlValue> writer) {
        return YamlValue.of(items.stream().map(writer).toList());
    }
}
