package dev.mure.agent.network;

import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.docker.DockerNetworks;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A simulated host for network tests: a network namespace with an address in a shared LAN, a container engine and a
 * {@link NodeNetworks}.
 */
final class TestHost {

    /** An image with a shell, an HTTP server and a client. */
    static final String IMAGE = "mure-test/tools";

    /** Size in bytes of the large file that each server offers. */
    static final int LARGE_FILE_SIZE = 5_000_000;

    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
    private static final int PORT = 7373;

    /** Script of an HTTP server that responds with its own name and the client's address. */
    private static final String SERVER_SCRIPT = "mkdir -p $1/cgi-bin; echo '#!/bin/sh' > $1/cgi-bin/who;"
            + " echo \"echo; echo $0 \\$REMOTE_ADDR\" >> $1/cgi-bin/who; chmod +x $1/cgi-bin/who;"
            + " dd if=/dev/zero of=$1/large bs=" + LARGE_FILE_SIZE + " count=1 2> /dev/null;"
            + " exec busybox httpd -f -p $2 -h $1";
    /** Script of an HTTP client. Uses `nc` because BusyBox's `wget` needs libraries that the containers lack. */
    private static final String CLIENT_SCRIPT =
            "printf 'GET /cgi-bin/who HTTP/1.0\\r\\n\\r\\n' | busybox nc -w 2 $0 $1";
    private static final Pattern RESPONSE = Pattern.compile("(?m)^(\\S+) \\[?(?:::ffff:)?([0-9.]+)]?$");

    private final String namespace;
    private final int number;
    private final String device;
    private final Path directory;
    private final List<Process> servers = new ArrayList<>();
    private final Process engine;
    private NodeNetworks networks;

    private TestHost(String prefix, int number, Path directory) throws IOException {
        this.namespace = "mure-path-" + prefix + number;
        this.number = number;
        // The name must be unique across namespaces, because wireguard-go names its host-wide socket after the device.
        this.device = "mure-" + prefix + number;
        this.directory = directory;
        this.engine = launchEngine();
        this.networks = openNetworks();
    }

    /** Starts a host in an existing namespace, without waiting for its engine. */
    static TestHost start(String prefix, int number, Path directory) throws IOException {
        return new TestHost(prefix, number, Files.createDirectories(directory.resolve("host" + number)));
    }

