package dev.mure.cli.command.swarm;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.spec.AddressPool;
import dev.mure.v1.AddressPoolSettings;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.GetClusterRequest;
import dev.mure.v1.GetClusterResponse;
import dev.mure.v1.GetJoinTokenRequest;
import dev.mure.v1.GetJoinTokenResponse;
import dev.mure.v1.UpdateSwarmRequest;
import dev.mure.v1.UpdateSwarmResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure swarm init}. */
final class SwarmInit implements Command {

    private final NodeServices services;

    SwarmInit(NodeServices services) {
        this.services = services;
    }

    @Override
    public CommandSpec spec() {
        FlagSpecs specs = NodeFlags
                .declare(FlagSpecs.command("[OPTIONS]", "Make this machine the first manager of a new swarm.",
                        "",
                        "Starts the services of the installed package, a manager and an agent, now and at every boot."))
                .flag("--autolock",
                        "Managers must be unlocked after each start, with a key that 'mure swarm unlock-key' prints.");
        return AddressPoolFlags.declare(specs).build();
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
        Optional<AddressPoolSettings> pool = AddressPoolFlags.parse(flags);
        Optional<String> problem = pool.flatMap(AddressPool.DEFAULT::findProblem);
        if (problem.isPresent()) {
            throw new CliUsageException(problem.get());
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

        String addresses = pool.map(settings -> setPool(settings, invocation))
                .orElse("Address pool: " + AddressPool.DEFAULT);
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
        invocation.out().append("""
                %s
                If the nodes must reach other hosts in this pool, change it before you deploy: see 'mure help networks'.
                """.formatted(addresses));
        return ExitCode.OK;
    }

    /** Returns the description of the pool and its limits. */
    private static String setPool(AddressPoolSettings settings, Invocation invocation) {
        UpdateSwarmRequest.Builder request = UpdateSwarmRequest.newBuilder().setRequest(invocation.newRequestId(0));
        request.getSwarmUpdateBuilder().setAddressPool(settings);
        try {
            return String.join("\n", invocation.client().call(request.build(), UpdateSwarmResponse.getDefaultInstance())
                    .getAddressLimitsList());
        } catch (CommandException e) {
            invocation.warn(List.of("the swarm is initialized, but still needs its pool: use 'mure swarm update "
                    + AddressPoolFlags.POOL + " CIDR'"));
            throw e;
        }
    }
}
