package dev.mure.lab;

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
final class Web {
    private Web() {}

    /**
     * @param arguments the response body
     */
    public static void main(String[] arguments) throws IOException {
        byte[] answer = ("HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n" + arguments[0] + "\n")
                .getBytes(StandardCharsets.UTF_8);
        ServerSocket door =
                new ServerSocket(Integer.parseInt(System.getenv().getOrDefault("PORT", "0")), 50,
                        InetAddress.getLoopbackAddress());
        Phaser underWay = new Phaser(1);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            close(door);
            underWay.arriveAndAwaitAdvance();
        }));
        while (!door.isClosed()) {
            try {
                Socket client = door.accept();
                underWay.register();
                Daemons.start("answer", () -> {
                    answer(client, answer);
                    underWay.arriveAndDeregister();
                });
            } catch (SocketException e) {
                // The shutdown hook closed the socket.
            }
        }
    }

    private static void close(ServerSocket door) {
        try {
            door.close();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void answer(Socket client, byte[] answer) {
        try (client) {
            BufferedReader request =
                    new BufferedReader(new InputStreamReader(client.getInputStream(), StandardCharsets.ISO_8859_1));
            String line = request.readLine();
            while (line != null && !line.isEmpty()) {
                line = request.readLine();
            }
            client.getOutputStream().write(answer);
        } catch (IOException e) {
            // The client has disconnected.
        }
    }
}
