package dev.mure.it.fleet;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** The loopback port at which all simulated tasks listen, so that the probes of their domains succeed. */
final class TaskPort implements AutoCloseable {

    private final ServerSocket server;

    TaskPort() throws IOException {
        server = new ServerSocket(0, 4_096, InetAddress.getLoopbackAddress());
        Thread.ofPlatform().daemon().name("task-port").start(this::serve);
    }

    InetSocketAddress address() {
        return new InetSocketAddress(server.getInetAddress(), server.getLocalPort());
    }

    private void serve() {
        while (!server.isClosed()) {
            try (Socket probe = server.accept()) {
                // On loopback, a probe would otherwise wait to see whether the connection stays open.
                probe.getOutputStream().write(0);
            } catch (IOException e) {
                // The probe was cancelled, or the server is closed.
            }
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
