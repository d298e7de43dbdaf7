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
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure swarm leave}. */
final class SwarmLeave implements Command {

    /** Maximum time for a demoted manager to learn of its demotion and to archive its data. */
    private static final Duration DEMOTION_TIMEOUT = Duration.ofSeconds(15);
    /** Time for an agent to try managers that do not respond. */
    private static final Duration AGENT_PROCESSING_TIME = Duration.ofSeconds(20);
    private static final String WAITING = "waiting for this node's tasks to move or stop";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private final NodeServices services;

    SwarmLeave(NodeServices services) {
        this.services = services;
    }

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS]", "Make this node leave the swarm.", "",
                "A manager transfers leadership, gives up its vote and exits. Refused if it is the last manager, or"
                        + " if too few others are reachable. An agent hands its tasks over for up to a minute, stops the"
                        + " rest and exits. The command gives up with exit code 13 a minute after the slowest task should have"
                        + " stopped. The node is listed as down until 'mure node rm'. The data directory no longer belongs to a cluster. The services"
                        + " that 'mure swarm init' or 'join' started are stopped.",
                "", "Refused while the node has the only copy of data or backups: drain it with --move-volumes first.",
                "", "With --host, MURE_HOST or a context, the manager at that address leaves, not this host. On a"
                        + " terminal, you are asked first, even with --force. The command then does not wait for the"
                        + " node's tasks.")
                .flag("--discard-data",
                        "Leave even if the node has the only copy of data or backups. Nothing is deleted from its disk.")
                .flag("-f", "--force",
                        "Leave even if it would be refused, or if the tasks do not stop in time. Implies --discard-data.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        flags.requireNoArguments();
        // MURE_DATA_DIR may select a node that was started by hand, beside that of the services.
        String directory = invocation.environment().variable("MURE_DATA_DIR");
        boolean usesServices = invocation.targetsLocalManager() && services.areConfigured()
                && (directory == null || services.useDirectory(Path.of(directory)));
        if (!usesServices || !services.abandonUnfinishedJoin(invocation)) {
            leave(invocation);
        }
        if (usesServices) {
            services.stop();
        }
        invocation.out().append("Node left the swarm.\n");
        return ExitCode.OK;
    }

    private static void leave(Invocation invocation) {
        invocation.client().requireSingleManager("swarm leave");
        Optional<ManagerStatus> manager = identify(invocation);
        String target = manager.map(status -> "manager " + status.getNodeName()).orElse("the node") + " at "
                + invocation.client().addresses();
        invocation.warn(List.of("asking " + target + " to leave the swarm"));
        if (!invocation.targetsLocalManager()) {
            invocation.confirm("This acts on that address, not on the host where you type. Continue?");
        }
        invocation.err().flush();
        LeaveSwarmRequest request = LeaveSwarmRequest.newBuilder().setForce(invocation.flags().isSet("--force"))
                .setDiscardData(invocation.flags().isSet("--discard-data"))
                .setNodeId(manager.map(ManagerStatus::getNodeId).orElse("")).build();
        LeaveSwarmResponse response = send(invocation, request);
        invocation.warn(response.getWarningsList());
        invocation.err().flush();
        if (manager.isEmpty() ? response.getInProgress() : invocation.targetsLocalManager()) {
            awaitAgent(invocation, request, response.getWarningsList(), manager.isEmpty());
        } else if (response.getInProgress()) {
            invocation.warn(List.of("the node may still run tasks: keep its machine on until 'mure node ls' shows it"
                    + " as down"));
        }
    }

    /**
     * Repeats the request at the agent until that has left. This also reaches the agent of a manager that was forced
     * to leave, and could tell nobody.
     *
     * @param hasResponded false if the node may have no running agent
     */
    private static void awaitAgent(Invocation invocation, LeaveSwarmRequest request, List<String> warnings,
            boolean hasResponded) {
        Path directory = Endpoints.dataDirectory(invocation.environment());
        boolean local = invocation.targetsLocalManager();
        ControlClient agent = local ? agentClient(invocation.environment()) : invocation.client();
        Set<String> printed = new HashSet<>(warnings);
        boolean waiting = hasResponded;
        try {
            do {
                if (waiting && printed.add(WAITING)) {
                    invocation.warn(List.of(WAITING));
                    invocation.err().flush();
                }
                LeaveSwarmResponse response = call(agent, request);
                invocation.warn(response.getWarningsList().stream().filter(printed::add).toList());
                waiting = response.getInProgress();
                if (waiting && !response.getOverdue().isEmpty() && !request.getForce()) {
                    throw new CommandException(ExitCode.TIMED_OUT,
                            response.getOverdue() + ". The node leaves once that is"
                                    + " fixed; 'mure swarm leave --force' leaves now, but containers may remain");
                }
            } while (waiting);
        } catch (CommandException e) {
            if (!isConnectionLoss(e)) {
                throw e;
            }
            // An agent that has left exits, possibly between two requests.
            if (waiting && local && Files.exists(directory.resolve(NodeServices.CERTIFICATE))) {
                throw new CommandException(ExitCode.OUTCOME_UNKNOWN,
                        "the agent stopped before the node had left: it continues to leave when it runs again");
            }
        }
    }

    private static LeaveSwarmResponse call(ControlClient client, LeaveSwarmRequest request) {
        return client.call(request, LeaveSwarmResponse.getDefaultInstance(), AGENT_PROCESSING_TIME);
    }

    private static ControlClient agentClient(CliEnvironment environment) {
        Path socket = Endpoints.agentSocket(Endpoints.dataDirectory(environment));
        return new ControlClient(List.of(new Endpoint.UnixSocket(socket)), environment.time());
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
    private static LeaveSwarmResponse send(Invocation invocation, LeaveSwarmRequest request) {
        try {
            return invocation.client().call(request, LeaveSwarmResponse.getDefaultInstance(),
                    request.getNodeId().isEmpty() ? AGENT_PROCESSING_TIME : Duration.ZERO);
        } catch (CommandException e) {
            if (!invocation.targetsLocalManager() || !mayBeCausedByDemotion(e)) {
                throw e;
            }
            ControlClient agent = awaitWorker(invocation.environment()).orElseThrow(() -> e);
            return call(agent, request);
        }
    }

    /** True if the manager reported its demotion, or closed its socket before or during the call. */
    private static boolean mayBeCausedByDemotion(CommandException failure) {
        if (failure instanceof ControlApiException rejection) {
            return rejection.code() == Code.ABORTED;
        }
        return isConnectionLoss(failure);
    }

    private static boolean isConnectionLoss(CommandException failure) {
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
                return Optional.of(agentClient(environment));
            }
            environment.time().sleep(POLL_INTERVAL);
        }
        return Optional.empty();
    }
}
