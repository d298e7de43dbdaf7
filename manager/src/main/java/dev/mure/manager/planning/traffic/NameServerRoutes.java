package dev.mure.manager.planning.traffic;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.TaskNameServers;
import java.util.ArrayList;
import java.util.List;

/** Derives the part of a service's route that tells every node which name servers the tasks have chosen. */
final class NameServerRoutes {

    private NameServerRoutes() {}

    /** Includes the replaced tasks of a node that is down, because they run on if only its agent is gone. */
    static List<TaskNameServers> of(ClusterState state, Service service) {
        List<TaskNameServers> routes = new ArrayList<>();
        for (Revision revision : state.revisionsOf(service.getId())) {
            List<String> servers = revision.getTask().getContainer().getDns().getNameserversList();
            List<String> addresses = servers.isEmpty() ? List.of() : taskAddresses(state, service, revision);
            if (!addresses.isEmpty()) {
                routes.add(TaskNameServers.newBuilder().addAllServers(servers).addAllTaskAddresses(addresses).build());
            }
        }
        return routes;
    }

    private static List<String> taskAddresses(ClusterState state, Service service, Revision revision) {
        return state.tasksOfService(service.getId()).stream()
                .filter(task -> task.getRevision() == revision.getNumber() && !TaskStates.isTerminal(task))
                .flatMap(task -> task.getAddressesList().stream()).map(NetworkAddress::getAddress).toList();
    }
}
