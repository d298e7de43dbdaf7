package dev.mure.agent.network;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;

/** A UDP echo server, run as a separate process. */
final class UdpEcho {

    private static final int LARGEST = 65_507;

    private UdpEcho() {}

    /**
     * @param args the port to listen on
     */
    public static void main(String[] words) throws IOException {
        try (DatagramSocket socket = new DatagramSocket(Integer.parseInt(words[0]))) {
            while (true) {
                DatagramPacket packet = new DatagramPacket(new byte[LARGEST], LARGEST);
                socket.receive(packet);
                socket.send(packet);
            }
        }
    }
}
