package dev.mure.client.outcome;

import dev.mure.v1.Explanation;
import dev.mure.v1.Urgency;

/** Decides which findings fail {@code mure explain --check} and raise the Prometheus alert. */
public final class ProblemRule {
    /** Every round of reboots may leave replicas on one node, and they all run. */
    private static final String PILED_REPLICAS = "replicas-not-spread";

    private ProblemRule() {}

    /** True unless the finding is a note, or reports piled replicas. */
    public static boolean isProblem(Explanation finding) {
        return finding.getUrgency() != Urgency.URGENCY_NOTE && !finding.getCause().equals(PILED_REPLICAS);
    }
}
