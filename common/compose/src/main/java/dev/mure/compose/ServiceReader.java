package dev.mure.compose;

import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.mure.compose.yaml.ErrorCollector;
import dev.mure.compose.yaml.Scalars;
import dev.mure.compose.yaml.WarningCollector;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.docker.PortEntry;
import dev.mure.docker.StackLabel;
import dev.mure.docker.text.Capabilities;
import dev.mure.docker.text.HostText;
import dev.mure.spec.BuiltInNetworks;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.GlobalJobMode;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.HealthConfig;
import dev.mure.v1.PlacementPreference;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.ResourceAmounts;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.SpreadOver;
import dev.mure.v1.Ulimit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Builds a service spec from its long form. For the keys that Docker also supports, the result matches what
 * {@code docker stack deploy} sends, including the order of lists.
 */
final class ServiceReader {
    /** Key in {@code x-mure} that disables the sorting of environment variables and ports. */
    static final String KEEP_ORDER = "keep_order";
    /** The keys of {@code x-mure} that are not named after flags. */
    static final List<String> NESTED_KEYS = Stream.concat(
            ServiceSpec.getDescriptor().getFields().stream().map(FieldDescriptor::getName), Stream.of(KEEP_ORDER))
            .toList();

    private final YamlValue service;
    private final StackNamespace namespace;
    private final FlagKeys flagKeys;
    private final WarningCollector warnings;
    private final ErrorCollector errors;
    private final ServiceSpec.Builder spec = ServiceSpec.newBuilder();

    /**
     * @param errors collects the errors; the invalid keys are omitted from the spec
     */
    ServiceReader(YamlValue service, StackNamespace namespace, FlagKeys flagKeys, ErrorCollector errors) {
        this.flagKeys = flagKeys;
        this.errors = errors;
        this.service = service;
        this.namespace = namespace;
        this.warnings = namespace.warnings();
    }

    /**
     * Builds the spec.
     *
     * @param name the service's key in the file
     * @param awaited true if another service waits for this one to complete
     */
    ServiceSpec read(String name, boolean awaited) {
        String image = service.get("image").text();
        YamlValue deploy = namespace.withStackLabel(service.get("deploy"));
        errors.run(() -> ServiceKeys.KEYS.fill(namespace.withStackLabel(service)
                .with("deploy", deploy.with("labels", deploy.get("labels").with(StackLabel.IMAGE_KEY, image))), spec,
                warnings));
        spec.setName(namespace.stack() + '_' + name);
        // Compose's default mode means the same whether or not a file spells it out.
        YamlValue mode = awaited && deploy.get("mode").text().equals("replicated")
                ? deploy.get("mode").withNull()
                : deploy.get("mode");
        errors.run(() -> readMode(mode, awaited));
        if (!deploy.has("restart_policy")) {
            errors.run(() -> readRestart(service.get("restart"), awaited && !mode.isPresent() ? "no" : ""));
        } else if (service.get("restart").text().matches("no|false|on-failure.*") && !isJob()
                && deploy.get("restart_policy").get("condition").textOr("any").equals("any")) {
            warnings.addNoEffect(service.get("restart"),
                    "deploy.restart_policy replaces it; write \"condition: on-failure\" there");
        }
        forEachItem(deploy.get("placement").get("preferences"), preference -> spec.getTaskBuilder()
                .getPlacementBuilder()
                .addPreferences(PlacementPreference.newBuilder()
                        .setSpread(
                                SpreadOver.newBuilder().setSpreadDescriptor(preference.getRequired("spread").text()))));
        errors.run(() -> spec.getTaskBuilder().addAllNetworks(NetworkKeys.of(name, service, namespace, errors)));
        readContainer(spec.getTaskBuilder().getContainerBuilder());
        forEachItem(service.get(HookKeys.PRE_STOP),
                hook -> spec.getTaskBuilder().addPreStop(HookKeys.read(hook, warnings)));
        errors.run(this::readLimits);
        errors.run(() -> readPorts(service.get("ports")));
        errors.run(() -> readExtension(service.get(MureExtension.KEY)));
        return DomainKeys.resolveSecrets(spec.build(), namespace);
    }

