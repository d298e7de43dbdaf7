package dev.mure.cli.connect;

import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.SocketChannel;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;

/** TLS over a connected channel, whose closing ends it. Used by one thread. */
final class TlsChannel implements ByteChannel {
    private final SocketChannel channel;
    private final Endpoint.Tls endpoint;
    private final InputStream in;
    private final OutputStream out;

    private TlsChannel(SocketChannel channel, Endpoint.Tls endpoint, SSLSocket socket) throws IOException {
        this.channel = channel;
        this.endpoint = endpoint;
        this.in = socket.getInputStream();
        this.out = socket.getOutputStream();
    }

    /**
     * Shakes hands.
     *
     * @throws CommandException when one of the two does not trust the other: asking again is in vain
     */
    static TlsChannel over(SocketChannel channel, Endpoint.Tls endpoint) throws IOException {
        SSLSocket socket = (SSLSocket) endpoint.tls().sockets()
                .createSocket(channel.socket(), endpoint.host(), endpoint.port(), false);
        socket.setEnabledProtocols(new String[]{ClientTls.PROTOCOL});
        try {
            socket.startHandshake();
            return new TlsChannel(channel, endpoint, socket);
        } catch (SSLException e) {
            if (!channel.isOpen()) {
                throw e;
            }
            throw distrust(endpoint, e);
        }
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
        try {
            int count = in.read(into.array(), into.arrayOffset() + into.position(), into.remaining());
            if (count > 0) {
                into.position(into.position() + count);
            }
            return count;
        } catch (SSLException e) {
            // A manager looks at the client's certificate when the client has finished its part of the handshake.
            if (String.valueOf(e.getMessage()).contains("fatal alert")) {
                throw distrust(endpoint, e);
            }
            throw e;
        }
    }

    @Override
    public int write(ByteBuffer from) throws IOException {
        int count = from.remaining();
        out.write(from.array(), from.arrayOffset() + from.position(), count);
        from.position(from.limit());
        return count;
    }

    @Override
    public boolean isOpen() {
        return channel.isOpen();
    }

    /** Without a goodbye: an exchange knows by itself whether it is whole. */
    @Override
    public void close() throws IOException {
        channel.close();
    }

    private static CommandException distrust(Endpoint.Tls endpoint, SSLException e) {
        String message = String.valueOf(e.getMessage());
        if (message.contains("fatal alert")) {
            return new CommandException(ExitCode.FAILURE, endpoint + " does not accept the client certificate of "
                    + endpoint.tls().origin() + " (" + message
                    + "): it is of another cluster, has expired, or the clocks differ");
        }
        if (message.contains("PKIX") || message.contains("certificate")) {
            return new CommandException(ExitCode.FAILURE, endpoint + " is no manager of the cluster that the CA of "
                    + endpoint.tls().origin()
                    + " stands for, or the cluster's root was replaced since: then have another"
                    + " certificate made with 'mure swarm client-certificate' on a manager (" + message + ")");
        }
        return new CommandException(ExitCode.FAILURE, endpoint + " does not speak TLS as a manager's --http-port does ("
                + message + ")");
    }
}
