package dev.mure.manager.api.docker;

import dev.mure.docker.VirtualIpIndex;
import dev.mure.v1.ListNetworksResponse;
import java.util.List;

/**
 * Retains the virtual IPs of one state, which are the same for all callers. They come from the list of networks, whose
 * cost grows with the number of services, and {@code docker stack ps} inspects each service in turn. Thread-safe.
 */
final class VirtualIpCache {

    private record Entry(long index, VirtualIpIndex addresses) {}

    private volatile Entry last = new Entry(-1, VirtualIpIndex.NONE);

    /** Returns the addresses in the state with this index, or in a newer one. */
    VirtualIpIndex at(long index, DockerRequest request) throws DockerApiException {
        Entry entry = last;
        if (entry.index != index) {
            List<ListNetworksResponse> pages = NetworkEndpoints.all(request).readAll(List::of);
            entry = new Entry(pages.getFirst().getIndex(),
                    new VirtualIpIndex(pages.stream().flatMap(page -> page.getNetworksList().stream()).toList()));
            last = entry;
        }
        return entry.addresses;
    }
}
