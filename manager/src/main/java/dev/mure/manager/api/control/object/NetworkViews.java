package dev.mure.manager.api.control.object;

import dev.mure.manager.api.common.PageCursor;
import dev.mure.manager.api.common.ResultPage;
import dev.mure.manager.operations.ObjectLookup;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.TaskNetworks;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ListNetworksRequest;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.NetworkAddress;
import dev.mure.v1.NetworkService;
import dev.mure.v1.NetworkTask;
import dev.mure.v1.NetworkView;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Builds the API views of networks, with the services and tasks attached to them. */
final class NetworkViews {

    private final ClusterState state;
    /** The attached services by network id, ordered by name. */
    private final Map<String, List<Service>> servicesByNetwork = new HashMap<>();

    NetworkViews(ClusterState state) {
        this.state = state;
        state.services()
                .stream()
                .sorted(Comparator.comparing(Service::getName).thenComparing(Service::getId))
                .forEach(service -> TaskNetworks.of(state, service)
                        .forEach(network -> servicesByNetwork.computeIfAbsent(network, _ -> new ArrayList<>())
                                .add(service)));
    }

    ResultPage<NetworkView> list(ListNetworksRequest request) throws RejectedException {
        return ResultPage.of(requestedNetworks(request).stream(),
                network -> PageCursor.of(network.getName(), network.getId()), this::view,
                new ResultPage.PageRequest(request.getPageSize(), request.getPageToken()));
    }

    private List<NamedObject> requestedNetworks(ListNetworksRequest request) throws RejectedException {
        if (request.getNetworksCount() == 0) {
            return state.objects(KindCase.NETWORK).stream().filter(network -> !network.getSuperseded()).toList();
        }
        List<NamedObject> found = new ArrayList<>();
        for (String network : request.getNetworksList()) {
            found.add(ObjectLookup.object(state, KindCase.NETWORK, network));
        }
        return found.stream().distinct().toList();
    }

    private NetworkView view(NamedObject network) {
        return NetworkView.newBuilder()
                .setNetwork(network)
                .addAllServices(servicesByNetwork.getOrDefault(network.getId(), List.of())
                        .stream()
                        .map(service -> serviceView(service, network.getId()))
                        .toList())
                .build();
    }

    private NetworkService serviceView(Service service, String network) {
        return NetworkService.newBuilder()
                .setId(service.getId())
                .setName(service.getName())
                .setVirtualIp(addressIn(network, service.getVirtualIpsList()))
                .addAllTasks(state.tasksOfService(service.getId())
                        .stream()
                        .filter(task -> !TaskStates.isTerminal(task)
                                && !addressIn(network, task.getAddressesList()).isEmpty())
                        .map(task -> taskView(task, network))
                        .toList())
                .build();
    }

    private NetworkTask taskView(Task task, String network) {
        return NetworkTask.newBuilder()
                .setId(task.getId())
                .setSlot(task.getSlot())
                .setAddress(addressIn(network, task.getAddressesList()))
                .setNodeName(state.node(task.getNodeId()).map(Node::getName).orElse(task.getNodeId()))
                .build();
    }

    private static String addressIn(String network, List<NetworkAddress> addresses) {
        return addresses.stream()
                .filter(address -> address.getNetworkId().equals(network))
                .map(NetworkAddress::getAddress)
                .findFirst()
                .orElse("");
    }
}
