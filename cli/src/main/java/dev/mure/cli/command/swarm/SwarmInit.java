package dev.mure.cli.command.swarm;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.GetClusterRequest;
import dev.mure.v1.GetClusterResponse;
import dev.mure.v1.GetJoinTokenRequest;
import dev.mure.v1.GetJoinTokenResponse;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure swarm init}. */
final class SwarmInit implements Command {

    private final NodeServices services;

    SwarmInit(NodeServices services) {
        this.services = services;
    }

    @Override
    public CommandSpec spec() {
        return NodeFlags.declare(FlagSpecs.command("[OPTIONS]", "Make this machine the first manager of a new swarm.",
                "",
                "Starts the services of the installed package, a manager and an agent, now and at every boot."))
                .flag("--autolock",
                        "Managers must be unlocked after each start, with a key that 'mure swarm unlock-key' prints.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        if (!invocation.targetsLocalManager()) {
            throw new CliUsageException(
                    "'swarm init' applies to this machine, but --host, MURE_HOST or a context selects another"
                            + " manager: remove that setting");
        }
        List<String> firstStartOptions = new ArrayList<>(List.of("--init"));
        if (flags.isSet("--autolock")) {
            firstStartOptions.add("--autolock");
        }
        firstStartOptions.addAll(NodeFlags.firstStartOptions(flags));
        services.start(new NodeSetup("", "", "", NodeFlags.managerOptions(flags), firstStartOptions,
                NodeFlags.agentOptions(flags)), invocation);
        if (NodeFlags.usesEngine(flags)) {
            invocation.warn(services.engineWarnings());
        }

        var cluster = invocation.client().call(GetClusterRequest.getDefaultInstance(),
                GetClusterResponse.getDefaultInstance());
        var token = invocation.client().call(
                GetJoinTokenRequest.newBuilder().setRole(CertificateRole.CERTIFICATE_ROLE_WORKER).build(),
                GetJoinTokenResponse.getDefaultInstance());
        invocation.out().append("""
                Swarm initialized: current node (%s) is now a manager.

                To add a worker to this swarm, run the following command:

                    %s

                To add a manager to this swarm, run 'mure swarm join-token manager' and follow the instructions.

                """.formatted(cluster.getLeaderId(), JoinCommandText.forPackage(token)));
        return ExitCode.OK;
    }
}
