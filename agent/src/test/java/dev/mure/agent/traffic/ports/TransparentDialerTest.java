package dev.mure.agent.traffic.ports;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.network.TransparentReturnPath;
import dev.mure.agent.traffic.tunnel.LocalTaskDialer;
import dev.mure.node.AddressRange;
import java.net.InetAddress;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TransparentDialerTest {

    @ParameterizedTest(name = "{0} calls {1}: {2}")
    @CsvSource({
        "203.0.113.7, 172.17.0.2, true",
        "172.18.0.9, 172.17.0.2, true",
        "172.17.0.3, 172.17.0.2, false",
        "127.0.0.1, 172.17.0.2, false",
        "203.0.113.7, 127.0.0.1, false",
        "2001:db8::7, 172.17.0.2, false"})
    void usesTheClientAddressOnlyIfResponsesPassThroughTheAgent(String client, String task, boolean expected) {
        TransparentDialer dialer = new TransparentDialer(new LocalTaskDialer((_, _, _) -> {
            throw new AssertionError("unexpected call");
        }, (_, _, _) -> {
            throw new AssertionError("unexpected call");
        }, _ -> Optional.empty(), _ -> Set.of()), TransparentReturnPath.NONE, _ -> AddressRange.parse("172.17.0.1/16"));
        assertThat(dialer.canUseClientAddress(InetAddress.ofLiteral(client), InetAddress.ofLiteral(task)))
                .isEqualTo(expected);
    }
}
