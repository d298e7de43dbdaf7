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
                    new Entry("MURE_HOST",
                            "Managers to connect to, as with --host. Order of precedence: --host, --context,"
                                    + " MURE_HOST, MURE_CONTEXT, 'mure context use', the socket of this machine."),
                    new Entry("MURE_CERT", "File with the client certificate for tcp:// in --host or MURE_HOST."),
                    new Entry("MURE_CONTEXT", "Context to use, as with --context."),
                    new Entry("MURE_CONFIG",
                            "Directory where contexts are stored. Default: $XDG_CONFIG_HOME/mure, else ~/.config/mure."),
                    new Entry("MURE_LAB", "Name of the lab that 'mure lab' uses."),
                    new Entry("BROWSER", "Browser that 'mure ui' opens. Default: the desktop's."),
                    new Entry("DOCKER_CONFIG",
                            "Directory of the registry credentials that --with-registry-auth sends. Default: ~/.docker."),
                    new Entry("TMPDIR", "Directory that holds an image while it is pushed. Default: /var/tmp."),
                    new Entry("COMPOSE_FILE", "If it names other files than the default one, -c is required."),
                    new Entry("COMPOSE_PROJECT_NAME", "A variable for compose files. Default: the stack's name."),
                    new Entry("COMPOSE_PROFILES", "Comma-separated compose profiles, used if no --profile is given.")),
            new Glossary("Managers and agents", "Variable",
                    new Entry("MURE_DATA_DIR",
                            "The data directory; commands look for the manager's socket there. Default:"
                                    + " /var/lib/mure for root, else $XDG_DATA_HOME/mure, else ~/.local/share/mure."),
                    new Entry("MURE_JOIN_TOKEN",
                            "Join token, also for 'mure swarm join'. Unlike --token it is not visible in the"
                                    + " process list."),
                    new Entry("MURE_UNLOCK_KEY", "Unlock key of a manager, if autolock is on."),
                    new Entry("MURE_HTTP_ADDR", "Address or interface on which an agent serves domains. Default: all."),
                    new Entry("MURE_HTTP_PORT", "An agent's port for HTTP to domains. Default: 80."),
                    new Entry("MURE_HTTPS_PORT", "An agent's port for HTTPS to domains. Default: 443."),
                    new Entry("MURE_HANDOVER_TIMEOUT",
                            "How long a shutdown of the machine waits for its tasks to move; 0 moves none. Default: 1m."),
                    new Entry("MURE_KEEP_CONNECTIONS",
                            "How long connections to published ports stay open after their agent is stopped,"
                                    + " and how long it serves for a restarted agent that waits for a manager."
                                    + " Default: 1h with the packages, else 3s."),
                    new Entry("MURE_DISK_SPACE_CHECK",
                            "off: an agent neither measures its disks nor reports that they fill up. Default: on,"
                                    + " but off in labs."),
                    new Entry("MURE_LOG_LEVEL", "ERROR, WARN, INFO or DEBUG. Default: INFO."),
                    new Entry("MURE_JAVA_OPTS",
                            "Additional JVM options, such as -Xmx4g. Without them the heap of a manager may grow"
                                    + " to 1 GiB, that of an agent to 256 MiB."),
                    new Entry("HTTPS_PROXY",
                            "The proxy through which a manager reaches the ACME authority and the receivers of"
                                    + " notifications: http://[USER:PASSWORD@]HOST:PORT."),
                    new Entry("HTTP_PROXY", "The same for receivers whose URL has no TLS."),
                    new Entry("NO_PROXY", "Names, domains and IPv4 ranges that need no proxy, separated by commas."),
                    new Entry("DOCKER_HOST", "The engine of an agent, as with --docker-host.")),
            new Glossary("Starting", "Variable",
                    new Entry("MURE_MANAGER_ARGS", "In /etc/mure/manager.env: flags for the service mure-manager."),
                    new Entry("MURE_AGENT_ARGS", "In /etc/mure/agent.env: flags for the service mure-agent."),
                    new Entry("MURE_MANAGER_UNIT",
                            "In the units of a node's agent and manager: the manager's unit. The agent starts it on"
                                    + " promotion, and on a worker the manager exits instead of standing by."),
                    new Entry("MURE_STAY_PARENT",
                            "yes, in the unit of an agent: the service can stop while a process remains to serve"
                                    + " open connections."),
                    new Entry("MURE_WORKLOAD_CGROUP",
                            "In the unit of an agent: the cgroup for rsync, restic and tasks that are plain"
                                    + " processes. Default: the agent's own."),
                    new Entry("MURE_JAVA_HOME",
                            "The JDK to run on, 25 or newer. Default: the runtime of the package, else the first"
                                    + " suitable one from $JAVA_HOME, the PATH and the usual directories.")));

    static final List<Glossary> FILES_AND_PORTS = List.of(
            new Glossary("Files", "Path",
                    new Entry("/var/lib/mure",
                            "The data directory: the node's identity and a manager's state. Owned by the user mure."
                                    + " Never start two nodes from copies of it."),
                    new Entry("/var/lib/mure/node", "The node ID."),
                    new Entry("/var/lib/mure/certificates", "The node's private key and certificate, in node.pem."),
                    new Entry("/var/lib/mure/raft", "A manager's log and snapshots, encrypted."),
                    new Entry("/var/lib/mure/data-keys",
                            "Encryption keys of the log and snapshots. Without autolock, data-keys.kek in the same"
                                    + " directory decrypts this file."),
                    new Entry("/var/lib/mure/last-start",
                            "A manager's name, address and ports from its last start."),
                    new Entry("/var/lib/mure/standby",
                            "On a worker: the managers that its own manager joins when the node is promoted."),
                    new Entry("/var/lib/mure/raft-left-ID",
                            "A manager's state from when it left, was demoted or gave up lost history. Never read again."),
                    new Entry("/var/lib/mure-agent",
                            "The agent's own state. Owned by root. Without the packages it is agent in the data"
                                    + " directory."),
                    new Entry("/etc/mure/manager.env", "Variables of the service mure-manager, such as"
                            + " MURE_MANAGER_ARGS=--http-port 7372."),
                    new Entry("/etc/mure/agent.env",
                            "The same for mure-agent. In both files, 'mure swarm init' and 'join' set their own"
                                    + " flags, and 'leave' removes those. Your other settings stay."),
                    new Entry("/etc/mure/unfinished-join",
                            "Exists while an 'init' or 'join' remains to be repeated or undone."),
                    new Entry("/run/mure-files", "Secrets and configs of the node's containers, in memory."),
                    new Entry("/usr/lib/mure", "The programs and their Java runtime."),
                    new Entry("/usr/share/doc/mure", "The manual."),
                    new Entry("~/.config/mure/contexts", "A user's contexts, with their private keys.")),
            new Glossary("Sockets", "Path",
                    new Entry("/run/mure/mure.sock",
                            "The manager of this machine. Root and the group mure may use it, which grants full"
                                    + " access. Without the packages it is mure.sock in the data directory."),
                    new Entry("/var/lib/mure/agent.sock",
                            "Used by commands while no manager runs on the node, for example by 'mure swarm leave'"
                                    + " on a worker."),
                    new Entry("/run/mure/docker.sock",
                            "Docker's API: the node's engine plus the swarm endpoints, for users with access to the"
                                    + " engine. A request starts an agent that was stopped, unless mure-agent.socket was"
                                    + " stopped too. Without the packages it is docker.sock in the data directory.")),
            new Glossary("Ports", "Port",
                    new Entry("7370/tcp", "On managers, for all nodes and for programs: gRPC (--grpc-port)."),
                    new Entry("7371/tcp", "On managers, for the other managers: Raft (--raft-port)."),
                    new Entry("7372/tcp",
                            "On managers, by convention, for operators on other machines: HTTPS. Closed without"
                                    + " --http-port."),
                    new Entry("7373/tcp",
                            "On all nodes, for all nodes: forwarded connections to published ports (--listen of"
                                    + " the agent)."),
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
