package dev.mure.docker;

import dev.mure.node.template.Document;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Network;
import dev.mure.v1.NetworkService;
import dev.mure.v1.NetworkTask;
import dev.mure.v1.NetworkView;
import dev.mure.v1.SentAddressing;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A network as {@code inspect} shows it: Docker's JSON of one that reaches all nodes. */
public final class NetworkDocument {
    public static final String DRIVER = "overlay";
    public static final String SCOPE = "swarm";

    private NetworkDocument() {}

    /** @param services whether they are in it */
    public static Document of(NetworkView view, boolean services) {
        return of(view, services, view.getNetwork().getNetwork().getSentAddressing());
    }

    /** Without the address settings that a client of Docker's sent and that have no effect. */
    public static Document inEffect(NetworkView view, boolean services) {
        return of(view, services, SentAddressing.getDefaultInstance());
    }

    private static Document of(NetworkView view, boolean services, SentAddressing sent) {
        NamedObject object = view.getNetwork();
        Network network = object.getNetwork();
        Document range = range(network.getSubnet(), sent);
        Document document = new Document()
                .put("Name", object.getName())
                .put("Id", object.getId())
                .put("Created", DockerText.of(object.getMeta().getCreatedAt()))
                .put("Scope", SCOPE)
                .put("Driver", DRIVER)
                .put("EnableIPv4", true)
                .put("EnableIPv6", false)
                .put("IPAM", new Document().put("Driver", "default").put("Options", null)
                        .put("Config", new ArrayList<Object>(List.of(range))))
                .put("Internal", network.getInternal())
                .put("Attachable", network.getAttachable())
                .put("Ingress", false)
                .put("ConfigFrom", new Document().put("Network", ""))
                .put("ConfigOnly", false)
                .put("Containers", null)
                .put("Options", Labels.map(network.getOptionsList()))
                .put("Labels", Labels.map(object.getLabelsList()));
        return services
                ? document.put("Services", services(view.getServicesList()))
                : document.leaveOut("Services", null);
    }

    /** Each node has a gateway of its own, so there is none to show unless one was sent. */
    private static Document range(String subnet, SentAddressing sent) {
        Document range = new Document().put("Subnet", subnet);
        if (!sent.getIpRange().isEmpty()) {
            range.put("IPRange", sent.getIpRange());
        }
        if (sent.getGateway().isEmpty()) {
            range.leaveOut("Gateway", "");
        } else {
            range.put("Gateway", sent.getGateway());
        }
        return sent.getAuxiliaryAddressesCount() == 0
                ? range
                : range.put("AuxiliaryAddresses", Labels.map(sent.getAuxiliaryAddressesList()));
    }

    private static Map<String, Object> services(List<NetworkService> services) {
        Map<String, Object> documents = new LinkedHashMap<>();
        for (NetworkService service : services) {
            List<Object> tasks = new ArrayList<>();
            for (NetworkTask task : service.getTasksList()) {
                tasks.add(new Document()
                        .put("Name", service.getName() + "." + task.getSlot() + "." + task.getId())
                        .put("EndpointIP", task.getAddress())
                        .put("Info", new Document().put("Host", task.getNodeName())));
            }
            documents.put(service.getName(), new Document().put("VIP", service.getVirtualIp()).put("Tasks", tasks));
        }
        return documents;
    }
}
