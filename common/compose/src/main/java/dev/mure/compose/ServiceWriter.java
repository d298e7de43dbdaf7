package dev.mure.compose;

import com.google.protobuf.Message;
import dev.mure.docker.HostText;
import dev.mure.docker.PortEntry;
import dev.mure.docker.StackLabel;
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
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Says a service with the keys of Compose as far as they go. Then that is read again, and whatever came out differently is put right under
 * {@code x-mure}: so no field can get lost, not even one that is added to the schema later.
 */
final class ServiceWriter {
    private static final Value EMPTY = Value.of(Map.of());
    /** Lists of a container that their keys can't always say, for example in another order. */
    private static final Map<String, String> KEYS_OF_LISTS = Map.of("env", "environment", "hosts", "extra_hosts",
            "ulimits", "ulimits", "capability_add", "cap_add", "capability_drop", "cap_drop");

    private final String name;
    private final ServiceSpec spec;
    private final ContainerSpec container;
    private final Declarations declarations;

    ServiceWriter(String name, ServiceSpec spec, Declarations declarations) {
        this.name = name;
        this.spec = ShortSpec.of(spec);
        this.container = this.spec.getTask().getContainer();
        this.declarations = declarations;
    }

    Value write() {
        Value service = longForm();
        return (rest(service).parts().isEmpty() ? service : extended(service))
                .withAny("ports", service.get("ports").mapItems(ServiceWriter::shortPort))
                .withAny("volumes", service.get("volumes").mapItems(ServiceWriter::shortMount))
                .withAny("secrets", service.get("secrets").mapItems(ServiceWriter::shortFile))
                .withAny("configs", service.get("configs").mapItems(ServiceWriter::shortFile))
                .withAny("networks", Forms.listedIfBare(service.get("networks")));
    }

    private Value extended(Value plain) {
        Value service = plain;
        Value ordered = service.with(Extension.KEY, EMPTY.with(ServiceReader.KEEP_ORDER, EMPTY.asBare(true)));
        if (!rest(ordered).equals(rest(service))) {
            service = ordered;
        }
        // Nobody is to edit a key that has no effect.
        for (String field : rest(service).get("task").get("container").entries().keySet()) {
            service = service.without(KEYS_OF_LISTS.getOrDefault(field, ""));
        }
        return service
                .withAny(Extension.KEY, Forms.mergeEntries(service.get(Extension.KEY), rest(service), _ -> Forms.ANY));
    }

    /** What is still to be said. */
    private Value rest(Value service) {
        Errors errors = new Errors();
        ServiceSpec read = new ServiceReader(service, declarations.namespace(), errors).read(name, false);
        errors.throwIfAny();
        return Extension.between(ShortSpec.of(read), spec);
    }

    private Value longForm() {
        Value service = ServiceKeys.KEYS.write(spec);
        Map<String, Value> ulimits = new LinkedHashMap<>();
        container.getUlimitsList().forEach(limit -> ulimits.put(limit.getName(),
                EMPTY.with("soft", EMPTY.asBare(limit.getSoft())).with("hard", EMPTY.asBare(limit.getHard()))));
        return withNetworks(service)
                .withAny("labels", service.get("labels").without(StackLabel.KEY))
                .withAny("deploy", deploy(service.get("deploy")))
                .withAny("environment", Forms.pairs(list(container.getEnvList(), Value::of)).filter(Value::isGiven))
                .withAny("ports", list(PortEntry.of(spec), port -> Ports.longForm(EMPTY, port)))
                .withAny("volumes", list(container.getMountsList(), this::mount))
                .withAny("secrets", list(container.getSecretsList(),
                        secret -> exact(file(TaskFiles.SECRETS, secret.getSecretName(), secret.getFile()),
                                TaskFiles::secret, secret)))
                .withAny("configs", list(container.getConfigsList(),
                        config -> exact(file(TaskFiles.CONFIGS, config.getConfigName(), config.getFile()),
                                TaskFiles::config, config)))
                .withAny("extra_hosts",
                        Value.of(container.getHostsList().stream().filter(line -> line.matches("[\\w.:-]+ [\\w. -]+"))
                                .map(HostText::print).map(Value::of).toList()))
                .withAny("ulimits", Value.of(ulimits));
    }

