package dev.mure.manager.operations.service;

import dev.mure.manager.planning.CurrentSpec;
import dev.mure.manager.state.spec.TargetPorts;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.Mutation;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.TargetPort;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/** Records a service's target ports in its revisions. */
final class TargetRecords {

    private TargetRecords() {}

    /**
     * Records the service's targets in the revisions that run with them: the current one, and older ones whose tasks
     * are up to date, as after a change of placement.
     */
    static List<Mutation> refresh(ClusterState state, Service service) {
        List<TargetPort> entries = TargetPorts.of(service.getEndpoint()).entries();
        CurrentSpec current = new CurrentSpec(state, service);
        SortedSet<Long> inUse = new TreeSet<>(List.of(service.getRevision()));
        for (Task task : state.tasksOfService(service.getId())) {
            if (TaskStates.isLive(task) && current.isUpToDate(task)) {
                inUse.add(task.getRevision());
            }
        }
        List<Mutation> mutations = new ArrayList<>();
        for (Revision revision : state.revisionsOf(service.getId())) {
            if (inUse.contains(revision.getNumber()) && !revision.getTargetPortsList().equals(entries)) {
                mutations.add(Mutation.newBuilder()
                        .setPutRevision(revision.toBuilder().clearTargetPorts().addAllTargetPorts(entries)).build());
            }
        }
        return mutations;
    }
}
