package dev.mure.client.transport;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ByteChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;

/** The address of an HTTP server. {@code toString()} names it in error messages. */
public interface HttpTarget {

    /** Returns the address to connect to, resolving a host name if there is one. */
    SocketAddress address();

    /** Makes the address usable before each connection, for example by opening a tunnel. No timeout covers this. */
    default void prepare() throws UnreachableException {}

    /** Returns the value of the {@code Host} header. */
    default String hostHeader() {
        return "localhost";
    }

    /** Performs the TLS handshake on a connected channel, if the server needs one. */
    default ByteChannel handshake(SocketChannel channel) throws IOException {
        return channel;
    }

    /** A Unix domain socket. */
    static HttpTarget unix(Path socket) {
        return local(UnixDomainSocketAddress.of(socket));
    }

    /** A plaintext TCP port of this host. */
    static HttpTarget loopback(int port) {
        return local(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    }

    private static HttpTarget local(SocketAddress address) {
        return new HttpTarget() {
            @Override
            public SocketAddress address() {
                return address;
            }

            @Override
            public String toString() {
                return address.toString();
            }
        };
    }
}