    private Value deploy(Value fields) {
        Value deploy = fields
                .withAny("labels", fields.get("labels").without(StackLabel.KEY).without(ServiceReader.IMAGE_LABEL))
                .withAny("placement",
                        fields.get("placement").withAny("preferences", list(
                                spec.getTask().getPlacement().getPreferencesList(),
                                preference -> EMPTY.with("spread", preference.getSpread().getSpreadDescriptor()))));
        if (spec.getReplicatedJob().hasTotalCompletions()) {
            deploy = deploy.with("replicas", EMPTY.asBare(spec.getReplicatedJob().getTotalCompletions()));
        }
        return switch (spec.getModeCase()) {
            case REPLICATED, MODE_NOT_SET -> deploy;
            case GLOBAL -> deploy.with("mode", "global");
            case REPLICATED_JOB -> deploy.with("mode", "replicated-job");
            case GLOBAL_JOB -> deploy.with("mode", "global-job");
        };
    }

    private Value withNetworks(Value service) {
        Map<String, Value> networks = new LinkedHashMap<>();
        for (NetworkAttachment network : spec.getTask().getNetworksList()) {
            if (Networks.isMode(network.getTarget()) && PortEntry.of(spec).isEmpty()) {
                return service.with("network_mode", network.getTarget());
            }
            List<String> aliases = new ArrayList<>(network.getAliasesList());
            boolean usual = aliases.remove(name) || BuiltInNetworks.contains(network.getTarget());
            networks.put(declarations.used("networks", network.getTarget()), usual
                    ? EMPTY.withAny("aliases", list(aliases, Value::of))
                    : EMPTY.with(Extension.KEY, EMPTY.with("aliases", list(aliases, Value::of))));
        }
        return networks.equals(Map.of(Networks.DEFAULT, EMPTY))
                ? service
                : service.withAny("networks", Value.of(networks));
    }

    private Value mount(Mount mount) {
        Value value = Mounts.KEYS.write(mount);
        if (mount.getTmpfsOptions().getSizeBytes() != 0) {
            // Docker takes no unit there.
            value = value.with("tmpfs",
                    value.get("tmpfs").with("size", EMPTY.asBare(mount.getTmpfsOptions().getSizeBytes())));
        }
        if (mount.getType() == Mount.Type.VOLUME && !mount.getSource().isEmpty()) {
            Value volume = Mounts.DECLARATION.write(mount.getVolumeOptions());
            value = value.with("source", volume.parts().isEmpty()
                    ? declarations.used("volumes", mount.getSource())
                    : declarations.own("volumes", mount.getSource(), volume));
        }
        return exact(value, Mounts::read, mount);
    }

    private Value file(String section, String whole, FileTarget file) {
        String key = declarations.used(section, whole);
        Map<String, String> usual = Map.of("target", key, "uid", "0", "gid", "0", "mode", "0444");
        return TaskFiles.KEYS.ordered(TaskFiles.KEYS.write(file)
                .mapEntries((field, value) -> value.text().equals(usual.get(field)) ? Value.NOTHING : value)
                .with("source", key));
    }

    /** An entry of a list with an {@code x-mure} of its own, if it needs one. */
    private Value exact(Value entry, BiFunction<Value, Namespace, Message> reader, Message wanted) {
        return entry.withAny(Extension.KEY, Extension.between(reader.apply(entry, declarations.namespace()), wanted));
    }

    private static Value shortPort(Value port) {
        if (port.has(Extension.KEY) || port.get("mode").text().equals("host")) {
            return port;
        }
        String address = port.get("host_ip").text();
        String text = (address.contains(":") ? '[' + address + ']' : address) + ':' + port.get("published").text() + ':'
                + port.get("target").text() + '/' + port.get("protocol").text();
        return Value.of(text.replaceAll("^:+|/tcp$", ""));
    }

    private static Value shortMount(Value mount) {
        String text = mount.get("source").text() + ':' + mount.get("target").text();
        boolean simple = Set.of("type", "source", "target", "read_only").containsAll(mount.entries().keySet())
                && !mount.get("type").text().equals("tmpfs")
                && text.matches(mount.get("type").text().equals("bind") ? "/[^:]*:/[^:]*" : "\\w[^:]+:/[^:]*");
        return simple ? Value.of(text + (mount.has("read_only") ? ":ro" : "")) : mount;
    }

    private static Value shortFile(Value file) {
        return file.parts().size() == 1 ? file.get("source") : file;
    }

    private static <T> Value list(List<T> items, Function<T, Value> writer) {
        return Value.of(items.stream().map(writer).toList());
    }
}
