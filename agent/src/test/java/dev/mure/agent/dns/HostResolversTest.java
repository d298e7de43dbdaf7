package dev.mure.agent.dns;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostResolversTest {

    @TempDir
    Path directory;

    private static InetSocketAddress resolver(String address) {
        return new InetSocketAddress(InetAddress.ofLiteral(address), 53);
    }

    @Test
    void rereadsTheFile() throws Exception {
        Path file = directory.resolve("resolv.conf");
        HostResolvers servers = new HostResolvers(file);
        assertThat(servers.get()).isEmpty();
        Files.writeString(file, """
                # nameserver 192.0.2.9
                search example.com
                nameserver\t192.0.2.1
                nameserver
                  nameserver 2001:db8::1 # second
                nameserver ns.example.com
                options edns0
                """);
        assertThat(servers.get()).containsExactly(resolver("192.0.2.1"), resolver("2001:db8::1"));
        Files.writeString(file, "nameserver 192.0.2.2");
        assertThat(servers.get()).containsExactly(resolver("192.0.2.2"));
        Files.delete(file);
        assertThat(servers.get()).containsExactly(resolver("192.0.2.2"));
    }
}
