package dev.mure.it.bench.ingress;

import dev.mure.lab.FreePorts;
import dev.mure.lab.Network;
import dev.mure.lab.SystemCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs two HAProxy instances on one host. The first proxies connections either directly to a task, or over TLS through
 * the second, which represents another node.
 */
public final class Haproxy implements AutoCloseable {

    private static final String DEFAULTS = """
            global
              maxconn 4000
              ssl-default-bind-options ssl-min-ver TLSv1.3
              ssl-default-server-options ssl-min-ver TLSv1.3
            defaults
              mode tcp
              timeout connect 5s
              timeout client 60s
              timeout server 60s
            """;

    private final Network.Host host;
    private final Path directory;
    private final String tlsOptions;
    private final StringBuilder localConfig = new StringBuilder(DEFAULTS);
    private final StringBuilder remoteConfig = new StringBuilder(DEFAULTS);
    private final List<Process> processes = new ArrayList<>();

    private Haproxy(Network.Host host, Path directory, String tlsOptions) {
        this.host = host;
        this.directory = directory;
        this.tlsOptions = tlsOptions;
    }

    /** Generates the TLS certificate. No proxy runs until {@link #start} is called. */
    public static Haproxy prepare(Network.Host host) throws IOException {
        Path directory = Files.createTempDirectory("mure-haproxy");
        Path key = directory.resolve("key.pem");
        Path certificate = directory.resolve("certificate.pem");
        String _ = SystemCommand.run(List.of("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                "ec_paramgen_curve:prime256v1", "-nodes",
                "-days", "2", "-subj", "/CN=bench", "-keyout", key.toString(), "-out", certificate.toString()));
        Path bundle =
                Files.writeString(directory.resolve("both.pem"), Files.readString(certificate) + Files.readString(key));
        return new Haproxy(host, directory, "ssl crt " + bundle + " ca-file " + certificate + " verify required");
    }

    /** Adds a route from the first instance directly to a task's port, and returns the port to connect to. */
    public int addLocalRoute(int taskPort) {
        int port = FreePorts.next();
        addListener(localConfig, port, "", taskPort, "");
        return port;
    }

    /** Adds a route to a task's port through both instances, and returns the port to connect to. */
    public int addRemoteRoute(int taskPort) {
        int port = FreePorts.next();
        int tlsPort = FreePorts.next();
        addListener(localConfig, port, "", tlsPort, tlsOptions);
        addListener(remoteConfig, tlsPort, tlsOptions, taskPort, "");
        return port;
    }

    private void addListener(StringBuilder config, int port, String bindOptions, int serverPort, String serverOptions) {
        config.append("""
                listen port%d
                  bind %s:%d %s
                  server next 127.0.0.1:%d %s
                """.formatted(port, host.address(), port, bindOptions, serverPort, serverOptions));
    }

    public void start() throws IOException {
        launch("here", localConfig.toString());
        launch("there", remoteConfig.toString());
    }

    private void launch(String name, String config) throws IOException {
        Path file = Files.writeString(directory.resolve(name + ".cfg"), config);
        List<String> command = new ArrayList<>(host.launcher());
        command.addAll(List.of("haproxy", "-db", "-f", file.toString()));
        processes.add(new ProcessBuilder(command)
                .redirectError(directory.resolve(name + ".log").toFile())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start());
    }

    @Override
    public void close() throws IOException {
        for (Process process : processes) {
            var _ = process.destroyForcibly().onExit().join();
        }
        try (var files = Files.list(directory)) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
        }
        Files.delete(directory);
    }
}
