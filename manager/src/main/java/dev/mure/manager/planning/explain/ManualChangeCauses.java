package dev.mure.manager.planning.explain;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.stack.ChangedServices;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ChangedService;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Service;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.Optional;

/** Notes that a stack differs from its last deployment. */
final class ManualChangeCauses {

    private ManualChangeCauses() {}

    static Optional<Cause> of(ClusterState state, NamedObject stack) {
        return note(stack, ChangedServices.of(state, stack));
    }

    /** Names only the changes of one service. */
    static Optional<Cause> of(ClusterState state, NamedObject stack, Service service) {
        return note(stack, ChangedServices.of(state, stack).stream()
                .filter(changed -> changed.getName().equals(service.getName())).toList());
    }

    private static Optional<Cause> note(NamedObject stack, List<ChangedService> changed) {
        if (changed.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new Cause(ProblemKind.CHANGED_BY_HAND, Urgency.URGENCY_NOTE,
                "was changed by hand since its last deployment",
                () -> new Advice("put what should stay into the compose files, and deploy them; an export has the"
                        + " current settings", "mure stack export " + stack.getName()))
                .addDetails(() -> Cause.truncate(changed, ChangedServices::describe)));
    }
}
