package dev.mure.manager.operations.stack;

import dev.mure.docker.StackLabel;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.v1.Node;
import dev.mure.v1.ServiceSpec;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * The network that every stack gets for its services, whether or not they need it. If no node supports networks, as
 * with the process runtime, the services would wait for it forever, so they run without it instead.
 *
 * @param name the network's name; empty if the service is not attached to it
 */
public record DefaultNetwork(Optional<String> name) {

    /** Returns the default network of a service. */
    public static DefaultNetwork of(ServiceSpec spec) {
        return new DefaultNetwork(StackLabel.stackOf(spec.getLabelsList())
                .map(stack -> stack + "_default")
                .filter(TaskNetworks.of(spec.getTask())::contains));
    }

    /**
     * Returns this network if no node supports networks, so that the service has to run without it; otherwise returns
     * no network.
     */
    public DefaultNetwork ifUnsupportedOn(Collection<Node> nodes) {
        return new DefaultNetwork(name.filter(_ -> !nodes.isEmpty() && nodes.stream()
                .map(Node::getDescription)
                .noneMatch(
                        description -> description.hasNetworks() && description.getNetworks().getTrouble().isEmpty())));
    }

    public ServiceSpec removeFrom(ServiceSpec spec) {
        if (name.isEmpty()) {
            return spec;
        }
        ServiceSpec.Builder builder = spec.toBuilder();
        builder.getTaskBuilder().clearNetworks().addAllNetworks(spec.getTask().getNetworksList()
                .stream()
                .filter(attachment -> !attachment.getTarget().equals(name.get()))
                .toList());
        return builder.build();
    }

    /** Returns the warning for the user; empty if there is no network to drop. */
    public List<String> warning() {
        return name.map(network -> network
                + ": no node supports networks, so the services of this stack can't find each other by name")
                .map(List::of)
                .orElse(List.of());
    }
}
