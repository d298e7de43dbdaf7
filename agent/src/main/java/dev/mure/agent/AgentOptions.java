package dev.mure.agent;

import dev.mure.agent.dockerapi.DockerSocket;
import dev.mure.agent.files.TaskFileMounts;
import dev.mure.agent.runtime.ContainerRuntime;
import dev.mure.agent.runtime.DeclaredResources;
import dev.mure.agent.runtime.docker.DockerFiles;
import dev.mure.agent.runtime.docker.DockerNetworks;
import dev.mure.agent.runtime.docker.DockerRuntime;
import dev.mure.agent.runtime.process.ProcessRuntime;
import dev.mure.agent.traffic.ports.HttpPorts;
import dev.mure.agent.traffic.tunnel.TunnelOptions;
import dev.mure.features.MureVersion;
import dev.mure.node.DataDirectory;
import dev.mure.node.HostName;
import dev.mure.node.NodeAddress;
import dev.mure.node.SharedMemoryDirectory;
import dev.mure.node.registry.DockerLogins;
import dev.mure.node.template.GoDuration;
import dev.mure.trust.JoinToken;
import dev.mure.trust.JoinTokenOption;
import dev.mure.v1.GenericResource;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Command-line options of {@code mure agent}. */
@Command(name = "mure agent", mixinStandardHelpOptions = true, sortOptions = false,
        usageHelpAutoWidth = true, description = "Runs the containers of this node for the cluster that it joins.",
        exitCodeListHeading = "%nExit codes:%n", exitCodeList = {
            "0:The agent was stopped, or has left the swarm.",
            AgentMain.EXIT_FAILURE + ":The agent can't run. Its last line of output gives the reason.",
            "70:Internal error. A restart may help.",
            AgentMain.EXIT_USAGE + ":Invalid command line."},
        footer = {
            "",
            "A node that joins needs a token: get one on a manager with 'mure swarm join-token worker'. An agent on a manager's"
                    + " data directory needs none."})
final class AgentOptions {

    enum RuntimeName {
        docker, process
    }

