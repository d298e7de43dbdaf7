package dev.mure.agent.traffic.ports;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.traffic.ports.BindAddresses.Binding;
import dev.mure.v1.PortConfig;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class BindAddressesTest {

    private static final InetAddress LOCAL = InetAddress.ofLiteral("127.0.0.1");
    private static final InetAddress LAN = InetAddress.ofLiteral("10.0.0.1");
    private static final InetAddress LAN6 = InetAddress.ofLiteral("fd00::1");
    private static final Map<String, List<InetAddress>> MACHINE =
            Map.of("127.0.0.1", List.of(LOCAL), "eth0", List.of(LAN, LAN6));

    @Test
    void aPortIsOpenOnlyWhereItWasMeant() {
        PublishedPort everywhere = tcp("", 80);
        PublishedPort local = tcp("127.0.0.1", 5432);
        PublishedPort ofInterface = tcp("eth0", 8080);
        PublishedPort elsewhere = tcp("10.0.0.2", 8081);
        assertThat(BindAddresses.desiredBindings(Set.of(everywhere, local, ofInterface, elsewhere),
                text -> MACHINE.getOrDefault(text, List.of()))).containsExactlyInAnyOrder(
                        new Binding(everywhere, Optional.empty()), new Binding(local, Optional.of(LOCAL)),
                        new Binding(ofInterface, Optional.of(LAN)), new Binding(ofInterface, Optional.of(LAN6)));
    }

    /** Otherwise responses would come from a different address than the client sent to. */
    @Test
    void datagramsAndNamesAreTakenAtEachAddress() {
        PublishedPort datagrams = new PublishedPort(PortConfig.Protocol.UDP, "", 514, false);
        PublishedPort names = tcp("", 53);
        PublishedPort local = new PublishedPort(PortConfig.Protocol.UDP, "127.0.0.1", 53, false);
        Function<String, List<InetAddress>> machine = text -> text.isEmpty() ? List.of(LOCAL, LAN) : List.of(LOCAL);
        assertThat(BindAddresses.desiredBindings(Set.of(datagrams, names, local), machine)).containsExactlyInAnyOrder(
                new Binding(datagrams, Optional.of(LOCAL)), new Binding(datagrams, Optional.of(LAN)),
                new Binding(names, Optional.of(LOCAL)), new Binding(names, Optional.of(LAN)),
                new Binding(local, Optional.of(LOCAL)));
        assertThat(new Binding(datagrams, Optional.of(LAN))).hasToString("514/udp at 10.0.0.1");
    }

    private static PublishedPort tcp(String onlyAt, int number) {
        return new PublishedPort(PortConfig.Protocol.TCP, onlyAt, number, false);
    }

    @Test
    void addressesOfThisMachineAreKnown() {
        assertThat(LocalAddresses.of("127.0.0.1")).containsExactly(LOCAL);
        assertThat(LocalAddresses.of("lo")).contains(LOCAL);
        assertThat(LocalAddresses.of("")).contains(LOCAL);
        assertThat(LocalAddresses.of("192.0.2.1")).isEmpty();
        assertThat(LocalAddresses.of("no-interface")).isEmpty();
    }
}
