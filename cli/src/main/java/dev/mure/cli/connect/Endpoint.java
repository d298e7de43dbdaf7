package dev.mure.cli.connect;

import dev.mure.cli.process.CliUsageException;
import dev.mure.client.transport.HttpTarget;
import dev.mure.client.transport.UnreachableException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ByteChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.function.Supplier;

/** The address of a manager. {@code toString()} returns the form that users write. */
public sealed interface Endpoint extends HttpTarget {

    /** A Unix domain socket. */
    record UnixSocket(Path path) implements Endpoint {
        @Override
        public SocketAddress address() {
            return UnixDomainSocketAddress.of(path);
        }

        @Override
        public String toString() {
            return "unix://" + path;
        }
    }

    /** Plaintext HTTP on loopback: the local end of a tunnel to a manager's socket. Managers do not serve it. */
    record Tcp(String host, int port) implements Endpoint {
        @Override
        public SocketAddress address() {
            return new InetSocketAddress(host, port);
        }

        @Override
        public String hostHeader() {
            return host.indexOf(':') < 0 ? host + ":" + port : "[" + host + "]:" + port;
        }

        @Override
        public String toString() {
            return "http://" + hostHeader();
        }
    }

    /** HTTP over TLS: a manager's {@code --http-port}. */
    record Tls(String host, int port, ClientTls tls) implements Endpoint {
        @Override
        public SocketAddress address() {
            return new InetSocketAddress(host, port);
        }

        @Override
        public String hostHeader() {
            return host.indexOf(':') < 0 ? host + ":" + port : "[" + host + "]:" + port;
        }

        @Override
        public ByteChannel handshake(SocketChannel channel) throws IOException {
            return TlsChannel.handshake(channel, this);
        }

        @Override
        public String toString() {
            return "tcp://" + hostHeader();
        }
    }

    /** A manager's socket on another machine, reached through the system's {@code ssh}. */
    record Ssh(SshTunnel tunnel) implements Endpoint {
        @Override
        public void prepare() throws UnreachableException {
            tunnel.open();
        }

        @Override
        public SocketAddress address() {
            return UnixDomainSocketAddress.of(tunnel.localSocket());
        }

        @Override
        public String toString() {
            return tunnel.toString();
        }
    }

    /**
     * Parses {@code unix://PATH}, {@code ssh://[USER@]HOST[:PORT][/SOCKET]}, {@code tcp://HOST:PORT} or
     * {@code http://HOST:PORT}.
     *
     * @param source the origin of the text, for error messages: {@code --host} or {@code MURE_HOST}
     * @param tls loads the TLS configuration, or throws an error that names what is missing
     */
    static Endpoint parse(String text, String source, Supplier<ClientTls> tls) {
        if (text.startsWith("unix://")) {
            try {
                if (text.length() > "unix://".length()) {
                    return new UnixSocket(Path.of(text.substring("unix://".length())));
                }
            } catch (InvalidPathException e) {
                throw invalid(text, source);
            }
        } else if (text.startsWith("ssh://")) {
            return new Ssh(new SshTunnel(SshAddress.parse(text, source)));
        } else if (text.startsWith("http://")) {
            Tcp tcp = tcp(text, text.substring("http://".length()), source);
            if (!isLoopback(tcp.host())) {
                throw new CliUsageException("\"" + text + "\" in " + source
                        + " is plaintext HTTP, which is only for loopback: use tcp://HOST:PORT with a client certificate");
            }
            return tcp;
        } else if (text.startsWith("tcp://")) {
            Tcp tcp = tcp(text, text.substring("tcp://".length()), source);
            return new Tls(tcp.host(), tcp.port(), tls.get());
        }
        throw invalid(text, source);
    }

    private static Tcp tcp(String text, String hostAndPort, String source) {
        String rest = hostAndPort.endsWith("/") ? hostAndPort.substring(0, hostAndPort.length() - 1) : hostAndPort;
        int colon = rest.lastIndexOf(':');
        if (colon <= 0) {
            throw invalid(text, source);
        }
        String host = rest.substring(0, colon);
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        } else if (host.indexOf(':') >= 0 || host.indexOf('/') >= 0) {
            throw invalid(text, source);
        }
        try {
            int port = Integer.parseInt(rest.substring(colon + 1));
            if (port > 0 && port < 65536) {
                return new Tcp(host, port);
            }
        } catch (NumberFormatException e) {
            throw invalid(text, source);
        }
        throw invalid(text, source);
    }

    /** Checks only the syntax, without resolving a name. */
    private static boolean isLoopback(String host) {
        return host.equals("localhost") || host.equals("::1")
                || (host.startsWith("127.") && isNumeric(host));
    }

    private static boolean isNumeric(String address) {
        for (int i = 0; i < address.length(); i++) {
            char character = address.charAt(i);
            if (character != '.' && (character < '0' || character > '9')) {
                return false;
            }
        }
        return true;
    }

    private static CliUsageException invalid(String text, String source) {
        return new CliUsageException(
                "invalid address \"" + text + "\" in " + source
                        + ": expected unix://PATH, ssh://USER@HOST or tcp://HOST:PORT");
    }
}
