package dev.mure.cli.command.swarm;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.connect.Endpoint;
import dev.mure.cli.connect.Endpoints;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.transport.Code;
import dev.mure.node.DataDirectory;
import dev.mure.node.Deadline;
import dev.mure.v1.GetSwarmStatusRequest;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.LeaveSwarmRequest;
import dev.mure.v1.LeaveSwarmResponse;
import dev.mure.v1.ManagerStatus;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure swarm leave}. */
final class SwarmLeave implements Command {

    /** Maximum time for a demoted manager to learn of its demotion and to archive its data. */
    private static final Duration DEMOTION_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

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
                        + " stopped.",
                "", "With --host, MURE_HOST or a context, the manager at that address leaves, not this host. On a"
                        + " terminal, you are asked first, even with --force.")
                .flag("-f", "--force", "Leave even if it would be refused.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        invocation.client().requireSingleManager("swarm leave");
        Optional<ManagerStatus> manager = identify(invocation);
        String target = manager.map(status -> "manager " + status.getNodeName()).orElse("the node") + " at "
                + invocation.client().addresses();
        invocation.warn(List.of("asking " + target + " to leave the swarm"));
        if (!invocation.targetsLocalManager()) {
            invocation.confirm("This acts on that address, not on the host where you type. Continue?");
        }
        invocation.err().flush();
        leave(invocation, LeaveSwarmRequest.newBuilder().setForce(flags.isSet("--force"))
                .setNodeId(manager.map(ManagerStatus::getNodeId).orElse("")).build());
        if (invocation.targetsLocalManager() && services.areConfigured()) {
            services.stop();
        }
        invocation.out().append("Node left the swarm.\n");
        return ExitCode.OK;
    }

    /** Returns the manager that the client calls; empty for a worker, whose agent does not describe itself. */
    private static Optional<ManagerStatus> identify(Invocation invocation) {
        try {
            return invocation.client().call(GetSwarmStatusRequest.newBuilder().setOwnView(true).build(),
                    GetSwarmStatusResponse.getDefaultInstance())
                    .getManagersList().stream().filter(ManagerStatus::getSelf).findFirst();
        } catch (CommandException e) {
            // A local manager may be exiting after its demotion; its agent then takes the request.
            if (e instanceof ControlApiException || invocation.targetsLocalManager()) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /**
     * Sends the request. The manager of a demoted node keeps its socket for a moment, but can no longer take the node
     * out of the cluster; the request then goes to the agent, for which it is idempotent.
     */
    private static void leave(Invocation invocation, LeaveSwarmRequest request) {
        try {
            invocation.client().call(request, LeaveSwarmResponse.getDefaultInstance());
        } catch (CommandException e) {
            if (!invocation.targetsLocalManager() || !mayBeCausedByDemotion(e)) {
                throw e;
            }
            ControlClient agent = awaitWorker(invocation.environment()).orElseThrow(() -> e);
            agent.call(request, LeaveSwarmResponse.getDefaultInstance());
        }
    }

    /** True if the manager reported its demotion, or closed its socket before or during the call. */
    private static boolean mayBeCausedByDemotion(CommandException failure) {
        if (failure instanceof ControlApiException rejection) {
            return rejection.code() == Code.ABORTED;
        }
        return failure.exitCode() == ExitCode.UNREACHABLE || failure.exitCode() == ExitCode.OUTCOME_UNKNOWN;
    }

    /**
     * Waits until the local data directory is a worker's. A manager whose node left before that would not recognize
     * the demotion, and would leave its data in place.
     *
     * @return a client of the agent; empty if there is no agent, or if the node remains a manager
     */
    private static Optional<ControlClient> awaitWorker(CliEnvironment environment) {
        Path directory = Endpoints.dataDirectory(environment);
        Path socket = Endpoints.agentSocket(directory);
        Deadline deadline = Deadline.after(DEMOTION_TIMEOUT, environment.time()::nanoTime);
        while (Files.exists(socket) && !deadline.isExpired()) {
            if (!Files.exists(directory.resolve(DataDirectory.MANAGER_IDENTITY))) {
                return Optional.of(new ControlClient(List.of(new Endpoint.UnixSocket(socket)), environment.time()));
            }
            environment.time().sleep(POLL_INTERVAL);
        }
        return Optional.empty();
    }
}
