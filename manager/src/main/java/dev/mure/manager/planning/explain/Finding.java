package dev.mure.manager.planning.explain;

import dev.mure.v1.Explanation.Subject;
import dev.mure.v1.Urgency;
import java.util.List;

/**
 * Something that is not as wanted.
 *
 * @param id of the service, node or task; empty for the cluster
 * @param name for example {@code web.2}
 * @param others further slots of the service with the same trouble
 */
record Finding(Subject subject, String id, String name, Cause cause, Urgency urgency, List<String> others) {

    Finding {
        others = List.copyOf(others);
    }

    Finding(Subject subject, String id, String name, Cause cause) {
        this(subject, id, name, cause, Urgencies.of(cause), List.of());
    }
}
