package dev.mure.agent.runtime.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.ServerSocket;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("another thread's new process would hold a copy of the sockets for a moment")
class PortAllocatorTest {

    @Test
    void agentsOnOneHostNeverAllocateTheSameUnboundPort() {
        try (PortAllocator first = new PortAllocator(0); PortAllocator second = new PortAllocator(0)) {
            assertThat(second.allocate("b")).isNotEqualTo(first.allocate("a"));
        }
    }

    @Test
    void aTaskCanBindItsPortForBothProtocols() throws IOException {
        try (PortAllocator ports = new PortAllocator()) {
            int port = ports.allocate("a");

            try (ServerSocket tcp = new ServerSocket(port); DatagramSocket udp = new DatagramSocket(port)) {
                assertThat(tcp.getLocalPort()).isEqualTo(udp.getLocalPort());
            }
        }
    }

    @Test
    void reusesThePortsOfReleasedTasksOnly() {
        try (PortAllocator ports = new PortAllocator()) {
            int kept = ports.allocate("kept");
            Set<Integer> others = new HashSet<>();
            for (int i = 0; i < 10_000; i++) {
                others.add(ports.allocate("short-lived"));
                ports.release("short-lived");
            }

            assertThat(others).hasSizeGreaterThan(1000).doesNotContain(kept);
        }
    }
}
