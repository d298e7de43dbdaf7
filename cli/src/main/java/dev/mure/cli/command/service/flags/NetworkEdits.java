package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.Flags;
import dev.mure.cli.command.ListFlags;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.v1.NetworkAttachment;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/**
 * Applies flag changes to the networks of a service. Adding a network that is already attached replaces its aliases.
 */
final class NetworkEdits implements ListFlags.Rule<NetworkAttachment> {

    private static final String EXPECTED = "the name of a network, or name=NETWORK,alias=NAME";

    /**
     * Returns the changed attachments.
     *
     * @param removed the names of the networks to remove
     */
    @Override
    public List<NetworkAttachment> change(List<NetworkAttachment> networks, List<String> removed, List<String> added,
            String removeFlag, String addFlag, CliEnvironment environment) {
        List<NetworkAttachment> result = new ArrayList<>(networks);
        removed.forEach(name -> result.removeIf(network -> isNamed(network, name)));
        for (String text : added) {
            NetworkAttachment network = parse(addFlag, text);
            result.removeIf(other -> isNamed(other, network.getTarget()));
            result.add(network);
        }
        return result;
    }

    private static NetworkAttachment parse(String flag, String text) {
        if (text.isBlank()) {
            throw Flags.invalid(flag, text, EXPECTED);
        }
        if (text.indexOf('=') < 0) {
            return NetworkAttachment.newBuilder().setTarget(text.strip()).build();
        }
        String name = "";
        TreeSet<String> aliases = new TreeSet<>();
        for (String field : text.split(",", -1)) {
            String[] parts = field.strip().split("=", 2);
            if (parts.length < 2 || parts[1].isEmpty()) {
                throw Flags.invalid(flag, text, EXPECTED);
            }
            switch (parts[0]) {
                case "name" -> name = parts[1];
                case "alias" -> aliases.add(parts[1]);
                default -> throw Flags.invalid(flag, text, EXPECTED);
            }
        }
        if (name.isEmpty()) {
            throw Flags.invalid(flag, text, EXPECTED);
        }
        return NetworkAttachment.newBuilder().setTarget(name).addAllAliases(aliases).build();
    }

    private static boolean isNamed(NetworkAttachment network, String name) {
        return network.getTarget().equalsIgnoreCase(name);
    }

    @Override
    public boolean matchesAny(List<NetworkAttachment> networks, String removed, String removeFlag) {
        return networks.stream().anyMatch(network -> isNamed(network, removed));
    }

    @Override
    public List<String> names(List<NetworkAttachment> networks) {
        return networks.stream().map(NetworkAttachment::getTarget).toList();
    }
}
