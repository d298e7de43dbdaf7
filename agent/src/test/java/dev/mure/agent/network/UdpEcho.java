package dev.mure.agent.network;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;

/** A UDP echo server, run as a separate process. */
final class UdpEcho {

    private static final int MAX_DATAGRAM_SIZE = 65_507;

    private UdpEcho() {}

    /**
     * @param args the port to listen on
     */
    public static void main(String[] args) throws IOException {
        try (DatagramSocket socket = new DatagramSocket(Integer.parseInt(args[0]))) {
            while (true) {
                DatagramPacket packet = new DatagramPacket(new byte[MAX_DATAGRAM_SIZE], MAX_DATAGRAM_SIZE);
                socket.receive(packet);
                socket.send(packet);
            }
        }
    }
}
