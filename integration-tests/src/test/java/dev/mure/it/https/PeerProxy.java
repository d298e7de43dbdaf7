package dev.mure.it.https;

import dev.mure.testing.ThirdPartyTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Runs a reverse proxy for comparison: on loopback, with a given certificate, and without update checks. */
public enum PeerProxy {

    CADDY("""
            {
              admin off
              auto_https off
              persist_config off
              ocsp_stapling off
              servers {
                protocols h1 h2
              }
            }
            https://localhost:%1$d {
              bind 127.0.0.1
              tls %3$s %3$s
              encode gzip
              reverse_proxy 127.0.0.1:%2$d
            }
            """) {
        @Override
        List<String> arguments(Path config, int port) {
            return List.of("run", "--adapter", "caddyfile", "--config", config.toString());
        }
    },

    TRAEFIK("""
            http:
              routers:
                web: {rule: "Host(`localhost`)", service: web, middlewares: [gzip], tls: {}}
              middlewares:
                gzip: {compress: {}}
              services:
                web: {loadBalancer: {servers: [{url: "http://127.0.0.1:%2$d"}]}}
            tls:
              certificates: [{certFile: "%3$s", keyFile: "%3$s"}]
            """) {
        @Override
        List<String> arguments(Path config, int port) {
            return List.of("--global.checkNewVersion=false", "--global.sendAnonymousUsage=false",
                    "--entryPoints.https.address=127.0.0.1:" + port, "--providers.file.filename=" + config);
        }
    };

    private final String template;

    PeerProxy(String template) {
        this.template = template;
    }

    abstract List<String> arguments(Path config, int port);

    public String program() {
        return name().toLowerCase(Locale.ROOT);
    }

    /**
     * Starts the proxy for the name {@code localhost}; empty if it is not on the PATH.
     *
     * @param credentials a PEM file with the certificate and its key
     */
    public Optional<Process> start(Path directory, int port, int backendPort, Path credentials) throws IOException {
        Optional<Path> executable = ThirdPartyTools.findOnPath(program());
        if (executable.isEmpty()) {
            return Optional.empty();
        }
        Path config = Files.writeString(directory.resolve(program() + ".yml"),
                template.formatted(port, backendPort, credentials));
        List<String> command = new ArrayList<>(List.of(executable.get().toString()));
        command.addAll(arguments(config, port));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true)
                .redirectOutput(directory.resolve(program() + ".log").toFile());
        builder.environment().put("HOME", directory.toString());
        return Optional.of(builder.start());
    }
}
