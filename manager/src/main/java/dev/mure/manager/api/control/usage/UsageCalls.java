package dev.mure.manager.api.control.usage;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.api.control.ObjectLookup;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.GetUsageRequest;
import dev.mure.v1.GetUsageResponse;
import dev.mure.v1.Task;
import java.util.List;

/**
 * Control API handler for the resource usage of tasks. The state only determines which nodes to query, so it may be
 * stale and no leader is needed.
 */
public final class UsageCalls implements ControlMethods.Subject {

    /** Keeps a response below 4 MiB even with names of maximum length. */
    private static final int MOST_TASKS = 10_000;

    private final AppliedState state;
    private final UsageQuery survey;

    public UsageCalls(AppliedState state, UsageQuery survey) {
        this.state = state;
        this.survey = survey;
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.answer(ControlGrpc.getGetUsageMethod(), request -> {
            try {
                return usage(request);
            } catch (InterruptedException e) {
                throw Statuses.interrupted();
            }
        });
    }

    private GetUsageResponse usage(GetUsageRequest request) throws RejectedException, InterruptedException {
        if (request.getService().isEmpty() && request.getNode().isEmpty()) {
            return survey.ofAll().sums();
        }
        ClusterState now = state.current();
        UsageReport report = survey.of(now, tasks(request, now));
        return report.sums().toBuilder().addAllTasks(report.tasks().limit(MOST_TASKS).toList()).build();
    }

    private static List<Task> tasks(GetUsageRequest request, ClusterState now) throws RejectedException {
        if (request.getNode().isEmpty()) {
            return now.tasksOfService(ObjectLookup.service(now, request.getService()).getId());
        }
        List<Task> there = now.tasksOnNode(ObjectLookup.node(now, request.getNode()).getId());
        if (request.getService().isEmpty()) {
            return there;
        }
        String serviceId = ObjectLookup.service(now, request.getService()).getId();
        return there.stream().filter(task -> task.getServiceId().equals(serviceId)).toList();
    }
}
