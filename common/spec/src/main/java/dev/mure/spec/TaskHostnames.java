package dev.mure.spec;

import dev.mure.v1.Node;
import java.util.Collection;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;

/**
 * Decides which host names of tasks resolve in networks. A task with {@code hostname: mail.example.com} or
 * {@code {{.Node.Hostname}}} must not receive the traffic for the real owner of that name.
 *
 * @param nodeNames the nodes' names and host names, in lower case and without their domains
 */
public record TaskHostnames(Set<String> nodeNames) {

    public static TaskHostnames of(Collection<Node> nodes) {
        Set<String> names = new HashSet<>();
        for (Node node : nodes) {
            names.add(firstLabel(node.getName()));
            names.add(firstLabel(node.getDescription().getHostname()));
        }
        return new TaskHostnames(names);
    }

    /** True if a host name, with its templates expanded, resolves to its task. */
    public boolean resolves(String hostname) {
        String name = hostname.toLowerCase(Locale.ROOT);
        return !name.isEmpty() && !name.contains(".") && !name.equals("localhost") && !nodeNames.contains(name);
    }

    private static String firstLabel(String name) {
        return name.split("\\.", 2)[0].toLowerCase(Locale.ROOT);
    }
}
