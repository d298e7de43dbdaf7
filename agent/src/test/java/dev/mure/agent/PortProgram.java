package dev.mure.agent;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/** A test program that listens on the port in {@code PORT} and sends a greeting to every client. */
final class PortProgram {

    private PortProgram() {}

    public static void main(String[] args) throws IOException {
        try (ServerSocket socket =
                new ServerSocket(Integer.parseInt(System.getenv("PORT")), 50, InetAddress.getLoopbackAddress())) {
            while (true) {
                try (Socket client = socket.accept()) {
                    client.getOutputStream().write("hello".getBytes(StandardCharsets.UTF_8));
                }
            }
        }
    }
}