    private void readExtension(YamlValue extension) {
        errors.run(() -> MureExtension.apply(flagKeys.nestedPart(extension).without(KEEP_ORDER), spec));
        boolean hadTest = spec.getTask().getContainer().getHealth().getTestCount() > 0;
        errors.run(() -> new FlagKeyReader(flagKeys).apply(extension, spec));
        // On a command line a probe replaces the earlier check; a file would have a key without effect.
        if (hadTest && spec.getTask().getContainer().getHealth().getTestCount() == 0) {
            for (String key : List.of(MureExtension.KEY + ".task.container.health.test", "healthcheck.test",
                    "healthcheck.disable")) {
                Optional<YamlValue> test = ProblemLocator.valueAt(service, key);
                if (test.isPresent()) {
                    throw FlagKeyReader.conflict(
                            flagKeys.sourcesOf(extension, "task.container.health.probe").getFirst(),
                            key,
                            test.get());
                }
            }
        }
    }

    private void forEachItem(YamlValue list, Consumer<YamlValue> step) {
        list.items().forEach(item -> errors.run(() -> step.accept(item)));
    }

    private void readMode(YamlValue mode, boolean awaited) {
        ReplicatedMode replicated = spec.getReplicated();
        if (replicated.hasReplicas() && mode.text().startsWith("global")) {
            throw mode.error(mode.text() + " means one task on each node: leave out replicas");
        }
        int completions = replicated.hasReplicas() ? replicated.getReplicas() : 1;
        YamlValue schedule = service.get(MureExtension.KEY).get("schedule");
        boolean scheduled =
                schedule.isScalar()
                        ? !List.of("", FlagKeys.OFF).contains(schedule.text().strip())
                        : schedule.isPresent();
        switch (mode.textOr(awaited || scheduled ? "replicated-job" : "replicated")) {
            case "global" -> spec.setGlobal(GlobalMode.getDefaultInstance());
            case "global-job" -> spec.setGlobalJob(GlobalJobMode.getDefaultInstance());
            case "replicated-job" ->
                    spec.setReplicatedJob(ReplicatedJobMode.newBuilder().setTotalCompletions(completions));
            default -> spec.setReplicated(replicated);
        }
        if (awaited && scheduled) {
            throw schedule.error("another service waits for this one to complete, but a deployment does not run a job"
                    + " with a schedule: remove the schedule or the condition");
        }
        if (awaited && !isJob()) {
            throw mode.error("another service waits for this one to complete: write " + mode.text() + "-job");
        }
        if (isJob()) {
            Stream.of("update_config", "rollback_config").map(service.get("deploy")::get).filter(YamlValue::isPresent)
                    .forEach(config -> warnings.addNoEffect(config, "a job runs again when it changes"));
            spec.clearUpdate().clearRollback();
        }
    }

    private boolean isJob() {
        return spec.hasReplicatedJob() || spec.hasGlobalJob();
    }

    private void readRestart(YamlValue restart, String fallback) {
        String[] parts = restart.textOr(fallback).split(":", 2);
        switch (parts[0]) {
            case "", "always", "unless-stopped" -> {
            }
            case "on-failure" ->
                    spec.getTaskBuilder().getRestartBuilder().setCondition(RestartPolicy.Condition.ON_FAILURE)
                            .setMaxAttempts(
                                    parts.length == 1 ? 0 : Scalars.parseUnsignedInt(restart.withContent(parts[1])));
            // A stop by the engine or a reboot counts as a failure, and must not end a service for good.
            case "no", "false" -> spec.getTaskBuilder().getRestartBuilder()
                    .setCondition(isJob() ? RestartPolicy.Condition.NONE : RestartPolicy.Condition.ON_FAILURE);
            default -> throw restart.invalidValue("one of no, always, unless-stopped, on-failure, on-failure:3");
        }
    }

