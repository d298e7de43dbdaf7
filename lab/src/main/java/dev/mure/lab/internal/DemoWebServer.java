package dev.mure.lab.internal;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Phaser;

/** The program in the {@code web} images: serves HTTP, and completes requests in flight when it is asked to stop. */
public final class DemoWebServer {
    private DemoWebServer() {}

    /**
     * @param arguments the response body
     */
    public static void main(String[] arguments) throws IOException {
        byte[] response = ("HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n" + arguments[0] + "\n")
                .getBytes(StandardCharsets.UTF_8);
        ServerSocket listener =
                new ServerSocket(Integer.parseInt(System.getenv().getOrDefault("PORT", "0")), 50,
                        InetAddress.getLoopbackAddress());
        Phaser inFlight = new Phaser(1);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            close(listener);
            inFlight.arriveAndAwaitAdvance();
        }));
        while (!listener.isClosed()) {
            try {
                Socket client = listener.accept();
                inFlight.register();
                DaemonThreads.start("answer", () -> {
                    respond(client, response);
                    inFlight.arriveAndDeregister();
                });
            } catch (SocketException e) {
                // The shutdown hook closed the socket.
            }
        }
    }

    private static void close(ServerSocket listener) {
        try {
            listener.close();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void respond(Socket client, byte[] response) {
        try (client) {
            BufferedReader request =
                    new BufferedReader(new InputStreamReader(client.getInputStream(), StandardCharsets.ISO_8859_1));
            String line = request.readLine();
            while (line != null && !line.isEmpty()) {
                line = request.readLine();
            }
            client.getOutputStream().write(response);
        } catch (IOException e) {
            // The client has disconnected.
        }
    }
}
