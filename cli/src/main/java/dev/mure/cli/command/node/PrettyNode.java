package dev.mure.cli.command.node;

import dev.mure.docker.DockerText;
import dev.mure.docker.NodeDocument;
import dev.mure.docker.text.ByteSize;
import dev.mure.docker.text.CpuAmount;
import dev.mure.v1.ClosedPort;
import dev.mure.v1.Label;
import dev.mure.v1.Node;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.NodeView;

/** Formats a node for {@code inspect --pretty}: Docker's exact layout, including tabs, for the fields that Mure has. */
final class PrettyNode {
    private PrettyNode() {}

    static String print(NodeView view) {
        Node node = view.getNode();
        StringBuilder text = new StringBuilder();
        text.append("ID:\t\t\t").append(node.getId());
        if (!node.getName().isEmpty()) {
            text.append("\nName:\t\t\t").append(node.getName());
        }
        if (node.getLabelsCount() > 0) {
            text.append("\nLabels:");
            for (Label label : node.getLabelsList()) {
                text.append("\n - ").append(label.getKey());
                if (!label.getValue().isEmpty()) {
                    text.append('=').append(label.getValue());
                }
            }
        }
        text.append("\nHostname:              \t").append(node.getDescription().getHostname());
        text.append("\nJoined at:             \t").append(DockerText.formatUtc(node.getMeta().getCreatedAt()));
        text.append("\nStatus:");
        text.append("\n State:\t\t\t").append(DockerText.capitalize(DockerText.of(node.getState())));
        if (!node.getMessage().isEmpty()) {
            text.append("\n Message:              \t").append(node.getMessage());
        }
        text.append("\n Availability:         \t").append(DockerText.capitalize(DockerText.of(node.getAvailability())));
        if (node.hasManager()) {
            appendManager(text, view);
        }
        if (node.hasDescription()) {
            appendDescription(text, node.getDescription());
        }
        String networkError = node.getDescription().getNetworks().getTrouble();
        for (ClosedPort port : node.getDescription().getClosedPortsList()) {
            text.append("\nClosed Port:\t\t").append(port.getNumber()).append('/')
                    .append(DockerText.of(port.getProtocol())).append(": ").append(port.getReason());
        }
        if (!networkError.isEmpty()) {
            text.append("\nNetworks:\t\tnone: ").append(networkError);
        } else if (node.getMeshNumber() > 0) {
            text.append("\nNetworks:\t\tas number ").append(node.getMeshNumber());
            String routeWarning = NodeDocument.conflictingRoute(node.getDescription().getNetworks());
            text.append(routeWarning.isEmpty() ? "" : ", but ").append(routeWarning);
        }
        return text.append("\n\n").toString();
    }

    private static void appendManager(StringBuilder text, NodeView view) {
        text.append("\nManager Status:");
        text.append("\n Address:\t\t").append(view.getNode().getManager().getGrpcAddress());
        text.append("\n Raft Status:\t\t")
                .append(view.getLeader() || view.getReachable() ? "Reachable" : "Unreachable");
        text.append("\n Leader:\t\t").append(view.getLeader() ? "Yes" : "No");
    }

    private static void appendDescription(StringBuilder text, NodeDescription description) {
        text.append("\nPlatform:");
        text.append("\n Operating System:\t").append(description.getOs());
        text.append("\n Architecture:\t\t").append(description.getArchitecture());
        text.append("\nResources:");
        text.append("\n CPUs:\t\t\t").append(CpuAmount.format(description.getNanoCpus()));
        text.append("\n Memory:\t\t").append(ByteSize.format(description.getMemoryBytes()));
        text.append("\nEngine Version:\t\t").append(description.getEngineVersion());
        if (!description.getTrafficAddress().isEmpty()) {
            text.append("\nTraffic Address:\t").append(description.getTrafficAddress());
        }
        if (description.getImageCleanupPercent() > 0) {
            text.append("\nImage Clean-up:\t\tat ").append(description.getImageCleanupPercent())
                    .append(" % of the engine's disk");
        }
    }
}
