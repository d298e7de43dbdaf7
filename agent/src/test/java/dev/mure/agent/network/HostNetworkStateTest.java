package dev.mure.agent.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.mure.v1.Network;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class HostNetworkStateTest {

    private static final String LINKS = """
            [{"ifindex": 1, "ifname": "lo", "flags": ["LOOPBACK", "UP"], "mtu": 65536, "addr_info": [{"local": "127.0.0.1"}]},
             {"ifindex": 2, "ifname": "eth0", "flags": ["UP"], "mtu": 1500, "addr_info": [{"local": "192.0.2.1"}, {"local": "fe80::1"}]},
             {"ifindex": 3, "ifname": "eth1", "flags": ["UP"], "mtu": 1400, "addr_info": [{"local": "198.51.100.1"}]},
             {"ifindex": 4, "ifname": "docker0", "flags": ["UP"], "mtu": 1500, "linkinfo": {"info_data": {"nf_call_iptables": 0}}},
             {"ifindex": 5, "ifname": "mure-shop567890", "flags": ["UP"], "mtu": 1420, "addr_info": [{"local": "10.64.0.129"}],
              "linkinfo": {"info_data": {"nf_call_iptables": 1}}},
             {"ifindex": 6, "ifname": "veth1", "flags": ["UP"], "mtu": 1420, "master": "mure-shop567890",
              "linkinfo": {"info_slave_data": {"hairpin": false}}},
             {"ifindex": 7, "ifname": "veth2", "flags": ["UP"], "mtu": 1420, "master": "mure-shop567890",
              "linkinfo": {"info_slave_data": {"hairpin": true}}},
             {"ifindex": 8, "ifname": "mure-wg", "flags": ["UP"], "mtu": 1420, "addr_info": [{"local": "10.127.240.1"}]}]
            """;
    private static final String ROUTES = """
            [{"dst": "default", "gateway": "192.0.2.254", "dev": "eth0"},
             {"dst": "0.0.0.0/1", "dev": "tun0"},
             {"dst": "192.0.2.0/24", "dev": "eth0", "prefsrc": "192.0.2.1"},
             {"dst": "198.51.100.0/24", "dev": "eth1", "prefsrc": "198.51.100.1"},
             {"dst": "172.17.0.0/16", "dev": "docker0", "flags": ["linkdown"]},
             {"dst": "100.64.0.7", "dev": "tailscale0", "table": "52"},
             {"dst": "10.64.0.0/18", "dev": "mure-shop567890", "prefsrc": "10.64.0.129"},
             {"dst": "10.64.0.0/19", "dev": "mure-wg", "prefsrc": "10.127.240.1"},
             {"dst": "10.99.0.0/19", "dev": "mure-wg", "prefsrc": "10.127.240.1"},
             {"type": "blackhole", "dst": "203.0.113.0/24"},
             {"type": "local", "dst": "127.0.0.0/8", "dev": "lo", "table": "local"}]
            """;

    private static HostNetworkState host() throws IOException {
        return HostNetworkState.parse(LINKS, ROUTES);
    }

    @Test
    void foreignRangesAreTheHostRoutesNotCreatedByMure() throws IOException {
        assertThat(host().foreignRoutes()).map(route -> route.destination() + " " + route.device()).containsExactly(
                "192.0.2.0/24 eth0",
                "198.51.100.0/24 eth1", "172.17.0.0/16 docker0", "100.64.0.7/32 tailscale0");
        assertThat(host().hostAddresses()).contains("192.0.2.1", "198.51.100.1").doesNotContain("10.64.0.129");
    }

    @Test
    void theRouteOfABridgeThatIsBeingRemovedIsNotForeign() throws IOException {
        String routes = """
                [{"dst": "10.64.0.0/18", "dev": "if5", "prefsrc": "10.64.0.129"}]
                """;

        assertThat(HostNetworkState.parse(LINKS, routes).foreignRoutes()).isEmpty();
        assertThat(HostNetworkState.parse(LINKS.replace("eth1", "if5"), routes).foreignRoutes())
                .as("routes of an interface that really has such a name").hasSize(1);
    }

    @Test
    void meshMtuFitsTheRouteToEveryPeer() throws IOException {
        assertThat(host().meshMtu(List.of("eth0"))).isEqualTo(1420);
        assertThat(host().meshMtu(List.of("eth0", "eth1"))).isEqualTo(1320);
        assertThat(host().meshMtu(List.of("lo"))).isEqualTo(1420);
        assertThat(host().meshMtu(List.of())).isEqualTo(1420);
    }

    @Test
    void changesOnlyWhatDiffers() throws IOException {
        NetworkTable table = new NetworkTable(SampleNetworkTables.mesh(2,
                SampleNetworkTables.network(SampleNetworkTables.SHOP, "10.64.0.0/18", Network.newBuilder())),
                List.of());
        DataPath path = DataPath.of(table, "node1", "mure-wg", host());
        assertThat(KernelConfigurator.ipCommands(path, path.bridges(), host(), "mure-wg")).containsExactly(
                "route replace 10.127.240.0/20 dev mure-wg src 10.127.240.1",
                "route replace 10.64.32.0/19 dev mure-wg src 10.127.240.1",
                "route replace 10.64.0.128/25 dev mure-shop567890 src 10.64.0.129",
                "route del 10.99.0.0/19 dev mure-wg",
                "link set dev veth1 type bridge_slave hairpin on");
    }

    @Test
    void rejectsUnparsableIpOutput() {
        assertThatExceptionOfType(IOException.class).isThrownBy(() -> HostNetworkState.parse("Usage: ip", "[]"))
                .withMessageStartingWith("can't parse the output of `ip`");
    }

    @Test
    void findsAddressesAndGatewaysThatNoRouteCovers() throws IOException {
        String routes = """
                [{"dst": "default", "gateway": "10.64.0.1", "dev": "eth0", "flags": ["onlink"]},
                 {"dst": "default", "table": "7", "nexthops": [{"gateway": "10.65.0.1", "dev": "eth0"},
                                                               {"gateway": "198.51.100.9", "dev": "eth1"}]},
                 {"dst": "198.51.100.0/24", "dev": "eth1"}]
                """;

        assertThat(HostNetworkState.parse(LINKS, routes).unroutedAddresses()).containsExactly("192.0.2.1", "10.64.0.1",
                "10.65.0.1");
        assertThat(host().unroutedAddresses()).isEmpty();
    }
}
