package dev.mure.docker;

import com.google.protobuf.Timestamp;
import dev.mure.features.ProtoTime;
import dev.mure.node.docker.OverlayDescription;
import dev.mure.node.docker.OverlayDescription.Pool;
import dev.mure.node.template.TemplateObject;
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

/** Builds the {@code inspect} output of a network, in Docker's JSON format for overlay networks. */
public final class NetworkDocument {
    public static final String DRIVER = OverlayDescription.DRIVER;
    public static final String SCOPE = OverlayDescription.SCOPE;

    private NetworkDocument() {}

    /**
     * @param services true to include the attached services
     */
    public static TemplateObject of(NetworkView view, boolean services) {
        return of(view, services, view.getNetwork().getNetwork().getSentAddressing());
    }

    /** Builds the document without the address settings that a Docker client sent but that have no effect. */
    public static TemplateObject effective(NetworkView view, boolean services) {
        return of(view, services, SentAddressing.getDefaultInstance());
    }

    private static TemplateObject of(NetworkView view, boolean services, SentAddressing sent) {
        NamedObject object = view.getNetwork();
        Network network = object.getNetwork();
        Timestamp created = object.getMeta().getCreatedAt();
        Pool pool = new Pool(network.getSubnet(), sent.getIpRange(), sent.getGateway(),
                LabelJson.toMap(sent.getAuxiliaryAddressesList()));
        TemplateObject document = new OverlayDescription(object.getId(), object.getName(),
                ProtoTime.toInstant(created), pool, network.getInternal(),
                network.getAttachable(), LabelJson.toMap(network.getOptionsList()),
                LabelJson.toMap(object.getLabelsList()))
                .toDocument();
        return services
                ? document.put("Services", services(view.getServicesList()))
                : document.putOmitted("Services", null);
    }

    private static Map<String, Object> services(List<NetworkService> services) {
        Map<String, Object> documents = new LinkedHashMap<>();
        for (NetworkService service : services) {
            List<Object> tasks = new ArrayList<>();
            for (NetworkTask task : service.getTasksList()) {
                tasks.add(new TemplateObject()
                        .put("Name", service.getName() + "." + task.getSlot() + "." + task.getId())
                        .put("EndpointIP", task.getAddress())
                        .put("Info", new TemplateObject().put("Host", task.getNodeName())));
            }
            documents.put(service.getName(),
                    new TemplateObject().put("VIP", service.getVirtualIp()).put("Tasks", tasks));
        }
        return documents;
    }
}
