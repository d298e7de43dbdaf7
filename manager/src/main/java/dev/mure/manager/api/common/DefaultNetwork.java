package dev.mure.manager.api.common;

import dev.mure.docker.StackLabel;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.v1.Node;
import dev.mure.v1.ServiceSpec;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * The network that each stack gets for its services, whether they need it or not. Where no node can take part in
 * networks, as with plain processes, they would wait for it for ever, and run without it instead.
 *
 * @param name of the network; empty if the service has no such attachment
 */
public record DefaultNetwork(Optional<String> name) {

    /** That of a service. */
    public static DefaultNetwork of(ServiceSpec spec) {
        return new DefaultNetwork(StackLabel.in(spec.getLabelsList())
                .map(stack -> stack + "_default")
                .filter(TaskNetworks.of(spec.getTask())::contains));
    }

    /** This one if the service has to do without it, else none. */
    public DefaultNetwork ifMissingOn(Collection<Node> nodes) {
        return new DefaultNetwork(name.filter(_ -> !nodes.isEmpty() && nodes.stream()
                .map(Node::getDescription)
                .noneMatch(machine -> machine.hasNetworks() && machine.getNetworks().getTrouble().isEmpty())));
    }

    public ServiceSpec without(ServiceSpec spec) {
        if (name.isEmpty()) {
            return spec;
        }
        ServiceSpec.Builder without = spec.toBuilder();
        without.getTaskBuilder().clearNetworks().addAllNetworks(spec.getTask().getNetworksList()
                .stream()
                .filter(attachment -> !attachment.getTarget().equals(name.get()))
                .toList());
        return without.build();
    }

    /** For the user, if there is something to say. */
    public List<String> warning() {
        return name.map(network -> network
                + ": no node can take part in networks, so the services of this stack don't find each other by name")
                .map(List::of)
                .orElse(List.of());
    }
}
