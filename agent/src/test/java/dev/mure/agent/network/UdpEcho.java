package dev.mure.agent.network;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;

/** A program that sends each datagram back. */
final class UdpEcho {

    private static final int LARGEST = 65_507;

    private UdpEcho() {}

    /** @param words the port */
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
