package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.docker.text.Capabilities;
import dev.mure.v1.ContainerSpec;
import java.util.Set;
import java.util.TreeSet;

/**
 * The flags for a task's Linux capabilities. As in Docker, the two flags cancel each other in an update: adding a
 * dropped capability restores the default, and only adding it again grants it. {@code RESET} clears the flag's earlier
 * values.
 */
final class CapabilityFlags {
    private static final String ADD = "--cap-add";
    private static final String DROP = "--cap-drop";

    private CapabilityFlags() {}

    static void declare(FlagSpecs specs) {
        specs.list(ADD, "CAPABILITY",
                "Add a Linux capability, for example NET_ADMIN, or ALL. May be repeated.")
                .list(DROP, "CAPABILITY", "Drop a Linux capability, or ALL. May be repeated.");
    }

    static void apply(Flags flags, ContainerSpec.Builder container) {
        if (!flags.has(ADD) && !flags.has(DROP)) {
            return;
        }
        Set<String> toAdd = Capabilities.normalize(flags.values(ADD));
        Set<String> toDrop = Capabilities.normalize(flags.values(DROP));
        Set<String> added = new TreeSet<>(container.getCapabilityAddList());
        Set<String> dropped = new TreeSet<>(container.getCapabilityDropList());
        if (toAdd.remove(Capabilities.RESET)) {
            added.clear();
        }
        if (toDrop.remove(Capabilities.RESET)) {
            dropped.clear();
        }
        toDrop.removeAll(toAdd);
        Set<String> cancelledDrops = intersection(toAdd, dropped);
        Set<String> cancelledAdds = intersection(toDrop, added);
        dropped.removeAll(toAdd);
        added.removeAll(toDrop);
        toAdd.removeAll(cancelledDrops);
        toDrop.removeAll(cancelledAdds);
        added.addAll(toAdd);
        dropped.addAll(toDrop);
        container.clearCapabilityAdd().addAllCapabilityAdd(Capabilities.collapseAll(added))
                .clearCapabilityDrop().addAllCapabilityDrop(Capabilities.collapseAll(dropped));
    }

    private static Set<String> intersection(Set<String> first, Set<String> second) {
        Set<String> result = new TreeSet<>(first);
        result.retainAll(second);
        return result;
    }
}
