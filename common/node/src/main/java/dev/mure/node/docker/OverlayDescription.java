package dev.mure.node.docker;

import dev.mure.node.template.TemplateObject;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** An overlay network as Docker's API represents it, on both managers and workers. */
public record OverlayDescription(String id, String name, Instant created, Pool pool, boolean internal,
        boolean attachable, Map<String, Object> options, Map<String, Object> labels) {

    public static final String DRIVER = "overlay";
    public static final String SCOPE = "swarm";

    /** The network's address pool. All fields except the subnet are empty unless a client sent them. */
    public record Pool(String subnet, String ipRange, String gateway, Map<String, Object> auxiliaryAddresses) {

        private TemplateObject toDocument() {
            TemplateObject pool = new TemplateObject().put("Subnet", subnet);
            if (!ipRange.isEmpty()) {
                pool.put("IPRange", ipRange);
            }
            if (gateway.isEmpty()) {
                // Each node has its own gateway.
                pool.putOmitted("Gateway", "");
            } else {
                pool.put("Gateway", gateway);
            }
            return auxiliaryAddresses.isEmpty() ? pool : pool.put("AuxiliaryAddresses", auxiliaryAddresses);
        }
    }

    public TemplateObject toDocument() {
        return new TemplateObject()
                .put("Name", name)
                .put("Id", id)
                .put("Created", DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(created.atOffset(ZoneOffset.UTC)))
                .put("Scope", SCOPE)
                .put("Driver", DRIVER)
                .put("EnableIPv4", true)
                .put("EnableIPv6", false)
                .put("IPAM", new TemplateObject().put("Driver", "default").put("Options", null)
                        .put("Config", new ArrayList<Object>(List.of(pool.toDocument()))))
                .put("Internal", internal)
                .put("Attachable", attachable)
                .put("Ingress", false)
                .put("ConfigFrom", new TemplateObject().put("Network", ""))
                .put("ConfigOnly", false)
                .put("Containers", null)
                .put("Options", options)
                .put("Labels", labels);
    }
}
