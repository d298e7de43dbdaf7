package dev.mure.cli.command.swarm;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.UsageErrors;
import dev.mure.node.NodeAddress;
import dev.mure.node.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure swarm join}. */
final class SwarmJoin implements Command {

    private static final int PORT = 7370;

    private final NodeServices services;

    SwarmJoin(NodeServices services) {
        this.services = services;
    }

    @Override
    public CommandSpec spec() {
        return NodeFlags.add(FlagSpecs.command("[OPTIONS] HOST[:PORT]",
                "Make this machine a node of the swarm of that manager.", "",
                "As a worker or a manager, as the token says. Starts the services of the installed package, now and whenever the"
                        + " machine starts."))
                .value("--token", "TOKEN", "Join token: 'mure swarm join-token worker|manager' prints it on a manager.")
                .value("--token-file", "FILE", "File that holds it: other users see a command line.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        String given = flags.onlyArgument("HOST[:PORT]");
        String manager = NodeAddress.parse(given).or(() -> NodeAddress.parse(given + ":" + PORT))
                .orElseThrow(() -> Flags.invalid("the manager", given, "HOST or HOST:PORT"))
                .toString();
        String token = token(flags, invocation.environment().variable("MURE_JOIN_TOKEN"));
        services.requireFresh();
        List<String> join = List.of("--join", manager);
        List<String> always = new ArrayList<>(List.of("--standby"));
        always.addAll(join);
        List<String> agent = new ArrayList<>(NodeFlags.agent(flags));
        agent.addAll(join);
        services.start(always, NodeFlags.manager(flags), token, agent);
        invocation.out().append("This node joined a swarm as a ").append(services.manages() ? "manager" : "worker")
                .append(".\n");
        return ExitCode.OK;
    }

    private static String token(Flags flags, @Nullable String variable) {
        String file = flags.value("--token-file");
        String token = flags.value("--token");
        if (file != null) {
            try {
                return TextFile.read(Path.of(file)).strip();
            } catch (IOException e) {
                throw new UsageErrors("can't read --token-file " + file + ": " + e.getMessage());
            }
        }
        if (token != null || variable != null) {
            return token != null ? token : String.valueOf(variable);
        }
        throw new UsageErrors(
                "joining needs a token: add --token TOKEN; 'mure swarm join-token worker|manager' prints it on a"
                        + " manager");
    }
}
