package dev.mure.agent.runtime.docker.images;

import dev.mure.agent.json.JsonView;
import dev.mure.node.registry.RegistryName;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;

/**
 * Derives the URLs of a registry from the engine's configuration, so that the agent connects only where the engine
 * would.
 */
final class RegistryEndpoints {

    /**
     * @param sendLogin false for a mirror, which is not operated by the registry and must not receive its credentials
     */
    record Endpoint(URI url, boolean sendLogin) {}

    private RegistryEndpoints() {}

    /**
     * Returns the endpoints in the order in which to try them; empty if the engine reaches the registry through a
     * proxy.
     *
     * @param info the engine's response to {@code GET /info}
     */
    static List<Endpoint> of(String registry, JsonView info) throws UnknownHostException {
        JsonView config = info.object("RegistryConfig");
        boolean proxied = !info.string("HttpsProxy").isEmpty();
        if (registry.equals(RegistryName.HUB)) {
            List<String> mirrors = config.strings("Mirrors");
            if (proxied) {
                return List.of();
            }
            return mirrors.isEmpty()
                    ? List.of(new Endpoint(URI.create(RegistryName.address(registry)).resolve("/"), true))
                    : mirrors.stream().map(url -> new Endpoint(URI.create(url.endsWith("/") ? url : url + '/'), false))
                            .toList();
        }
        Endpoint secure = new Endpoint(URI.create("https://" + registry + '/'), true);
        if (isInsecure(secure.url(), registry, config)) {
            return List.of(secure, new Endpoint(URI.create("http://" + registry + '/'), true));
        }
        return proxied ? List.of() : List.of(secure);
    }

    private static boolean isInsecure(URI url, String registry, JsonView config) throws UnknownHostException {
        String secure =
                config.object("IndexConfigs").object(registry).string("Secure");
        if (!secure.isEmpty()) {
            return secure.equals("false");
        }
        if (url.getHost() == null) {
            throw new UnknownHostException(registry);
        }
        InetAddress address = InetAddress.getByName(url.getHost());
        return config.strings("InsecureRegistryCIDRs").stream().anyMatch(cidr -> contains(cidr, address));
    }

    private static boolean contains(String cidr, InetAddress address) {
        int slash = cidr.indexOf('/');
        byte[] network = InetAddress.ofLiteral(cidr.substring(0, slash)).getAddress();
        int hostBits = network.length * Byte.SIZE - Integer.parseInt(cidr.substring(slash + 1));
        return network.length == address.getAddress().length && new BigInteger(1, network).shiftRight(hostBits)
                .equals(new BigInteger(1, address.getAddress()).shiftRight(hostBits));
    }
}
