package dev.mure.manager.planning.explain.model;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Explanation;
import dev.mure.v1.Explanation.Subject;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.Urgency;
import java.util.List;

/**
 * An object that is not in its desired state, and the cause.
 *
 * @param id the id of the service, node or task; empty for the cluster
 * @param name for example {@code web.2}
 * @param others the names of further slots of the service that have the same problem
 */
public record Finding(Subject subject, String id, String name, Cause cause, Urgency urgency, List<String> others) {

    public Finding {
        others = List.copyOf(others);
    }

    public Finding(Subject subject, String id, String name, Cause cause) {
        this(subject, id, name, cause, cause.urgency(), List.of());
    }

    public static Finding ofCluster(Cause cause) {
        return new Finding(Subject.CLUSTER, "", "cluster", cause);
    }

    public static Finding of(Node node, Cause cause) {
        return new Finding(Subject.NODE, node.getId(), node.getName(), cause);
    }

    public static Finding of(Service service, Cause cause) {
        return new Finding(Subject.SERVICE, service.getId(), service.getName(), cause);
    }

    public Finding asNote() {
        return new Finding(subject, id, name, cause, Urgency.URGENCY_NOTE, others);
    }

    public Explanation render(ClusterState state) {
        Explanation.Builder explanation = cause.describe();
        if (explanation.getKey().isEmpty()) {
            explanation.setKey(ProblemKeys.defaultKey(state, this));
        }
        return explanation.setSubject(subject).setId(id).setName(name).addAllOthers(others).setUrgency(urgency).build();
    }
}
