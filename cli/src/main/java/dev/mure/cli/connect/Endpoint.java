package dev.mure.cli.connect;

import dev.mure.cli.process.CliUsageException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.function.Supplier;

/** Where a manager may answer. As a text it is what a user writes. */
public sealed interface Endpoint {

    /** A socket file on this machine. */
    record UnixSocket(Path path) implements Endpoint {
        @Override
        public SocketAddress address() {
            return UnixDomainSocketAddress.of(path);
        }

        @Override
        public String hostHeader() {
            return "localhost";
        }

        @Override
        public String toString() {
            return "unix://" + path;
        }
    }

    /** Clear HTTP to this machine: the end of a tunnel to a manager's socket. Managers offer none. */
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
        public String toString() {
            return "tcp://" + hostHeader();
        }
    }

    /** What to connect to. Looks a host name up. */
    SocketAddress address();

    /** The value of the HTTP header {@code Host}. */
    String hostHeader();

    /**
     * Reads {@code unix://PATH}, {@code tcp://HOST:PORT} or {@code http://HOST:PORT}.
     *
     * @param source where the text stood, for the error: {@code --host} or {@code MURE_HOST}
     * @param tls finds what TLS needs, or fails with a line that says what is missing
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
        } else if (text.startsWith("http://")) {
            Tcp tcp = tcp(text, text.substring("http://".length()), source);
            if (!isLoopback(tcp.host())) {
                throw new CliUsageException("\"" + text + "\" in " + source
                        + " is clear HTTP, which is for this machine only: use tcp://HOST:PORT with a client certificate");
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

    /** By its form, without looking a name up. */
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
                "invalid address \"" + text + "\" in " + source + ": expected unix://PATH or tcp://HOST:PORT");
    }
}
