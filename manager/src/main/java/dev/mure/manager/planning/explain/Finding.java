package dev.mure.manager.planning.explain;

import dev.mure.v1.Explanation.Subject;
import dev.mure.v1.Urgency;
import java.util.List;

/**
 * An object that is not in its desired state, and the cause.
 *
 * @param id the id of the service, node or task; empty for the cluster
 * @param name for example {@code web.2}
 * @param others the names of further slots of the service that have the same problem
 */
record Finding(Subject subject, String id, String name, Cause cause, Urgency urgency, List<String> others) {

    Finding {
        others = List.copyOf(others);
    }

    Finding(Subject subject, String id, String name, Cause cause) {
        this(subject, id, name, cause, Urgencies.of(cause), List.of());
    }
}
