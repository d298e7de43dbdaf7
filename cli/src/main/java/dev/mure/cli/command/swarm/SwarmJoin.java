package dev.mure.cli.command.swarm;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.node.NodeAddress;
import dev.mure.node.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure swarm join}. */
final class SwarmJoin implements Command {

    private static final int DEFAULT_PORT = 7370;

    private final NodeServices services;

    SwarmJoin(NodeServices services) {
        this.services = services;
    }

    @Override
    public CommandSpec spec() {
        return NodeFlags.declare(FlagSpecs.command("[OPTIONS] HOST[:PORT] [HOST[:PORT]...]",
                "Join this machine to the swarm of the given managers.", "",
                "The token determines whether it joins as a worker or a manager. Starts the services of the"
                        + " installed package, now and at every boot. The managers are tried in order.",
                "",
                "If a join fails or is interrupted, repeat it, or undo it with 'mure swarm leave'."))
                .value("--availability", "active|pause|drain", "Availability of the new node. Default: active.")
                .value("--token", "TOKEN", "Join token: 'mure swarm join-token worker|manager' prints it on a manager.")
                .value("--token-file", "FILE", "Read the token from a file, because other users can see command lines.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        String managers = managers(flags);
        String token = token(flags, invocation.environment().variable("MURE_JOIN_TOKEN"));
        List<String> firstStartOptions = new ArrayList<>(NodeFlags.firstStartOptions(flags));
        String availability = flags.value("--availability");
        if (availability != null) {
            if (!List.of("active", "pause", "drain").contains(availability)) {
                throw Flags.invalid("--availability", availability, "active, pause or drain");
            }
            firstStartOptions.addAll(List.of("--availability", availability));
        }
        List<String> joinOptions = List.of("--join", managers);
        List<String> managerOptions = new ArrayList<>(List.of("--standby"));
        managerOptions.addAll(joinOptions);
        managerOptions.addAll(NodeFlags.managerOptions(flags));
        List<String> agentOptions = new ArrayList<>(NodeFlags.agentOptions(flags));
        agentOptions.addAll(joinOptions);
        services.start(new NodeSetup(managers, token, Objects.requireNonNullElse(availability, "active"),
                managerOptions, firstStartOptions, agentOptions), invocation);
        if (NodeFlags.usesEngine(flags)) {
            invocation.warn(services.engineWarnings());
        }
        invocation.out().append("This node joined a swarm as a ").append(services.isManager() ? "manager" : "worker")
                .append(".\n");
        return ExitCode.OK;
    }

    private static String managers(Flags flags) {
        List<String> managers = new ArrayList<>();
        for (String argument : flags.requireArguments("HOST[:PORT]")) {
            managers.add(NodeAddress.parse(argument).or(() -> NodeAddress.parse(argument + ":" + DEFAULT_PORT))
                    .orElseThrow(() -> Flags.invalid("the manager", argument, "HOST or HOST:PORT"))
                    .toString());
        }
        return String.join(",", managers);
    }

    private static String token(Flags flags, @Nullable String fromEnvironment) {
        String file = flags.value("--token-file");
        String token = flags.value("--token");
        if (file != null) {
            try {
                return TextFile.read(Path.of(file)).strip();
            } catch (IOException e) {
                throw new CliUsageException("can't read --token-file " + file + ": " + e.getMessage());
            }
        }
        if (token != null || fromEnvironment != null) {
            return token != null ? token : String.valueOf(fromEnvironment);
        }
        throw new CliUsageException(
                "joining needs a token: add --token TOKEN; 'mure swarm join-token worker|manager' prints it on a"
                        + " manager");
    }
}
