package dev.mure.cli.command.swarm;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.LeaveSwarmRequest;
import dev.mure.v1.LeaveSwarmResponse;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure swarm leave}. */
final class SwarmLeave implements Command {

    private final NodeServices services;

    SwarmLeave(NodeServices services) {
        this.services = services;
    }

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS]", "Make this node leave the swarm.", "",
                "A manager transfers leadership, gives up its vote and exits. Refused if it is the last manager, or"
                        + " if too few others are reachable. An agent has its tasks rescheduled, stops them and"
                        + " exits; the node is listed as down until 'mure node rm'. The data directory no longer"
                        + " belongs to a cluster. The services that 'mure swarm init' or 'join' started are"
                        + " stopped.")
                .flag("-f", "--force", "Leave even if it would be refused.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        invocation.client().requireSingleManager("swarm leave");
        invocation.client().call(LeaveSwarmRequest.newBuilder().setForce(flags.isSet("--force")).build(),
                LeaveSwarmResponse.getDefaultInstance());
        if (invocation.targetsLocalManager() && services.areConfigured()) {
            services.stop();
        }
        invocation.out().append("Node left the swarm.\n");
        return ExitCode.OK;
    }
}
