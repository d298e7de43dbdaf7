package dev.mure.manager.planning.node;

import dev.mure.manager.state.store.NodeConditions;
import dev.mure.spec.placement.Constraints;
import dev.mure.spec.placement.Platforms;
import dev.mure.spec.placement.RequiredDevices;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import java.util.Optional;

/** Selects the nodes that a revision is meant for, whatever their state and load. Parsed once for all nodes. */
public record NodeSelector(Constraints constraints, Platforms platforms, RequiredDevices devices) {

    public static NodeSelector of(Revision revision) {
        return new NodeSelector(Constraints.of(revision.getTask().getPlacement()), Platforms.of(revision),
                RequiredDevices.of(revision));
    }

    /** Checks all but the devices, which are unknown right after an agent starts. */
    public Optional<PlacementFailure> checkPlacement(Node node) {
        return constraints.isMetBy(node)
                ? PlacementFailure.PLATFORM.unless(platforms.isMetBy(node))
                : Optional.of(PlacementFailure.CONSTRAINTS);
    }

    public Optional<PlacementFailure> checkDevices(Node node) {
        return PlacementFailure.DEVICE.unless(devices.isMetBy(node));
    }

    /** True if a global service's slot may stay on the node, as far as the revision is concerned. */
    public boolean mayKeepSlot(Node node) {
        return checkPlacement(node).isEmpty() && !devices.isKnownToBeUnmetBy(node);
    }

    /** True if the node is due a slot of a global service now. */
    public boolean mayGetSlot(Node node) {
        return HeldNodes.isReadyAndNotHeld(node) && node.hasDescription() && NodeConditions.isActive(node)
                && check(node).isEmpty();
    }

    public Optional<PlacementFailure> check(Node node) {
        return checkPlacement(node).or(() -> checkDevices(node));
    }
}
