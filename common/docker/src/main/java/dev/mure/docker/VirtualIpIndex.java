package dev.mure.docker;

import dev.mure.v1.NetworkService;
import dev.mure.v1.NetworkView;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The virtual IPs of the services in some networks. Immutable. */
public final class VirtualIpIndex {

    public static final VirtualIpIndex NONE = new VirtualIpIndex(List.of());

    private final Map<String, Map<String, String>> byService = new HashMap<>();

    public VirtualIpIndex(List<NetworkView> networks) {
        for (NetworkView view : networks) {
            String subnet = view.getNetwork().getNetwork().getSubnet();
            for (NetworkService service : view.getServicesList()) {
                if (!service.getVirtualIp().isEmpty()) {
                    byService.computeIfAbsent(service.getId(), _ -> new TreeMap<>()).put(view.getNetwork().getId(),
                            service.getVirtualIp() + subnet.substring(subnet.indexOf('/')));
                }
            }
        }
    }

    /** Returns a service's addresses in CIDR notation, keyed and ordered by network id. */
    public Map<String, String> of(String serviceId) {
        return Collections.unmodifiableMap(byService.getOrDefault(serviceId, Map.of()));
    }
}
