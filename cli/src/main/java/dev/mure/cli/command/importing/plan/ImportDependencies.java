package dev.mure.cli.command.importing.plan;

import com.google.protobuf.ByteString;
import dev.mure.docker.swarm.SwarmNetwork;
import dev.mure.docker.swarm.SwarmService;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.ConfigReference;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.CreateFileRequest;
import dev.mure.v1.CreateNetworkRequest;
import dev.mure.v1.FileKind;
import dev.mure.v1.Label;
import dev.mure.v1.Network;
import dev.mure.v1.SecretReference;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** Plans the networks, configs and secrets that imported services need in Mure. Existing ones are reused. */
public final class ImportDependencies {

    /** Marks the networks that an import created; a rollback removes only these. */
    public static final Label IMPORTED = Label.newBuilder().setKey("mure.imported").setValue("true").build();

    private final SwarmInventory swarm;
    private final MureInventory mure;
    private final PlanFindings findings;
    /** Configs that are already planned, because several steps may use the same config. */
    private final Set<String> plannedConfigs = new HashSet<>();

    ImportDependencies(SwarmInventory swarm, MureInventory mure, PlanFindings findings) {
        this.swarm = swarm;
        this.mure = mure;
        this.findings = findings;
    }

    List<CreateNetworkRequest> networksToCreate(List<SwarmService> services) {
        List<SwarmNetwork> used = services.stream().flatMap(service -> swarm.networksOf(service).stream())
                .filter(SwarmNetwork::isOverlay).distinct().toList();
        used.forEach(this::check);
        // Let Mure choose the subnet: it splits the range into one part per node, for which Swarm's /24 is too small. A
        // free range also avoids conflicts.
        return used.stream().filter(network -> !mure.networks().containsKey(network.name()))
                .map(network -> CreateNetworkRequest.newBuilder()
                        .setName(network.name())
                        .addAllLabels(network.labels())
                        .addLabels(IMPORTED)
                        .setNetwork(network.network().toBuilder().clearSubnet())
                        .build())
                .toList();
    }

    private void check(SwarmNetwork network) {
        String subject = "network " + network.name();
        Network existing = mure.networks().get(network.name());
        if (existing == null) {
            findings.addNote(subject + " gets a different subnet than " + network.network().getSubnet());
        } else if (existing.getInternal() != network.network().getInternal()) {
            findings.addError(subject + " already exists in Mure, and only one of the two is internal: mure network rm "
                    + network.name());
        }
        if (network.ipv6()) {
            findings.addRisk(subject + " will have no IPv6");
        }
        if (network.network().getAttachable()) {
            findings.addNote(subject
                    + ": manually attached containers stay in the swarm's network, and can no longer reach its"
                    + " services");
        }
    }

    List<CreateFileRequest> configsToCreate(List<SwarmService> services) {
        List<CreateFileRequest> missing = new ArrayList<>();
        for (CreateFileRequest config : referencedFiles(services, swarm.configs(),
                container -> container.getConfigsList().stream().map(ConfigReference::getConfigName))) {
            ByteString existing = mure.configs().get(config.getName());
            if (existing == null && plannedConfigs.add(config.getName())) {
                missing.add(config.toBuilder().setKind(FileKind.FILE_KIND_CONFIG).build());
            } else if (existing != null && !existing.equals(config.getData())) {
                findings.addRisk(
                        "config " + config.getName() + " already exists in Mure with different content: mure config rm "
                                + config.getName());
            }
        }
        return missing;
    }

    void checkSecrets(List<SwarmService> services) {
        for (CreateFileRequest secret : referencedFiles(services, swarm.secrets(),
                container -> container.getSecretsList().stream().map(SecretReference::getSecretName))) {
            if (mure.secrets().contains(secret.getName())) {
                findings.addNote("secret " + secret.getName() + ": using the existing secret in Mure");
            } else {
                findings.addError(
                        "secret " + secret.getName() + " can't be read from the swarm: " + createCommand(secret));
            }
        }
    }

    private static String createCommand(CreateFileRequest secret) {
        StringBuilder command = new StringBuilder("mure secret create ");
        for (Label label : secret.getLabelsList()) {
            command.append("--label ").append(ShellQuoting.quote(label.getKey() + "=" + label.getValue())).append(' ');
        }
        if (!secret.getTemplateDriver().isEmpty()) {
            command.append("--template-driver ").append(ShellQuoting.quote(secret.getTemplateDriver())).append(' ');
        }
        return command.append(secret.getName()).append(" FILE").toString();
    }

    private static List<CreateFileRequest> referencedFiles(List<SwarmService> services,
            Map<String, CreateFileRequest> files,
            Function<ContainerSpec, Stream<String>> names) {
        return services.stream().map(service -> service.spec().getTask().getContainer()).flatMap(names).distinct()
                .flatMap(name -> Stream.ofNullable(files.get(name))).toList();
    }
}
