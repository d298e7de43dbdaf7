package dev.mure.agent.runtime.docker;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Optional;

/** Passes requests on to a real registry, except for those that a fault of hosted registries answers. */
final class RegistryFront implements AutoCloseable {

    private static final int TLS_HANDSHAKE = 0x16;

    enum Fault {
        NONE, PULL_LIMIT, DENIED_PULL, EXPIRED_TOKEN, OUTAGE, OUTAGE_WITH_CODE, CLOSED
    }

    private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final int registryPort;
    private final Fault fault;

    RegistryFront(int registryPort, Fault fault) throws IOException {
        this.registryPort = registryPort;
        this.fault = fault;
        Thread.startVirtualThread(this::accept);
        if (fault == Fault.CLOSED) {
            server.close();
        }
    }

    String name() {
        return "127.0.0.1:" + server.getLocalPort();
    }

    private void accept() {
        try {
            while (true) {
                Socket client = server.accept();
                Thread.startVirtualThread(() -> serve(client));
            }
        } catch (IOException e) {
            // The server socket was closed.
        }
    }

    private void serve(Socket client) {
        try (client) {
            String head = readHead(client.getInputStream());
            Optional<String> refusal =
                    head.isEmpty() ? Optional.of(response("400 Bad Request", "", "")) : refusal(head);
            if (refusal.isPresent()) {
                String text = refusal.get();
                client.getOutputStream()
                        .write((head.startsWith("HEAD") ? text.substring(0, text.indexOf("\r\n\r\n") + 4) : text)
                                .getBytes(ISO_8859_1));
                return;
            }
            try (Socket registry = new Socket(InetAddress.getLoopbackAddress(), registryPort)) {
                registry.getOutputStream()
                        .write(head.replaceFirst("\r\n", "\r\nConnection: close\r\n").getBytes(ISO_8859_1));
                registry.getInputStream().transferTo(client.getOutputStream());
            }
        } catch (IOException e) {
            // The engine closed the connection.
        }
    }

    /** Returns an empty string for a TLS handshake, after whose failure engines try plain HTTP. */
    private static String readHead(InputStream in) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            int next = in.read();
            if (next < 0 || (head.isEmpty() && next == TLS_HANDSHAKE)) {
                in.skipNBytes(in.available());
                return "";
            }
            head.append((char) next);
        }
        return head.toString();
    }

    private Optional<String> refusal(String head) {
        boolean pull = head.matches("(?s)GET \\S*/manifests/.*");
        return Optional.ofNullable(switch (fault) {
            case NONE, CLOSED -> null;
            case PULL_LIMIT -> pull ? response("429 Too Many Requests", "", error("TOOMANYREQUESTS")) : null;
            case DENIED_PULL -> pull ? response("403 Forbidden", "", error("DENIED")) : null;
            case EXPIRED_TOKEN -> head.matches("(?s)\\w+ /token.*")
                    ? response("403 Forbidden", "", error("DENIED"))
                    : response("401 Unauthorized",
                            "WWW-Authenticate: Bearer realm=\"http://" + name() + "/token\",service=\"test\"\r\n",
                            error("UNAUTHORIZED"));
            case OUTAGE -> response("503 Service Unavailable", "", "");
            case OUTAGE_WITH_CODE -> pull ? response("503 Service Unavailable", "", error("UNAVAILABLE")) : null;
        });
    }

    /** The message says nothing about the kind of error. */
    private static String error(String code) {
        return "{\"errors\":[{\"code\":\"" + code + "\",\"message\":\"Not today.\"}]}";
    }

    private static String response(String status, String headers, String body) {
        return "HTTP/1.1 " + status + "\r\n" + headers
                + "Content-Type: application/json\r\nConnection: close\r\nContent-Length: "
                + body.length() + "\r\n\r\n" + body;
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
