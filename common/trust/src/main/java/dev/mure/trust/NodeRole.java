package dev.mure.trust;

import java.util.Optional;
import java.util.stream.Stream;

/** The role that a certificate grants to a node, encoded as its organisational unit. */
public enum NodeRole {

    /** Runs tasks. */
    WORKER("mure-worker"),
    /** Replicates the cluster state, and may also run tasks. */
    MANAGER("mure-manager");

    private final String unit;

    NodeRole(String unit) {
        this.unit = unit;
    }

    /** The organisational unit (OU) in the subject of a certificate. */
    public String unit() {
        return unit;
    }

    static Optional<NodeRole> ofUnit(String unit) {
        return Stream.of(values()).filter(role -> role.unit.equals(unit)).findFirst();
    }
}
