package dev.mure.cli.command.importing.plan;

import dev.mure.docker.TaggedImage;
import dev.mure.v1.Arrival;
import dev.mure.v1.ConfigReference;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.Node;
import dev.mure.v1.Placement;
import dev.mure.v1.PlacementPreference;
import dev.mure.v1.SecretReference;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.TaskSpec;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Translates a swarm service into the request that creates it in Mure: replaces swarm ids with names, and pins the
 * exact image that is running.
 */
final class ServiceTranslator {

    private static final Pattern CONSTRAINT = Pattern.compile("\\s*([^\\s=!]+)\\s*([=!]=)\\s*(.*?)\\s*");
    private static final String ENGINE_LABEL = "engine.labels.";

    private final SwarmInventory swarm;
    private final NodeMapping nodeMapping;
    private final PlanFindings findings;

    ServiceTranslator(SwarmInventory swarm, NodeMapping nodeMapping, PlanFindings findings) {
        this.swarm = swarm;
        this.nodeMapping = nodeMapping;
        this.findings = findings;
    }

    CreateServiceRequest translate(ServiceMove move) {
        CreateServiceRequest.Builder request = CreateServiceRequest.newBuilder().setSpec(move.service().spec());
        Arrival.Builder arrival = request.getArrivalBuilder().setSwarmServiceId(move.service().id());
        move.nodeIds().forEach(node -> nodeMapping.mureNode(node).map(Node::getId).ifPresent(arrival::addNodeIds));
        ServiceSpec.Builder spec = request.getSpecBuilder();
        // The count is lower than in the swarm only if the service has run to completion, or if the plan has an error
        // that explains it.
        if (spec.hasReplicatedJob()) {
            spec.clearUpdate().clearRollback().getReplicatedJobBuilder().setTotalCompletions(arrival.getNodeIdsCount());
        } else if (spec.hasReplicated()) {
            spec.getReplicatedBuilder().setReplicas(arrival.getNodeIdsCount());
        }
        TaskSpec.Builder task = spec.getTaskBuilder().clearForceUpdate();
        task.getNetworksBuilderList().forEach(network -> network.setTarget(swarm.network(network.getTarget()).name()));
        translatePlacement(spec.getName(), task.getPlacementBuilder());
        ContainerSpec.Builder container = task.getContainerBuilder();
        container.getSecretsBuilderList().forEach(SecretReference.Builder::clearSecretId);
        container.getConfigsBuilderList().forEach(ConfigReference.Builder::clearConfigId);
        TaggedImage image = TaggedImage.of(container.getImage());
        container.setImage(image.name());
        return request.setImageChoice(image.choice()).setImageDigest(image.digest()).build();
    }

    private void translatePlacement(String service, Placement.Builder placement) {
        for (int i = 0; i < placement.getConstraintsCount(); i++) {
            placement.setConstraints(i, translateConstraint(service, placement.getConstraints(i)));
        }
        for (PlacementPreference.Builder preference : placement.getPreferencesBuilderList()) {
            preference.getSpreadBuilder()
                    .setSpreadDescriptor(translateKey(preference.getSpread().getSpreadDescriptor()));
        }
    }

    private String translateConstraint(String service, String text) {
        Matcher parts = CONSTRAINT.matcher(text);
        if (!parts.matches()) {
            return text;
        }
        String key = translateKey(parts.group(1));
        String value = switch (key.toLowerCase(Locale.ROOT)) {
            case "node.id" -> nodeMapping.mureNode(parts.group(3)).map(Node::getId).orElse(parts.group(3));
            case "node.hostname" -> nodeMapping.translateHostname(parts.group(3));
            default -> parts.group(3);
        };
        if (key.equals(parts.group(1)) && value.equalsIgnoreCase(parts.group(3))) {
            return text;
        }
        String translated = key + parts.group(2) + value;
        findings.addNote(
                service + ": the constraint " + text + " becomes " + translated + "; update your files to match");
        return translated;
    }

    private static String translateKey(String key) {
        return key.toLowerCase(Locale.ROOT).startsWith(ENGINE_LABEL)
                ? "node.labels." + NodeMapping.ENGINE_LABEL_PREFIX + key.substring(ENGINE_LABEL.length())
                : key;
    }
}
