package dev.mure.cli.command.lab.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.lab.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

class PortReservationTest {

    @Test
    void givesThePreferredPortToOneLabOnly() {
        int preferred = FreePorts.next();
        try (PortReservation first = PortReservation.preferring(preferred);
                PortReservation second = PortReservation.preferring(preferred)) {
            assertThat(first.port()).isEqualTo(preferred);
            assertThat(second.port()).isNotEqualTo(preferred);
        }
    }

    @Test
    void avoidsAPortOnWhichAnotherProgramListens() throws IOException {
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                PortReservation reservation = PortReservation.preferring(other.getLocalPort())) {
            assertThat(reservation.port()).isNotEqualTo(other.getLocalPort());
        }
    }
}
