package dev.mure.cli;

import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.lab.Distribution;
import dev.mure.lab.FreePorts;
import dev.mure.lab.Polling;
import dev.mure.lab.internal.TestDirectory;
import dev.mure.node.ManagerSocket;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Runs typical commands, so that the launcher can record their classes for the CLI's AOT cache. The JVM loads every
 * class of that cache at each start, so rare commands do not belong here. Exits with 1 if a command has failed.
 */
public final class ClientTraining {

    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);
    /** Each has the compose file as its standard input. None may contact a registry, or wait for a task. */
    private static final List<String> COMMANDS = List.of(
            "stack config -c -",
            "node ls",
            "secret create password -",
            "service create --name web --replicas 0 --publish 8000:80 --update-monitor 1ms --no-resolve-image web:1",
            "service update --image web:2 --secret-add password --no-resolve-image web",
            "service inspect --format {{.Spec.Name}} web",
            "stack deploy --plan --resolve-image never -c - shop",
            "stack deploy --detach --resolve-image never -c - shop",
            "service ls",
            "service ps shop_db",
            "service logs web",
            "swarm client-certificate --output @DIRECTORY@/client.pem training",
            "context create remote --host tcp://127.0.0.1:@PORT@ --cert @DIRECTORY@/client.pem",
            "--context remote service ls");

    private final Path directory;
    private final String httpPort = Integer.toString(FreePorts.next());

    private ClientTraining(Path directory) {
        this.directory = directory;
    }

    public static void main(String[] arguments) throws IOException {
        boolean complete = true;
        try (TestDirectory directory = TestDirectory.create()) {
            ClientTraining training = new ClientTraining(directory.path());
            if (System.getProperty("os.name").equals("Linux")) {
                complete = training.runWithManager();
            } else {
                // No manager runs here, so the commands get only as far as their first call.
                var _ = training.runCommands();
            }
        }
        System.exit(complete ? 0 : 1);
    }

    private boolean runWithManager() throws IOException {
        ProcessBuilder builder = new ProcessBuilder(Distribution.ofThisProcess().orElseThrow().launcher().toString(),
                "manager", "--init", "--data-dir", directory.toString(), "--name", "training",
                "--advertise", "127.0.0.1", "--http-port", httpPort,
                "--grpc-port", Integer.toString(FreePorts.next()), "--raft-port", Integer.toString(FreePorts.next()))
                .inheritIO();
        // The variables of the user's own node must not reach this one.
        builder.environment().keySet().retainAll(List.of("PATH", "MURE_JAVA_HOME"));
        builder.environment().put("MURE_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
        Process manager = builder.start();
        Runnable stop = () -> manager.destroyForcibly().onExit().join();
        try (InterruptHooks.Registration _ = InterruptHooks.SYSTEM.register(stop)) {
            Polling.until("the manager to start", START_TIMEOUT,
                    () -> !manager.isAlive() || Files.exists(directory.resolve(ManagerSocket.NAME)));
            return runCommands();
        } finally {
            stop.run();
        }
    }

    /** Returns true if all commands have succeeded. */
    private boolean runCommands() throws IOException {
        byte[] composeFile;
        try (InputStream in = Objects.requireNonNull(ClientTraining.class.getResourceAsStream("training.yml"))) {
            composeFile = in.readAllBytes();
        }
        CliEnvironment environment = CliEnvironment.ofThisProcess(Map.of("MURE_DATA_DIR", directory.toString(),
                "MURE_CONFIG", directory.resolve("config").toString()));
        boolean complete = true;
        for (String command : COMMANDS) {
            String[] words = Stream.of(command.split(" "))
                    .map(word -> word.replace("@PORT@", httpPort).replace("@DIRECTORY@", directory.toString()))
                    .toArray(String[]::new);
            complete &=
                    new Mure(environment.withInput(new ByteArrayInputStream(composeFile))).run(words) == ExitCode.OK;
        }
        return complete;
    }
}
