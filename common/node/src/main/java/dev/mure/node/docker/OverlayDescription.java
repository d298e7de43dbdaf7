package dev.mure.node.docker;

import dev.mure.node.template.Document;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** An overlay network as Docker's API shows it, on managers and on workers. */
public record OverlayDescription(String id, String name, Instant created, String subnet, boolean internal,
        boolean attachable, Map<String, Object> options, Map<String, Object> labels) {

    public static final String DRIVER = "overlay";
    public static final String SCOPE = "swarm";

    public Document toDocument() {
        // Each node has a gateway of its own.
        Document range = new Document().put("Subnet", subnet).leaveOut("Gateway", "");
        return new Document()
                .put("Name", name)
                .put("Id", id)
                .put("Created", DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(created.atOffset(ZoneOffset.UTC)))
                .put("Scope", SCOPE)
                .put("Driver", DRIVER)
                .put("EnableIPv4", true)
                .put("EnableIPv6", false)
                .put("IPAM", new Document().put("Driver", "default").put("Options", null)
                        .put("Config", new ArrayList<Object>(List.of(range))))
                .put("Internal", internal)
                .put("Attachable", attachable)
                .put("Ingress", false)
                .put("ConfigFrom", new Document().put("Network", ""))
                .put("ConfigOnly", false)
                .put("Containers", null)
                .put("Options", options)
                .put("Labels", labels);
    }
}
