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

/** A TLS session over a connected channel. Closing the channel ends the session. */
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
     * Performs the handshake.
     *
     * @throws CommandException if either side does not trust the other, which a retry cannot fix
     */
    static TlsChannel handshake(SocketChannel channel, Endpoint.Tls endpoint) throws IOException {
        SSLSocket socket = (SSLSocket) endpoint.tls().socketFactory()
                .createSocket(channel.socket(), endpoint.host(), endpoint.port(), false);
        socket.setEnabledProtocols(new String[]{ClientTls.PROTOCOL});
        try {
            socket.startHandshake();
            return new TlsChannel(channel, endpoint, socket);
        } catch (SSLException e) {
            if (!channel.isOpen()) {
                throw e;
            }
            throw trustFailure(endpoint, e);
        }
    }

    @Override
    public int read(ByteBuffer destination) throws IOException {
        try {
            int count = in.read(destination.array(), destination.arrayOffset() + destination.position(),
                    destination.remaining());
            if (count > 0) {
                destination.position(destination.position() + count);
            }
            return count;
        } catch (SSLException e) {
            // In TLS 1.3 the manager checks the client's certificate only after the client has completed the handshake.
            if (String.valueOf(e.getMessage()).contains("fatal alert")) {
                throw trustFailure(endpoint, e);
            }
            throw e;
        }
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
        int count = source.remaining();
        out.write(source.array(), source.arrayOffset() + source.position(), count);
        source.position(source.limit());
        return count;
    }

    @Override
    public boolean isOpen() {
        return channel.isOpen();
    }

    /** Sends no close_notify: HTTP framing already detects a truncated message. */
    @Override
    public void close() throws IOException {
        channel.close();
    }

    private static CommandException trustFailure(Endpoint.Tls endpoint, SSLException e) {
        String message = String.valueOf(e.getMessage());
        if (message.contains("fatal alert")) {
            return new CommandException(ExitCode.FAILURE, endpoint + " does not accept the client certificate of "
                    + endpoint.tls().origin() + " (" + message
                    + "): it is from another cluster, has expired, or the clocks differ");
        }
        if (message.contains("PKIX") || message.contains("certificate")) {
            return new CommandException(ExitCode.FAILURE, endpoint + " is not a manager of the cluster whose CA is in "
                    + endpoint.tls().origin() + ", or the cluster's root has been rotated: in that case, create a new"
                    + " certificate with 'mure swarm client-certificate' on a manager (" + message + ")");
        }
        return new CommandException(ExitCode.FAILURE, endpoint + " does not speak TLS as a manager's --http-port does ("
                + message + ")");
    }
}
