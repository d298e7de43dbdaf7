package dev.mure.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import org.junit.jupiter.api.Test;

class LocalSubnetsTest {

    @Test
    void findsOnlyDirectlyConnectedSubnets() {
        assertThat(LocalSubnets.of(InetAddress.ofLiteral("127.1.2.3")))
                .contains(AddressRange.parse("127.0.0.0/8").get());
        // Reserved for documentation, so no host has this address.
        assertThat(LocalSubnets.of(InetAddress.ofLiteral("203.0.113.7"))).isEmpty();
        assertThat(LocalSubnets.of(InetAddress.ofLiteral("::1"))).isEmpty();
    }
}
