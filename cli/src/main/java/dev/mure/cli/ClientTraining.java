package dev.mure.cli;

import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.cli.process.RandomIds;
import dev.mure.cli.process.Screen;
import dev.mure.cli.process.StandardStream;
import dev.mure.cli.process.TimeSource;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/** Runs typical commands without a manager, so that the launcher can record their classes for the AOT cache. */
public final class ClientTraining {

    private static final String COMPOSE_FILE = """
            services:
              web:
                image: web
                ports: ["80:80"]
                volumes: ["data:/data"]
                deploy: {replicas: 2, update_config: {order: start-first}}
                x-mure: {domain: "web.example.com:80"}
            volumes:
              data:
            """;
    private static final List<String> COMMANDS = List.of("version", "service --help", "context ls", "stack config -c -",
            "stack deploy -c - shop", "service create --name web --publish 80:80 web", "service ls", "service ps web",
            "service update --image web:2 web", "service logs web", "node ls", "swarm status", "explain");

    private ClientTraining() {}

    public static void main(String[] arguments) {
        // No socket can be below /dev/null, so each call fails at once and changes nothing.
        Map<String, String> variables = Map.of("MURE_HOST", "unix:///dev/null/mure.sock");
        for (String command : COMMANDS) {
            InputStream in = new ByteArrayInputStream(COMPOSE_FILE.getBytes(StandardCharsets.UTF_8));
            var _ = new Mure(new CliEnvironment(in, StandardStream.out(), StandardStream.err(), variables,
                    TimeSource.SYSTEM, RandomIds.UUIDS, Screen.SYSTEM, InterruptHooks.SYSTEM)).run(command.split(" "));
        }
    }
}
