package dev.mure.spec;

import dev.mure.v1.HealthConfig;
import java.util.Set;

/** Interprets the health check of a spec. */
public final class HealthChecks {

    private static final Set<String> COMMAND_KINDS = Set.of("CMD", "CMD-SHELL");

    private HealthChecks() {}

    /** True if the check runs its own command. Engines treat an unknown kind like {@code NONE}. */
    public static boolean hasCommand(HealthConfig health) {
        return health.getTestCount() > 1 && COMMAND_KINDS.contains(health.getTest(0));
    }
}