    private void readContainer(ContainerSpec.Builder container) {
        errors.run(
                () -> container.addAllEnv(sortUnlessKeepOrder(service.get("environment").entries().entrySet().stream()
                        .filter(variable -> variable.getValue().isPresent())
                        .map(variable -> variable.getKey() + '=' + variable.getValue().text()), String::compareTo)));
        errors.run(() -> container.addAllMounts(MountKeys.of(service, namespace)));
        errors.run(() -> container.addAllDeviceRequests(HostKeys.deviceRequests(service, warnings)));
        errors.run(() -> HostKeys.rejectUserNamespace(service.get("userns_mode")));
        forEachItem(service.get("secrets"),
                secret -> container.addSecrets(SecretAndConfigKeys.secret(secret, namespace)));
        forEachItem(service.get("configs"),
                config -> container.addConfigs(SecretAndConfigKeys.config(config, namespace)));
        forEachItem(service.get("extra_hosts"),
                host -> container.addHosts(Scalars.parse(host, HostText::parseWithAliases)));
        new TreeMap<>(service.get("ulimits").entries()).forEach((name, limit) -> errors.run(() -> container
                .addUlimits(Ulimit.newBuilder().setName(name).setSoft(Scalars.parseLong(limit.getRequired("soft")))
                        .setHard(Scalars.parseLong(limit.getRequired("hard"))))));
        if (Scalars.parseBoolean(service.get("healthcheck").get("disable"))) {
            container.setHealth(HealthConfig.newBuilder().addTest("NONE"));
        }
        if (service.has("entrypoint") && container.getCommandCount() == 0) {
            warnings.addNoEffect(service.get("entrypoint"), "an empty one keeps the image's; name the program here");
        }
        List<String> added = Capabilities.collapseAll(Capabilities.normalize(container.getCapabilityAddList()));
        Set<String> dropped =
                new TreeSet<>(Capabilities.collapseAll(Capabilities.normalize(container.getCapabilityDropList())));
        added.forEach(dropped::remove);
        container.clearCapabilityAdd().addAllCapabilityAdd(added).clearCapabilityDrop().addAllCapabilityDrop(dropped);
    }

    /** Converts Compose's conventions for limits: −1 means unlimited, and the swap limit includes the memory limit. */
    private void readLimits() {
        ResourceAmounts limits = spec.getTask().getResources().getLimits();
        if (limits.getPids() == -1) {
            spec.getTaskBuilder().getResourcesBuilder().getLimitsBuilder().clearPids();
        }
        YamlValue memorySwap = service.get("memswap_limit");
        long bytes = memorySwap.isPresent() ? Scalars.size(memorySwap) : 0;
        if (bytes > 0 && (limits.getMemoryBytes() == 0 || bytes < limits.getMemoryBytes())) {
            throw memorySwap.error("is memory and swap together: give a mem_limit that is no larger");
        }
        if (bytes != 0 && limits.getMemoryBytes() > 0) {
            spec.getTaskBuilder().getResourcesBuilder().setSwapBytes(bytes < 0 ? -1 : bytes - limits.getMemoryBytes());
        }
    }

    private void readPorts(YamlValue ports) {
        String mode = service.get("network_mode").text();
        if (!NetworkKeys.isNetworkMode(mode)) {
            PortEntry.write(spec, sortUnlessKeepOrder(ports.items().stream().map(port -> PortKeys.read(port, warnings)),
                    Comparator.comparingInt(PortEntry::published)));
        } else if (!ports.items().isEmpty()) {
            warnings.addNoEffect(ports, mode.equals(BuiltInNetworks.HOST)
                    ? "with network_mode: host the program opens its ports on the node itself"
                    : "with network_mode: none nothing reaches the container");
        }
    }

    private <T> List<T> sortUnlessKeepOrder(Stream<T> items, Comparator<T> order) {
        return (Scalars.parseBoolean(service.get(MureExtension.KEY).get(KEEP_ORDER)) ? items : items.sorted(order))
                .toList();
    }
}
