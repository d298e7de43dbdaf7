package dev.mure.trust;

import java.util.Optional;
import java.util.stream.Stream;

/** The role that a certificate grants to an operator, encoded as its organisational unit. */
public enum OperatorRole {

    /** May use the whole Control API. */
    ADMIN("mure-admin"),
    /** May read everything except secrets, and change nothing. */
    READ_ONLY("mure-read-only"),
    /** May deploy the stack that the cluster's record of the certificate names. */
    DEPLOY("mure-deploy");

    private final String unit;

    OperatorRole(String unit) {
        this.unit = unit;
    }

    /** The organisational unit (OU) in the subject of a certificate. */
    public String unit() {
        return unit;
    }

    static Optional<OperatorRole> ofUnit(String unit) {
        return Stream.of(values()).filter(role -> role.unit.equals(unit)).findFirst();
    }
}
