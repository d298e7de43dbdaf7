package dev.mure.manager.api.control.usage;

import dev.mure.manager.api.common.AppliedState;
import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.control.ControlMethods;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.GetTrafficRequest;
import dev.mure.v1.GetTrafficResponse;
import dev.mure.v1.GetUsageRequest;
import dev.mure.v1.GetUsageResponse;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.Collection;
import java.util.List;

/**
 * Control API handler for the resource usage of tasks and the requests to domains. The state only determines which
 * nodes to query, so it may be stale and no leader is needed.
 */
public final class UsageCalls implements ControlMethods.MethodGroup {

    /** Keeps a response below 4 MiB even with names of maximum length. */
    private static final int MAX_TASKS = 10_000;

    private final AppliedState state;
    private final UsageQuery usageQuery;
    private final TrafficQuery trafficQuery;

    public UsageCalls(AppliedState state, UsageQuery usageQuery, TrafficQuery trafficQuery) {
        this.state = state;
        this.usageQuery = usageQuery;
        this.trafficQuery = trafficQuery;
    }

    @Override
    public void addTo(ControlMethods methods) {
        methods.unary(ControlGrpc.getGetUsageMethod(), request -> {
            try {
                return usage(request);
            } catch (InterruptedException e) {
                throw Statuses.interrupted();
            }
        });
        methods.unary(ControlGrpc.getGetTrafficMethod(), request -> {
            try {
                return traffic(request);
            } catch (InterruptedException e) {
                throw Statuses.interrupted();
            }
        });
    }

    private GetTrafficResponse traffic(GetTrafficRequest request) throws RejectedException, InterruptedException {
        ClusterState snapshot = state.current();
        Collection<Service> services = request.getService().isEmpty()
                ? snapshot.services()
                : List.of(ObjectLookup.service(snapshot, request.getService()));
        return trafficQuery.report(snapshot, services).byRevision();
    }

    private GetUsageResponse usage(GetUsageRequest request) throws RejectedException, InterruptedException {
        if (request.getService().isEmpty() && request.getNode().isEmpty()) {
            return usageQuery.measureAll().totals();
        }
        ClusterState snapshot = state.current();
        UsageReport report = usageQuery.measure(snapshot, selectTasks(request, snapshot),
                request.getNode().isEmpty() ? List.of() : List.of(ObjectLookup.node(snapshot, request.getNode())));
        return report.totals().toBuilder().addAllTasks(report.tasks().limit(MAX_TASKS).toList()).build();
    }

    private static List<Task> selectTasks(GetUsageRequest request, ClusterState snapshot) throws RejectedException {
        if (request.getNode().isEmpty()) {
            return snapshot.tasksOfService(ObjectLookup.service(snapshot, request.getService()).getId());
        }
        List<Task> onNode = snapshot.tasksOnNode(ObjectLookup.node(snapshot, request.getNode()).getId());
        if (request.getService().isEmpty()) {
            return onNode;
        }
        String serviceId = ObjectLookup.service(snapshot, request.getService()).getId();
        return onNode.stream().filter(task -> task.getServiceId().equals(serviceId)).toList();
    }
}