    private static final Pattern NAME_PATTERN = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_.-]{0,254}");
    private static final Pattern PERCENT_PATTERN = Pattern.compile("[1-9][0-9]?");
    private static final Set<String> WILDCARD_ADDRESSES = Set.of("0.0.0.0", "::");
    private static final String OFF = "off";
    private static final Pattern INTERFACE_PATTERN = Pattern.compile("[A-Za-z][\\w.@-]{0,14}");
    private static final String EXPECTED_PORT = "a number from 1 to 65535";
    private static final Duration DEFAULT_KEEP_CONNECTIONS = Duration.ofSeconds(3);
    /** With the agent's own stop, this stays below the 90 s after which systemd kills a service. */
    static final Duration MAX_HANDOVER_TIMEOUT = Duration.ofMinutes(1);
    private static final String TCP_SCHEME = "tcp://";

    @Option(names = "--data-dir", paramLabel = "DIR",
            description = "Directory for the node's state. A manager and an agent with the same directory are one"
                    + " node. Default: $MURE_DATA_DIR, else /var/lib/mure for root, else ~/.local/share/mure")
    private @Nullable Path dataDir;

    @Option(names = "--state-dir", paramLabel = "DIR",
            description = "Directory for the agent's own state, if the data directory belongs to another user."
                    + " Existing agent state in the data directory is migrated. Default: agent in the data"
                    + " directory")
    private @Nullable Path stateDir;

    @Option(names = "--name", paramLabel = "NAME", description = "Name of the node. Default: the host name.")
    private @Nullable String name;

    @Option(names = "--join", paramLabel = "HOST:PORT", split = ",", defaultValue = "127.0.0.1:7370",
            description = "Managers to join. The others are discovered through them. Default: ${DEFAULT-VALUE}")
    private List<String> join =
            List.of();

    @Option(names = "--advertise", paramLabel = "HOST[:PORT]",
            description = "Address that other agents use to forward connections for published ports to this node."
                    + " Default: the local address of its connection to a manager")
    private @Nullable String advertise;

    @Option(names = "--listen", paramLabel = "HOST:PORT",
            description = "Listen address for connections from other agents. Default: port 7373, on loopback if"
                    + " --advertise is a loopback address, else on all addresses")
    private @Nullable String listen;

    @Option(names = "--http-addr", paramLabel = "ADDRESS",
            description = "IP address or interface on which this node serves domains. Default: $MURE_HTTP_ADDR, else"
                    + " all addresses")
    private @Nullable String httpAddress;

    @Option(names = "--http-port", paramLabel = "PORT",
            description = "Port for HTTP to domains; open only while the cluster has a domain. Default:"
                    + " $MURE_HTTP_PORT, else 80")
    private @Nullable String httpPort;

    @Option(names = "--https-port", paramLabel = "PORT",
            description = "Port for HTTPS to domains. Default: $MURE_HTTPS_PORT, else 443")
    private @Nullable String httpsPort;

    @Option(names = "--token", paramLabel = "TOKEN",
            description = "Join token, needed once. Other users of the machine can see the command line, so prefer"
                    + " --token-file or the variable. Default: $MURE_JOIN_TOKEN")
    private @Nullable String token;

    @Option(names = "--token-file", paramLabel = "FILE", description = "File that holds the join token.")
    private @Nullable Path tokenFile;

    @Option(names = "--runtime", paramLabel = "docker|process", required = true,
            description = "Container runtime: a Docker Engine, or plain processes without isolation.")
    private RuntimeName runtime =
            RuntimeName.docker;

    @Option(names = "--images", paramLabel = "DIR",
            description = "process: the directory of the images, NAME/TAG/image.json. Default: images in the data"
                    + " directory, or in --state-dir if there is one.")
    private @Nullable Path images;

    @Option(names = "--docker-host", paramLabel = "unix://PATH",
            description = "docker: address of the engine. Default: $DOCKER_HOST, else unix:///var/run/docker.sock")
    private @Nullable String dockerHost;

    @Option(names = "--bare-engine",
            description = "docker: Tasks that mount /var/run/docker.sock get the engine's own socket. By default"
                    + " they get the node's socket, which also serves the swarm API.")
    private boolean bareEngine;

    @Option(names = "--image-cleanup", paramLabel = "PERCENT|off", defaultValue = "80",
            description = "docker: usage of the engine's data disk above which images that Mure pulled and no"
                    + " revision needs are removed, oldest first. Default: ${DEFAULT-VALUE}")
    private String imageCleanup =
            "";

    @Option(names = "--generic-resource", paramLabel = "KIND=COUNT",
            description = "Countable resource of this node, such as gpu=2, for 'mure service create"
                    + " --generic-resource'; or KIND=NAME for each named resource. May be repeated. An"
                    + " engine's own node-generic-resources count as well.")
    private List<String> genericResources =
            List.of();

    @Option(names = "--keep-connections", paramLabel = "DURATION",
            description = "How long open connections to published ports may continue after this agent is stopped,"
                    + " and how long it serves for a restarted agent that waits for a manager."
                    + " Default: $MURE_KEEP_CONNECTIONS, else 3s")
    private @Nullable String keepConnections;

    @Option(names = "--handover-timeout", paramLabel = "DURATION",
            description = "How long a shutdown of this machine may wait for its tasks to move to other nodes; at most"
                    + " 1m, and 0 moves none. Default: $MURE_HANDOVER_TIMEOUT, else 1m")
    private @Nullable String handoverTimeout;

    private final Map<String, String> environment;

    @Spec
    private @Nullable CommandSpec spec;

    AgentOptions(Map<String, String> environment) {
        this.environment = environment;
    }

    /** Performs the checks that the parser cannot. */
    void validate() {
        for (String address : join) {
            if (NodeAddress.parse(address).isEmpty()) {
                throw usageError("Invalid value for option '--join': '" + address + "' (expected: HOST:PORT)");
            }
        }
        if (advertise != null && NodeAddress.parse(advertise).isEmpty() && NodeAddress.parseHost(advertise).isEmpty()) {
            throw usageError(
                    "Invalid value for option '--advertise': '" + advertise + "' (expected: HOST or HOST:PORT)");
        }
        if (tunnelOptions().advertisedHost().filter(WILDCARD_ADDRESSES::contains).isPresent()) {
            throw usageError(
                    "--advertise " + advertise
                            + " is a wildcard address: specify the address at which the other machines reach this one");
        }
        if (listen != null && NodeAddress.parse(listen).isEmpty()) {
            throw usageError("Invalid value for option '--listen': '" + listen + "' (expected: HOST:PORT)");
        }
        if (name != null && !NAME_PATTERN.matcher(name).matches()) {
            throw usageError("Invalid value for option '--name': '" + name + "' (expected: letters, digits and -_.)");
        }
        if (!imageCleanup.equals(OFF) && !PERCENT_PATTERN.matcher(imageCleanup).matches()) {
            throw usageError("Invalid value for option '--image-cleanup': '" + imageCleanup
                    + "' (expected: a whole number from 1 to 99, or off)");
        }
        Duration _ = keepConnections();
        Duration _ = handoverTimeout();
        HttpPorts _ = domainPorts();
        List<GenericResource> _ = genericResources();
        try {
            Optional<JoinToken> _ = token();
        } catch (IllegalArgumentException e) {
            throw usageError(String.valueOf(e.getMessage()));
        }
        if (runtime == RuntimeName.docker && images != null) {
            throw usageError("Option '--images' is for --runtime process");
        }
        if (runtime == RuntimeName.process && dockerHost != null) {
            throw usageError("Option '--docker-host' is for --runtime docker");
        }
        if (runtime == RuntimeName.docker && !isEngineAddress(dockerHost())) {
            throw usageError("Invalid address of the container engine: '" + dockerHost()
                    + "' (expected: unix:///PATH or tcp://HOST:PORT)");
        }
    }

    /** Returns the generic resources declared for the node. */
    List<GenericResource> genericResources() {
        try {
            return DeclaredResources.parse(genericResources);
        } catch (IllegalArgumentException e) {
            throw usageError("Invalid value for option '--generic-resource': '" + e.getMessage() + "' (expected: "
                    + DeclaredResources.EXPECTED + ")");
        }
    }

    /** Returns how long connections that are open when the agent stops may continue. */
    Duration keepConnections() {
        return setting("--keep-connections", keepConnections, "MURE_KEEP_CONNECTIONS", GoDuration.EXPECTED,
                GoDuration::parse).orElse(DEFAULT_KEEP_CONNECTIONS);
    }

    /** Returns how long a shutdown of the machine may be delayed; zero if nothing is handed over. */
    Duration handoverTimeout() {
        return setting("--handover-timeout", handoverTimeout, "MURE_HANDOVER_TIMEOUT", "a duration from 0 to 1m",
                AgentOptions::parseHandoverTimeout).orElse(MAX_HANDOVER_TIMEOUT);
    }

    private static Duration parseHandoverTimeout(String text) {
        Duration timeout = GoDuration.parse(text);
        if (timeout.isNegative() || timeout.compareTo(MAX_HANDOVER_TIMEOUT) > 0) {
            throw new IllegalArgumentException();
        }
        return timeout;
    }

    /** Returns the address and ports on which this node serves domains. */
    HttpPorts domainPorts() {
        HttpPorts ports = new HttpPorts(
                setting("--http-addr", httpAddress, "MURE_HTTP_ADDR", "an IP address or the name of an interface",
                        AgentOptions::parseBindAddress).orElse(""),
                setting("--http-port", httpPort, "MURE_HTTP_PORT", EXPECTED_PORT, AgentOptions::parsePort)
                        .orElse(HttpPorts.STANDARD.http()),
                setting("--https-port", httpsPort, "MURE_HTTPS_PORT", EXPECTED_PORT, AgentOptions::parsePort)
                        .orElse(HttpPorts.STANDARD.https()));
        if (ports.http() == ports.https()) {
            throw usageError("--http-port and --https-port are both " + ports.http() + ": give two different ports");
        }
        return ports;
    }

    private static String parseBindAddress(String text) {
        if (text.isEmpty() || WILDCARD_ADDRESSES.contains(text)) {
            return "";
        }
        return INTERFACE_PATTERN.matcher(text).matches() ? text : InetAddress.ofLiteral(text).getHostAddress();
    }

    private static int parsePort(String text) {
        int port = Integer.parseInt(text);
        if (port < 1 || port > 0xFFFF) {
            throw new IllegalArgumentException(EXPECTED_PORT);
        }
        return port;
    }

    /** Parses an option or, without it, its environment variable. Empty if neither is set. */
    private <T> Optional<T> setting(String option, @Nullable String given, String variable, String expected,
            Function<String, T> parser) {
        String value = given != null ? given : environment.get(variable);
        try {
            return Optional.ofNullable(value).map(parser);
        } catch (IllegalArgumentException e) {
            throw usageError("Invalid value for " + (given != null ? "option '" + option + "'" : "$" + variable) + ": '"
                    + value + "' (expected: " + expected + ")");
        }
    }

    Path dataDir() {
        return dataDir != null
                ? dataDir
                : DataDirectory.defaultPath(environment, System.getProperty("user.name", ""),
                        Path.of(System.getProperty("user.home", "/")));
    }

    /** Returns the directory for state that the agent does not share with a manager. */
    Path stateDir() {
        return stateDir != null ? stateDir : dataDir().resolve(StateDirectory.DEFAULT_NAME);
    }

    String name() {
        return name == null ? HostName.local() : name;
    }

    List<String> join() {
        return List.copyOf(join);
    }

    /** Returns the addresses at which other agents reach this agent. */
    TunnelOptions tunnelOptions() {
        Optional<String> value = Optional.ofNullable(advertise);
        Optional<NodeAddress> hostAndPort = value.flatMap(NodeAddress::parse);
        return new TunnelOptions(hostAndPort.map(NodeAddress::host).or(() -> value.flatMap(NodeAddress::parseHost)),
                hostAndPort.map(NodeAddress::port), Optional.ofNullable(listen).flatMap(NodeAddress::parse));
    }

    /** Returns the join token, if one was given. */
    Optional<JoinToken> token() {
        return JoinTokenOption.find(Optional.ofNullable(token), Optional.ofNullable(tokenFile), environment);
    }

    /** Returns the disk usage, in percent, at which images are removed; 0 for never. */
    int imageCleanup() {
        return imageCleanup.equals(OFF) ? 0 : Integer.parseInt(imageCleanup);
    }

    RuntimeName runtime() {
        return runtime;
    }

    /**
     * Opens the selected runtime, which stores its state under {@code state}. An engine reached over TCP may be on
     * another host.
     */
    ContainerRuntime openRuntime(Path state, String nodeId, Optional<DockerSocket> socket) throws IOException {
        return switch (runtime) {
            case docker -> new DockerRuntime(resolveUnderscoredHost(dockerHost()), DockerLogins.of(environment),
                    dockerHost().startsWith(TCP_SCHEME)
                            ? DockerFiles.NONE
                            : DockerFiles.in(Path.of("/run/mure-files", nodeId), state.resolve("docker")),
                    Files.createDirectories(state).resolve("pulled-images"),
                    socket.filter(_ -> !bareEngine && engineSocket().isPresent())
                            .map(dockerSocket -> dockerSocket::pathForContainer));
            case process -> new ProcessRuntime(images(),
                    state.resolve("process"), MureVersion.CURRENT,
                    SharedMemoryDirectory.directory(nodeId).map(TaskFileMounts::in));
        };
    }

    /** Returns the engine's Unix socket; empty if there is none on this host. */
    Optional<Path> engineSocket() {
        return runtime == RuntimeName.docker && !dockerHost().startsWith(TCP_SCHEME)
                ? Optional.of(Path.of(URI.create(dockerHost()).getPath()))
                : Optional.empty();
    }

    /** Opens the container engine's networks; empty if tasks are not containers. */
    Optional<DockerNetworks> openEngineNetworks() throws IOException {
        return runtime == RuntimeName.docker
                ? Optional.of(new DockerNetworks(resolveUnderscoredHost(dockerHost())))
                : Optional.empty();
    }

    /**
     * Returns the image directory. It defaults to the location of the agent's private state, because write access to it
     * allows running arbitrary code as the agent.
     */
    private Path images() {
        if (images != null) {
            return images;
        }
        return (stateDir != null ? stateDir : dataDir()).resolve("images");
    }

    private String dockerHost() {
        return dockerHost != null
                ? dockerHost
                : environment.getOrDefault("DOCKER_HOST", "unix:///var/run/docker.sock");
    }

    private static boolean isEngineAddress(String address) {
        if (address.startsWith(TCP_SCHEME)) {
            return parseTcpAddress(address).isPresent();
        }
        try {
            return address.startsWith("unix:/") && URI.create(address).getPath().length() > 1;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    private static Optional<NodeAddress> parseTcpAddress(String engine) {
        return NodeAddress.parse(engine.substring(TCP_SCHEME.length()).replaceFirst("/.*", ""));
    }

    /**
     * Resolves a host name that contains an underscore, as container names may, because the Docker library rejects such
     * names.
     */
    private static String resolveUnderscoredHost(String engine) throws IOException {
        if (!engine.startsWith(TCP_SCHEME) || engine.indexOf('_') < 0) {
            return engine;
        }
        NodeAddress address = parseTcpAddress(engine).orElseThrow();
        try {
            String ip = address.resolve().getFirst().getAddress().getHostAddress();
            return engine.replace(address.toString(), new NodeAddress(ip, address.port()).toString());
        } catch (UnknownHostException e) {
            throw new IOException("the container engine " + engine + " was not found: its host name can't be resolved",
                    e);
        }
    }

    private ParameterException usageError(String message) {
        if (spec == null) {
            throw new IllegalStateException("not parsed yet");
        }
        return new ParameterException(spec.commandLine(), message);
    }
}
