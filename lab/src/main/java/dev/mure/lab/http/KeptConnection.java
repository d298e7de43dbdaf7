package dev.mure.lab.http;

import com.google.protobuf.ByteString;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;

/** One connection for one request after the other, as a client in a hurry keeps it. Waits as long as it takes; for one thread. */
public final class KeptConnection implements Closeable {

    private final SocketChannel channel;
    private final InputStream in;

    private KeptConnection(SocketAddress address) throws IOException {
        channel = SocketChannel.open(address);
        in = new BufferedInputStream(Channels.newInputStream(channel));
    }

    /** To a socket file. */
    public static KeptConnection unix(Path socket) throws IOException {
        return new KeptConnection(UnixDomainSocketAddress.of(socket));
    }

    /** To a port of this machine. */
    public static KeptConnection loopback(int port) throws IOException {
        KeptConnection connection = new KeptConnection(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        connection.channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
        return connection;
    }

    /** Sends a request and reads the whole answer. */
    public HttpAnswer exchange(String method, String path, HttpBody body) throws IOException {
        HttpExchange.write(channel, method, path, "keep-alive", body);
        int status = HttpExchange.status(HttpExchange.line(in));
        InputStream answer = HttpExchange.body(in, HttpExchange.headers(in));
        ByteString bytes = ByteString.readFrom(answer);
        return new HttpAnswer(status, bytes);
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