    private Process launchEngine() throws IOException {
        Path config = directory.resolve("daemon.json");
        Files.writeString(config, "{}");
        Files.deleteIfExists(directory.resolve("pid"));
        return new ProcessBuilder("nsenter", "--net=/run/netns/" + namespace, "dockerd", "-H", socket(), "--data-root",
                directory.resolve("data").toString(), "--exec-root", directory.resolve("exec").toString(), "--pidfile",
                directory.resolve("pid").toString(), "--config-file", config.toString(), "--bridge", "none")
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(directory.resolve("log").toFile()))
                .start();
    }

    /** Creates a {@link NodeNetworks}, as a restarted agent or a second agent on the same host would. */
    NodeNetworks openNetworks() {
        return new NodeNetworks(new NodeNetworks.Settings(nodeId(), directory.resolve("mesh-key"), () -> PORT, device),
                HostCommandRunner.inNamespace(namespace), Optional.of(new DockerNetworks(socket())));
    }

    void awaitEngine(Path image) throws IOException, InterruptedException {
        await().atMost(START_TIMEOUT).pollInterval(Duration.ofMillis(100)).until(() -> {
            if (!engine.isAlive()) {
                throw new IllegalStateException("dockerd ended: " + Files.readString(directory.resolve("log")));
            }
            return Files.exists(directory.resolve("docker.sock"))
                    && tryRun(List.of("docker", "-H", socket(), "info")).isPresent();
        });
        String _ = docker("import", "-c", "ENV PATH=/bin", image.toString(), IMAGE);
    }

    private String socket() {
        return "unix://" + directory.resolve("docker.sock");
    }

    String nodeId() {
        return "node" + number;
    }

    int number() {
        return number;
    }

    /** Returns the name with which the host's own server responds. */
    String name() {
        return namespace;
    }

    /** Returns the host's address in the LAN. */
    String address() {
        return "192.168.77." + number;
    }

    String device() {
        return device;
    }

    /** Returns the WireGuard endpoint to which other nodes send. */
    String endpoint() {
        return address() + ":" + PORT;
    }

    NodeNetworks networks() {
        return networks;
    }

    /** Closes and reopens the {@link NodeNetworks}, as an agent restart does. */
    void restartNetworks() {
        networks.close();
        networks.failOverDns();
        networks = openNetworks();
    }

    /** Runs a container with an HTTP server on port 80. If the address is empty, the engine chooses one. */
    void runServer(String name, String network, String address, String... options)
            throws IOException, InterruptedException {
        createContainer(List.of("run", "-d"), name, network, address, options);
    }

    /** Like {@link #runServer}, but only creates the container, for a later `docker start`. */
    void createServer(String name, String network, String address) throws IOException, InterruptedException {
        createContainer(List.of("create"), name, network, address);
    }

    private void createContainer(List<String> subcommand, String name, String network, String address,
            String... options)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(subcommand);
        command.addAll(List.of("--name", name, "--network", network));
        if (!address.isEmpty()) {
            command.addAll(List.of("--ip", address));
        }
        command.addAll(List.of(options));
        command.addAll(List.of(IMAGE, "sh", "-c", SERVER_SCRIPT, name, "/www", "80"));
        String _ = docker(command.toArray(String[]::new));
    }

    /** Starts an HTTP server on the host's port 53, in place of a DNS server. */
    void listen(int port) throws IOException {
        servers.add(new ProcessBuilder("ip", "netns", "exec", namespace, "sh", "-c", SERVER_SCRIPT, namespace,
                directory.resolve("www").toString(), Integer.toString(port)).start());
    }

    /**
     * Sends an HTTP request from a container. Returns `NAME ADDRESS`: the server's name and the client address that the
     * server saw.
     */
    Optional<String> request(String container, String address, int port) throws IOException, InterruptedException {
        return requestVia(List.of("docker", "-H", socket(), "exec", container), address, port);
    }

    Optional<String> request(String container, String address) throws IOException, InterruptedException {
        return request(container, address, 80);
    }

    /** Downloads the large file from a server into a container, and returns the number of bytes received. */
    int download(String container, String address) throws IOException, InterruptedException {
        return Integer.parseInt(docker("exec", container, "sh", "-c",
                "printf 'GET /large HTTP/1.0\\r\\n\\r\\n' | nc " + address + " 80 | tail -c " + LARGE_FILE_SIZE
                        + " | wc -c")
                .strip());
    }

    /** Sends the HTTP request from the host itself instead of a container. */
    Optional<String> request(String address) throws IOException, InterruptedException {
        return requestVia(List.of("ip", "netns", "exec", namespace), address, 80);
    }

    static Optional<String> requestVia(List<String> commandPrefix, String address, int port)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(commandPrefix);
        command.addAll(List.of("sh", "-c", CLIENT_SCRIPT, address, Integer.toString(port)));
        return tryRun(command).map(RESPONSE::matcher)
                .filter(Matcher::find)
                .map(match -> match.group(1) + " " + match.group(2));
    }

    /** Returns true if a process in the container has a TCP connection in state SYN_SENT. */
    boolean isConnecting(String container) throws IOException, InterruptedException {
        return docker("exec", container, "cat", "/proc/net/tcp", "/proc/net/tcp6").lines()
                .anyMatch(line -> line.trim().split("\\s+", -1)[3].equals("02"));
    }

    void removeContainers(String... names) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("docker", "-H", socket(), "rm", "-f"));
        command.addAll(List.of(names));
        var _ = tryRun(command);
    }

    /** Changes the host's address in the LAN. */
    void changeAddress(String from, String to) throws IOException, InterruptedException {
        String _ = run("ip", "addr", "del", from + "/24", "dev", "eth0");
        String _ = run("ip", "addr", "add", to + "/24", "dev", "eth0");
        String _ = run("ip", "route", "add", "default", "via", "192.168.77.254");
    }

    boolean hasKey() {
        return Files.exists(directory.resolve("mesh-key"));
    }

    /** Returns the observable network state: interfaces, routes, rules and the engine's networks. */
    List<String> networkState() throws IOException, InterruptedException {
        List<String> state = new ArrayList<>();
        for (String command : List.of("ip -br link", "ip route", "ip rule", "nft list tables", "iptables -S",
                "iptables -t nat -S")) {
            // Engines from version 28 on create this table with the first container and never delete it.
            state.addAll(
                    run(command.split(" ", -1)).lines().filter(line -> !line.equals("table ip raw")).sorted().toList());
        }
        state.addAll(docker("network", "ls", "--format", "{{.Name}}").lines().toList());
        state.add("wireguard-go: " + Files.exists(Path.of("/run/wireguard", device + ".sock")));
        return state;
    }

    /** Returns true if the engine blocks traffic from other nodes into networks that were not created to allow it. */
    boolean blocksOldNetworks() throws IOException, InterruptedException {
        return Integer
                .parseInt(docker("version", "--format", "{{.Server.APIVersion}}").strip().split("\\.", -1)[1]) >= 48;
    }

    String docker(String... args) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("docker", "-H", socket()));
        command.addAll(List.of(args));
        return run(command);
    }

    /** Runs a command in the host's namespace. */
    String run(String... args) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("ip", "netns", "exec", namespace));
        command.addAll(List.of(args));
        return run(command);
    }

    /** Runs a command in the host's namespace with the given standard input. */
    void pipe(String input, String program) throws IOException, InterruptedException {
        String _ = run("sh", "-c", "printf %s \"$0\" | " + program, input);
    }

    static String run(List<String> command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(String.join(" ", command) + ": " + output);
        }
        return output;
    }

    private static Optional<String> tryRun(List<String> command) throws IOException, InterruptedException {
        try {
            return Optional.of(run(command).strip());
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Stops all processes and containers, even if a test failed midway. */
    void stop() throws IOException, InterruptedException {
        networks.close();
        servers.forEach(Process::destroy);
        removeContainers(tryRun(List.of("docker", "-H", socket(), "ps", "-aq")).orElse("").split("\n", -1));
        engine.destroy();
    }

    /** Deletes the remaining devices, mounts and files after {@link #stop}. */
    void delete() throws IOException, InterruptedException {
        if (!engine.waitFor(30, TimeUnit.SECONDS)) {
            engine.destroyForcibly().waitFor();
        }
        var _ = tryRun(List.of("ip", "-n", namespace, "link", "del", device));
        MeshLock lock = MeshLock.of(device);
        if (lock.tryAcquire()) {
            lock.remove();
        }
        for (String mount : Files.readAllLines(Path.of("/proc/self/mounts")).reversed()) {
            String mountPoint = mount.split(" ", -1)[1];
            if (mountPoint.startsWith(directory + "/")) {
                var _ = tryRun(List.of("umount", "-l", mountPoint));
            }
        }
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        }
    }
}
