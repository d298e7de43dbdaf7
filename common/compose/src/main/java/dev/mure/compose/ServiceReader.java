package dev.mure.compose;

import dev.mure.docker.Capabilities;
import dev.mure.docker.HostText;
import dev.mure.docker.PortEntry;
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
    static final String IMAGE_LABEL = "com.docker.stack.image";
    /** Key in {@code x-mure} that disables the sorting of environment variables and ports. */
    static final String KEEP_ORDER = "keep_order";

    private final YamlValue service;
    private final StackNamespace namespace;
    private final WarningCollector warnings;
    private final ErrorCollector errors;
    private final ServiceSpec.Builder spec = ServiceSpec.newBuilder();

    /**
     * @param errors collects the errors; the invalid keys are omitted from the spec
     */
    ServiceReader(YamlValue service, StackNamespace namespace, ErrorCollector errors) {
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
        YamlValue deploy = namespace.labelled(service.get("deploy"));
        errors.run(() -> ServiceKeys.KEYS.fill(namespace.labelled(service)
                .with("deploy", deploy.with("labels", deploy.get("labels").with(IMAGE_LABEL, image))), spec, warnings));
        spec.setName(namespace.stack() + '_' + name);
        errors.run(() -> mode(deploy.get("mode"), awaited));
        if (!deploy.has("restart_policy")) {
            errors.run(() -> restart(service.get("restart"), awaited && !deploy.has("mode") ? "no" : ""));
        }
        each(deploy.get("placement").get("preferences"), preference -> spec.getTaskBuilder().getPlacementBuilder()
                .addPreferences(PlacementPreference.newBuilder()
                        .setSpread(SpreadOver.newBuilder().setSpreadDescriptor(preference.required("spread").text()))));
        errors.run(() -> spec.getTaskBuilder().addAllNetworks(NetworkKeys.of(name, service, namespace, errors)));
        container(spec.getTaskBuilder().getContainerBuilder());
        errors.run(this::limits);
        errors.run(() -> ports(service.get("ports")));
        errors.run(() -> MureExtension.apply(service.get(MureExtension.KEY).without(KEEP_ORDER), spec));
        return spec.build();
    }

    /** Returns the error for a service without an image. */
    static ComposeException noImage(YamlValue service) {
        return service.fault(service.has("build")
                ? "has no image, and nothing is built here: build and push one, and name it with image"
                : "has no image: name one with image");
    }

    private void each(YamlValue list, Consumer<YamlValue> step) {
        list.items().forEach(item -> errors.run(() -> step.accept(item)));
    }

    private void mode(YamlValue mode, boolean awaited) {
        ReplicatedMode replicated = spec.getReplicated();
        if (replicated.hasReplicas() && mode.text().startsWith("global")) {
            throw mode.fault(mode.text() + " means one task on each node: leave out replicas");
        }
        int runs = replicated.hasReplicas() ? replicated.getReplicas() : 1;
        switch (mode.textOr(awaited ? "replicated-job" : "replicated")) {
            case "global" -> spec.setGlobal(GlobalMode.getDefaultInstance());
            case "global-job" -> spec.setGlobalJob(GlobalJobMode.getDefaultInstance());
            case "replicated-job" -> spec.setReplicatedJob(ReplicatedJobMode.newBuilder().setTotalCompletions(runs));
            default -> spec.setReplicated(replicated);
        }
        if (awaited && !isJob()) {
            throw mode.fault("another service waits for this one to complete: write " + mode.text() + "-job");
        }
        if (isJob()) {
            Stream.of("update_config", "rollback_config").map(service.get("deploy")::get).filter(YamlValue::isGiven)
                    .forEach(config -> warnings.noEffect(config, "a job that changes is run anew"));
            spec.clearUpdate().clearRollback();
        }
    }

    private boolean isJob() {
        return spec.hasReplicatedJob() || spec.hasGlobalJob();
    }

    private void restart(YamlValue restart, String otherwise) {
        String[] parts = restart.textOr(otherwise).split(":", 2);
        switch (parts[0]) {
            case "", "always", "unless-stopped" -> {
            }
            case "on-failure" ->
                    spec.getTaskBuilder().getRestartBuilder().setCondition(RestartPolicy.Condition.ON_FAILURE)
                            .setMaxAttempts(parts.length == 1 ? 0 : Scalars.count(restart.as(parts[1])));
            case "no", "false" -> {
                if (isJob()) {
                    spec.getTaskBuilder().getRestartBuilder().setCondition(RestartPolicy.Condition.NONE);
                } else {
                    warnings.noEffect(restart, "for what runs once, set deploy.mode to replicated-job");
                }
            }
            default -> throw restart.invalid("one of no, always, unless-stopped, on-failure, on-failure:3");
        }
    }

    private void container(ContainerSpec.Builder container) {
        errors.run(() -> container.addAllEnv(ordered(service.get("environment").entries().entrySet().stream()
                .filter(variable -> variable.getValue().isGiven())
                .map(variable -> variable.getKey() + '=' + variable.getValue().text()), String::compareTo)));
        errors.run(() -> container.addAllMounts(MountKeys.of(service, namespace)));
        each(service.get("secrets"), secret -> container.addSecrets(SecretAndConfigKeys.secret(secret, namespace)));
        each(service.get("configs"), config -> container.addConfigs(SecretAndConfigKeys.config(config, namespace)));
        each(service.get("extra_hosts"), host -> container.addHosts(Scalars.parse(host, HostText::parseWithAliases)));
        new TreeMap<>(service.get("ulimits").entries()).forEach((name, limit) -> errors.run(() -> container
                .addUlimits(Ulimit.newBuilder().setName(name).setSoft(Scalars.number(limit.required("soft")))
                        .setHard(Scalars.number(limit.required("hard"))))));
        if (Scalars.truth(service.get("healthcheck").get("disable"))) {
            container.setHealth(HealthConfig.newBuilder().addTest("NONE"));
        }
        if (service.has("entrypoint") && container.getCommandCount() == 0) {
            warnings.noEffect(service.get("entrypoint"), "an empty one keeps the image's; name the program here");
        }
        List<String> added = Capabilities.shortest(Capabilities.named(container.getCapabilityAddList()));
        Set<String> dropped =
                new TreeSet<>(Capabilities.shortest(Capabilities.named(container.getCapabilityDropList())));
        added.forEach(dropped::remove);
        container.clearCapabilityAdd().addAllCapabilityAdd(added).clearCapabilityDrop().addAllCapabilityDrop(dropped);
    }

    /** Converts Compose's conventions for limits: −1 means unlimited, and the swap limit includes the memory limit. */
    private void limits() {
        ResourceAmounts limits = spec.getTask().getResources().getLimits();
        if (limits.getPids() == -1) {
            spec.getTaskBuilder().getResourcesBuilder().getLimitsBuilder().clearPids();
        }
        YamlValue both = service.get("memswap_limit");
        long bytes = both.isGiven() ? Scalars.size(both) : 0;
        if (bytes > 0 && (limits.getMemoryBytes() == 0 || bytes < limits.getMemoryBytes())) {
            throw both.fault("is memory and swap together: give a mem_limit that is no larger");
        }
        if (bytes != 0 && limits.getMemoryBytes() > 0) {
            spec.getTaskBuilder().getResourcesBuilder().setSwapBytes(bytes < 0 ? -1 : bytes - limits.getMemoryBytes());
        }
    }

    private void ports(YamlValue ports) {
        String mode = service.get("network_mode").text();
        if (!NetworkKeys.isMode(mode)) {
            PortEntry.write(spec, ordered(ports.items().stream().map(port -> PortKeys.read(port, warnings)),
                    Comparator.comparingInt(PortEntry::published)));
        } else if (!ports.items().isEmpty()) {
            warnings.noEffect(ports, mode.equals(BuiltInNetworks.HOST)
                    ? "with network_mode: host the program opens its ports on the node itself"
                    : "with network_mode: none nothing reaches the container");
        }
    }

    private <T> List<T> ordered(Stream<T> items, Comparator<T> order) {
        return (Scalars.truth(service.get(MureExtension.KEY).get(KEEP_ORDER)) ? items : items.sorted(order)).toList();
    }
}
