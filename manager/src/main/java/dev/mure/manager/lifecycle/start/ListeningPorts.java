package dev.mure.manager.lifecycle.start;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.ServerSocketChannel;

/** Checks that a manager's listen ports are available. */
public final class ListeningPorts {

    private ListeningPorts() {}

    /**
     * Binds each port briefly, before anything is created or changed.
     *
     * @throws StartupException for the first port that is unavailable
     */
    public static void requireFree(ManagerOptions options) throws StartupException {
        requireFree(options.bindHost(), "--grpc-port", options.grpcPort());
        requireFree(options.bindHost(), "--raft-port", options.raftPort());
        if (options.httpPort().isPresent()) {
            requireFree(options.bindHost(), "--http-port", options.httpPort().get());
        }
    }

    private static void requireFree(String host, String option, int port) throws StartupException {
        InetSocketAddress address = new InetSocketAddress(host, port);
        if (address.isUnresolved()) {
            throw new StartupException("can't listen on " + host + ": unknown host or address on this machine");
        }
        try (ServerSocketChannel channel = ServerSocketChannel.open()) {
            // Ignore the TIME_WAIT sockets of a manager that has just exited.
            channel.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            channel.bind(address);
        } catch (IOException e) {
            throw new StartupException("can't listen on port " + port + " of " + host + " (" + e.getMessage()
                    + "): stop the process that uses it, perhaps another manager, or choose another port with "
                    + option);
        }
    }
}
