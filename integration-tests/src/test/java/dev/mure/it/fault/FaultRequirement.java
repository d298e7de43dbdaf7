package dev.mure.it.fault;

import dev.mure.it.cluster.NamespaceNetwork;
import dev.mure.lab.SmallDisk;
import dev.mure.lab.SteppedClock;
import dev.mure.lab.internal.LoopDisk;
import java.util.EnumSet;
import java.util.Set;

/** A host capability that some faults require. */
public enum FaultRequirement {

    HOSTS("hosts of their own for the nodes, which need root and iproute2"),
    LOSS("packets that can be lost, which need iptables"),
    THROTTLE("links that can be slowed down, which need a kernel with the scheduler tbf"),
    DELAY("packets that can be delayed, which need iptables and a C compiler"),
    RESET("connections that can be reset, which need a kernel with CONFIG_INET_DIAG_DESTROY"),
    DISKS("small disks, which need root and tmpfs"),
    FILE_SYSTEMS("disks that can hang and fail, which need root, loop devices, e2fsprogs and Perl"),
    CLOCKS("clocks that can be set, which need amd64 or aarch64 and a /tmp without noexec");

    private final String description;

    FaultRequirement(String description) {
        this.description = description;
    }

    /** Returns true if this host meets the requirement. */
    public boolean isAvailable() {
        return switch (this) {
            case HOSTS -> NamespaceNetwork.isSupported();
            case LOSS -> NamespaceNetwork.canDropPackets();
            case THROTTLE -> NamespaceNetwork.canThrottle();
            case DELAY -> NamespaceNetwork.canDelay();
            case RESET -> NamespaceNetwork.canResetConnections();
            case DISKS -> SmallDisk.isPossible();
            case FILE_SYSTEMS -> LoopDisk.isPossible();
            case CLOCKS -> SteppedClock.isPossible();
        };
    }

    /** Returns all requirements that this host meets. */
    public static Set<FaultRequirement> available() {
        Set<FaultRequirement> available = EnumSet.noneOf(FaultRequirement.class);
        for (FaultRequirement requirement : values()) {
            if (requirement.isAvailable()) {
                available.add(requirement);
            }
        }
        return available;
    }

    /** Returns a human-readable description. */
    @Override
    public String toString() {
        return description;
    }
}
