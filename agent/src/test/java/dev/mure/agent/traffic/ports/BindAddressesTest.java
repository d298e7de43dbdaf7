package dev.mure.agent.traffic.ports;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.traffic.ports.BindAddresses.Binding;
import dev.mure.v1.PortConfig;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class BindAddressesTest {

    private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
    private static final InetAddress LAN = InetAddress.ofLiteral("10.0.0.1");
    private static final InetAddress LAN6 = InetAddress.ofLiteral("fd00::1");
    private static final Map<String, List<InetAddress>> HOST_ADDRESSES =
            Map.of("127.0.0.1", List.of(LOOPBACK), "eth0", List.of(LAN, LAN6));

    @Test
    void bindsAPortOnlyToTheRequestedAddresses() {
        PublishedPort everywhere = tcp("", 80);
        PublishedPort local = tcp("127.0.0.1", 5432);
        PublishedPort onInterface = tcp("eth0", 8080);
        PublishedPort elsewhere = tcp("10.0.0.2", 8081);
        assertThat(BindAddresses.desiredBindings(Set.of(everywhere, local, onInterface, elsewhere),
                onlyAt -> HOST_ADDRESSES.getOrDefault(onlyAt, List.of()))).containsExactlyInAnyOrder(
                        new Binding(everywhere, Optional.empty()), new Binding(local, Optional.of(LOOPBACK)),
                        new Binding(onInterface, Optional.of(LAN)), new Binding(onInterface, Optional.of(LAN6)));
    }

    /** Otherwise responses would come from a different address than the client sent to. */
    @Test
    void bindsUdpAndDnsPortsToEachAddressSeparately() {
        PublishedPort udp = new PublishedPort(PortConfig.Protocol.UDP, "", 514, false);
        PublishedPort dns = tcp("", 53);
        PublishedPort local = new PublishedPort(PortConfig.Protocol.UDP, "127.0.0.1", 53, false);
        Function<String, List<InetAddress>> hostAddresses =
                onlyAt -> onlyAt.isEmpty() ? List.of(LOOPBACK, LAN) : List.of(LOOPBACK);
        assertThat(BindAddresses.desiredBindings(Set.of(udp, dns, local), hostAddresses)).containsExactlyInAnyOrder(
                new Binding(udp, Optional.of(LOOPBACK)), new Binding(udp, Optional.of(LAN)),
                new Binding(dns, Optional.of(LOOPBACK)), new Binding(dns, Optional.of(LAN)),
                new Binding(local, Optional.of(LOOPBACK)));
        assertThat(new Binding(udp, Optional.of(LAN))).hasToString("514/udp at 10.0.0.1");
    }

    @Test
    void bindsAUdpPortOfTheIpv4WildcardToEachIpv4Address() {
        PublishedPort udp = new PublishedPort(PortConfig.Protocol.UDP, "0.0.0.0", 514, false);

        assertThat(BindAddresses.desiredBindings(Set.of(udp), LocalAddresses::of))
                .map(binding -> binding.socketAddress().getAddress()).contains(LOOPBACK)
                .allMatch(address -> address instanceof Inet4Address && !address.isAnyLocalAddress());
    }

    private static PublishedPort tcp(String onlyAt, int number) {
        return new PublishedPort(PortConfig.Protocol.TCP, onlyAt, number, false);
    }

    @Test
    void resolvesLocalAddressesAndInterfaces() {
        assertThat(LocalAddresses.of("127.0.0.1")).containsExactly(LOOPBACK);
        assertThat(LocalAddresses.of("lo")).contains(LOOPBACK);
        assertThat(LocalAddresses.of("")).contains(LOOPBACK);
        assertThat(LocalAddresses.of("192.0.2.1")).isEmpty();
        assertThat(LocalAddresses.of("no-interface")).isEmpty();
    }
}
