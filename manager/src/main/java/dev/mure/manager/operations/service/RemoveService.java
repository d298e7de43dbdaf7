package dev.mure.manager.operations.service;

import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.operations.domain.ProtectionWarnings;
import dev.mure.manager.planning.service.KeptLogs;
import dev.mure.manager.planning.service.ServiceLogins;
import dev.mure.manager.planning.stop.StopGate;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.RemoveServiceResponse;
import dev.mure.v1.Service;
import dev.mure.v1.StopCause;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Marks a service as removed, which frees its name immediately, and sets its tasks' desired state to REMOVE. Tasks
 * beyond the first few hundred are left to the planners, which remove them in batches. Its one-off tasks go with it.
 *
 * @param keepsLogs true for a rollback, whose cause is in these logs
 */
public record RemoveService(String reference, boolean keepsLogs) implements Decision<RemoveServiceResponse> {

    private static final int MAX_TASKS_PER_TRANSACTION = 500;

    public RemoveService(String reference) {
        this(reference, false);
    }

    @Override
    public DecisionResult<RemoveServiceResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        Service service = ObjectLookup.service(pending, reference);
        List<Mutation> mutations = new ArrayList<>();
        mutations.add(Mutation.newBuilder().setPutService(service.toBuilder().setRemoved(true)).build());
        pending.tasksOfService(service.getId()).stream()
                .filter(task -> task.getDesired().getState() != TaskState.TASK_STATE_REMOVE)
                .limit(MAX_TASKS_PER_TRANSACTION)
                .map(RemoveService::remove)
                .forEach(mutations::add);
        for (Service run : pending.services()) {
            if (!run.getRemoved() && run.getOneOff().getServiceId().equals(service.getId())) {
                mutations.addAll(new RemoveService(run.getId()).decide(pending, nowMillis).mutations());
            }
        }
        mutations.addAll(keepsLogs
                ? KeptLogs.keep(pending, service)
                : KeptLogs.discard(pending, earlier -> earlier.getName().equals(service.getName())));
        mutations.addAll(ServiceLogins.removeAll(pending, service.getId()));
        return new DecisionResult<>(mutations, Optional.empty(),
                RemoveServiceResponse.newBuilder().setId(service.getId()).setIndex(pending.index() + 1)
                        .addAllWarnings(ProtectionWarnings.of(pending, mutations)).build());
    }

    private static Mutation remove(Task task) {
        return StopGate.atOnce(StopCause.STOP_CAUSE_REMOVAL, task, TaskState.TASK_STATE_REMOVE).toMutation();
    }
}
