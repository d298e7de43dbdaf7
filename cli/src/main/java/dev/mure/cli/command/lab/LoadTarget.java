package dev.mure.cli.command.lab;

/**
 * The destination of a script's load, on the loopback interface.
 *
 * @param domain the {@code Host} of the requests to the agents' HTTP port; empty for a published port
 */
record LoadTarget(int port, String domain) {

    static LoadTarget publishedPort(int port) {
        return new LoadTarget(port, "");
    }

    boolean isDomain() {
        return !domain.isEmpty();
    }

    String request() {
        return "GET / HTTP/1.1\r\nHost: " + (isDomain() ? domain : "localhost") + "\r\nConnection: close\r\n\r\n";
    }

    String description() {
        return isDomain() ? domain : "port " + port;
    }
}
