package dev.mure.cli.command.manual;

import dev.mure.cli.command.manual.Glossary.Entry;
import dev.mure.cli.process.ExitCode;
import java.util.ArrayList;
import java.util.List;

/**
 * Reference data on the environment variables, files, sockets, ports and exit codes of Mure's executables. Tests check
 * it against the sources and the systemd units.
 */
final class EnvironmentReference {

    static final List<Glossary> VARIABLES = List.of(
            new Glossary("Commands", "Variable",
                    new Entry("MURE_HOST", "Managers to talk to, as with --host. The first of these decides: --host,"
                            + " --context, MURE_HOST, MURE_CONTEXT, 'mure context use', the socket of this machine."),
                    new Entry("MURE_CERT", "File with the client certificate for tcp:// in --host or MURE_HOST."),
                    new Entry("MURE_CONTEXT", "Context to use, as with --context."),
                    new Entry("MURE_CONFIG",
                            "Directory of contexts. Default: $XDG_CONFIG_HOME/mure, else ~/.config/mure."),
                    new Entry("MURE_LAB", "Which of your labs 'mure lab' means."),
                    new Entry("BROWSER", "The program with which 'mure ui' opens its pages. Default: the desktop's."),
                    new Entry("DOCKER_CONFIG", "Directory of the logins that --with-registry-auth passes on."
                            + " Default: ~/.docker."),
                    new Entry("COMPOSE_PROFILES", "Profiles of compose files, with commas between, where no --profile"
                            + " is given.")),
            new Glossary("Managers and agents", "Variable",
                    new Entry("MURE_DATA_DIR",
                            "The data directory; commands look for the manager's socket there. Default:"
                                    + " /var/lib/mure for root, else $XDG_DATA_HOME/mure, else ~/.local/share/mure."),
                    new Entry("MURE_JOIN_TOKEN",
                            "Join token, also for 'mure swarm join'. Unlike --token it does not show"
                                    + " in the list of processes."),
                    new Entry("MURE_UNLOCK_KEY", "Unlock key of a manager, where autolock is on."),
                    new Entry("MURE_KEEP_CONNECTIONS", "How long connections to published ports go on after their agent"
                            + " was stopped. Default: 1h with the packages, else 3s."),
                    new Entry("MURE_LOG_LEVEL", "ERROR, WARN, INFO or DEBUG. Default: INFO."),
                    new Entry("MURE_JAVA_OPTS", "Further options of the JVM, such as -Xmx4g. Without them the heap of a"
                            + " manager may grow to 1 GiB, that of an agent to 256 MiB."),
                    new Entry("DOCKER_HOST", "The engine of an agent, as with --docker-host.")),
            new Glossary("Starting", "Variable",
                    new Entry("MURE_MANAGER_ARGS", "In /etc/mure/manager.env: flags for the service mure-manager."),
                    new Entry("MURE_AGENT_ARGS", "In /etc/mure/agent.env: flags for the service mure-agent."),
                    new Entry("MURE_STAY_PARENT", "yes, in the unit of an agent: the service ends while a process stays"
                            + " for open connections."),
                    new Entry("MURE_JAVA_HOME",
                            "The JDK to run on, 25 or newer. Default: the runtime of the package, else"
                                    + " the first that fits of $JAVA_HOME, the PATH and the usual directories.")));

    static final List<Glossary> FILES_AND_PORTS = List.of(
            new Glossary("Files", "Path",
                    new Entry("/var/lib/mure",
                            "The data directory: who this node is, and a manager's state. Belongs to the"
                                    + " user mure. Never start two nodes from copies of it."),
                    new Entry("/var/lib/mure/node", "The id of the node."),
                    new Entry("/var/lib/mure/certificates", "Its private key and certificate, in node.pem."),
                    new Entry("/var/lib/mure/raft", "A manager's log and snapshots, encrypted."),
                    new Entry("/var/lib/mure/data-keys", "The keys to them. Without autolock, data-keys.kek beside it"
                            + " opens that file."),
                    new Entry("/var/lib/mure/last-start",
                            "A manager's name, address and ports, as it was last started."),
                    new Entry("/var/lib/mure/standby",
                            "Says that the node was demoted: its manager waits to be promoted."),
                    new Entry("/var/lib/mure/raft-left-ID", "What a manager held when it left or was demoted. Nothing"
                            + " reads it again."),
                    new Entry("/var/lib/mure-agent",
                            "The agent's own state. Belongs to root. Without the packages it is"
                                    + " agent in the data directory."),
                    new Entry("/etc/mure/manager.env", "Variables of the service mure-manager, such as"
                            + " MURE_MANAGER_ARGS=--http-port 7372."),
                    new Entry("/etc/mure/agent.env", "The same for mure-agent. 'mure swarm init' and 'join' write both"
                            + " anew, 'leave' deletes them."),
                    new Entry("/run/mure-files", "Secrets and configs of the node's containers, in memory."),
                    new Entry("/usr/lib/mure", "The programs and their Java runtime."),
                    new Entry("/usr/share/doc/mure", "The manual."),
                    new Entry("~/.config/mure/contexts", "A user's contexts, with their private keys.")),
            new Glossary("Sockets", "Path",
                    new Entry("/run/mure/mure.sock",
                            "The manager of this machine. Root and the group mure may use it, and"
                                    + " so do everything. Without the packages it is mure.sock in the data directory."),
                    new Entry("/var/lib/mure/agent.sock",
                            "Where commands ask while no manager runs on the node, as for 'mure swarm leave' on a worker."),
                    new Entry("/run/mure/docker.sock",
                            "Docker's API: the node's engine with the swarm in it, for those who"
                                    + " may use the engine. A request starts an agent that was stopped, unless mure-agent.socket"
                                    + " was stopped too. Without the packages it is docker.sock in the data directory.")),
            new Glossary("Ports", "Port",
                    new Entry("7370/tcp", "On managers, for all nodes and for programs: gRPC (--grpc-port)."),
                    new Entry("7371/tcp", "On managers, for the other managers: Raft (--raft-port)."),
                    new Entry("7372/tcp",
                            "On managers, by custom, for operators on other machines: HTTPS. Closed without"
                                    + " --http-port."),
                    new Entry("7373/tcp", "On all nodes, for all nodes: connections to published ports are passed on"
                            + " (--listen of the agent)."),
                    new Entry("7373/udp", "On all nodes, for all nodes: WireGuard, while the cluster has a network."),
                    new Entry("30000 and up", "On all nodes: ports that are published without a number.")));

    private EnvironmentReference() {}

    /** Returns the exit codes of the client commands, and of each command that defines its own. */
    static List<Glossary> exitCodes(CommandDescription root) {
        List<Glossary> glossaries = new ArrayList<>();
        glossaries.add(new Glossary("Commands", "Code", ExitCode.all().stream()
                .map(code -> new Entry(Integer.toString(code.number()), code.description())).toList()));
        for (CommandDescription command : root.subcommands()) {
            if (!command.exitCodes().isEmpty()) {
                glossaries.add(new Glossary(command.name(), "Code", command.exitCodes().entrySet().stream()
                        .map(code -> new Entry(code.getKey(), code.getValue())).toList()));
            }
        }
        return glossaries;
    }
}
