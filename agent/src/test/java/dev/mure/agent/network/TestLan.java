package dev.mure.agent.network;

import static org.junit.jupiter.api.Assertions.fail;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/**
 * Simulated hosts in network namespaces, connected by a bridge in another namespace. Does not touch the real host's
 * network. Requires root.
 */
final class TestLan {

    private static final List<String> REQUIRED_EXECUTABLES =
            List.of("dockerd", "docker", "ip", "nft", "wg", "wireguard-go", "conntrack", "iptables", "nsenter",
                    "busybox");

    private final String prefix = String.format("%04x", ThreadLocalRandom.current().nextInt(1 << 16));
    private final List<String> namespaces = new ArrayList<>();
    private final List<TestHost> hosts = new ArrayList<>();
    private final Path directory;

    private TestLan(Path directory) {
        this.directory = directory;
    }

    /**
     * Starts the LAN. If a prerequisite is missing, skips the calling test, or fails it with
     * {@code -Dmure.docker=required}.
     */
    static TestLan startOrSkip(int hosts) throws Exception {
        Optional<String> problem = missingPrerequisite();
        if (problem.isPresent()) {
            String message = "needs hosts of its own: " + problem.get();
            if (System.getProperty("mure.docker", "auto").equals("required")) {
                fail(message);
            }
            Assumptions.abort(message);
        }
        TestLan lan = new TestLan(Files.createTempDirectory("mure-path"));
        try {
            lan.start(hosts);
            return lan;
        } catch (Exception | Error e) {
            lan.stop();
            throw e;
        }
    }

    private static Optional<String> missingPrerequisite() {
        return System.getProperty("user.name").equals("root")
                ? REQUIRED_EXECUTABLES.stream()
                        .filter(program -> !HostCommandRunner.onHost().isInstalled(program))
                        .findFirst()
                        .map(missing -> missing + " is not installed")
                : Optional.of("not root");
    }

    private void start(int count) throws Exception {
        String lan = createNamespace("lan");
        ip("-n", lan, "link", "add", "lan", "type", "bridge");
        ip("-n", lan, "addr", "add", "192.168.77.254/24", "dev", "lan");
        ip("-n", lan, "link", "set", "lan", "up");
        for (int number = 1; number <= count; number++) {
            String host = createNamespace(Integer.toString(number));
            String port = "port" + number;
            ip("-n", lan, "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", host);
            ip("-n", lan, "link", "set", port, "master", "lan", "up");
            ip("-n", host, "addr", "add", "192.168.77." + number + "/24", "dev", "eth0");
            ip("-n", host, "link", "set", "eth0", "up");
            ip("-n", host, "route", "add", "default", "via", "192.168.77.254");
            // With forwarding off, the engine enables it and sets the forward policy to drop. The newest engines leave
            // bridged traffic unfiltered.
            String _ = TestHost.run(List.of("ip", "netns", "exec", host, "sh", "-c", "cd /proc/sys/net;"
                    + " echo 0 > ipv4/ip_forward; echo 0 > bridge/bridge-nf-call-iptables"));
            hosts.add(TestHost.start(prefix, number, directory));
        }
        Path image = buildImage();
        for (TestHost host : hosts) {
            host.awaitEngine(image);
        }
    }

    private String createNamespace(String name) throws IOException, InterruptedException {
        String fullName = "mure-path-" + prefix + name;
        ip("netns", "add", fullName);
        namespaces.add(fullName);
        ip("-n", fullName, "link", "set", "lo", "up");
        return fullName;
    }

    private static void ip(String... args) throws IOException, InterruptedException {
        String _ = TestHost.run(Stream.concat(Stream.of("ip"), Stream.of(args)).toList());
    }

    private Path buildImage() throws IOException, InterruptedException {
        Path root = Files.createDirectories(directory.resolve("image"));
        Files.createDirectories(root.resolve("www/cgi-bin"));
        Path bin = Files.createDirectories(root.resolve("bin"));
        String busybox = TestHost.run(List.of("sh", "-c", "command -v busybox")).strip();
        Files.copy(Path.of(busybox), bin.resolve("busybox"), StandardCopyOption.COPY_ATTRIBUTES);
        for (String library : TestHost.run(List.of("sh", "-c", "ldd " + busybox + " || true")).split("\\s+", -1)) {
            if (library.startsWith("/")) {
                Path copy = root.resolve(library.substring(1));
                Files.createDirectories(copy.getParent());
                Files.copy(Path.of(library), copy, StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
        for (String program : List.of("sh", "httpd", "nc", "chmod", "mkdir", "cat", "wc", "dd", "tail")) {
            Files.createSymbolicLink(bin.resolve(program), Path.of("busybox"));
        }
        Path archive = directory.resolve("image.tar");
        String _ = TestHost.run(List.of("tar", "-C", root.toString(), "-cf", archive.toString(), "."));
        return archive;
    }

    TestHost host(int number) {
        return hosts.get(number - 1);
    }

    List<TestHost> hosts() {
        return List.copyOf(hosts);
    }

    /** Returns the observable network state of all hosts. */
    List<String> networkState() throws IOException, InterruptedException {
        List<String> state = new ArrayList<>();
        for (TestHost host : hosts) {
            host.networkState().forEach(line -> state.add(host.number() + ": " + line));
        }
        return state;
    }

    /** Sends an HTTP request from a host in the LAN that is not a node. */
    Optional<String> requestFromOutside(String address, int port) throws IOException, InterruptedException {
        return TestHost.requestVia(List.of("ip", "netns", "exec", namespaces.getFirst()), address, port);
    }

    /** Like {@link #requestFromOutside}, from a given port. Closes the connection after the server does. */
    String requestFromPort(int sourcePort, String address, int port) throws IOException, InterruptedException {
        return TestHost.run(List.of("ip", "netns", "exec", namespaces.getFirst(), "perl", "-MIO::Socket::INET", "-e", """
                $s = IO::Socket::INET->new(LocalPort => shift, PeerAddr => shift, ReuseAddr => 1, Timeout => 10) or die $@;
                print $s "GET /cgi-bin/who HTTP/1.0\\r\\n\\r\\n"; print <$s>""", Integer.toString(sourcePort),
                address + ":" + port));
    }

    /**
     * Sends a datagram from a host that is not a node. Returns the reply, or an empty string if none arrives within a
     * second.
     */
    String sendFromOutside(String address, int port, String payload) throws IOException, InterruptedException {
        return TestHost.run(List.of("ip", "netns", "exec", namespaces.getFirst(), "bash", "-c",
                "exec 3<> /dev/udp/$0/$1; printf %s \"$2\" >&3; timeout 1 head -c ${#2} <&3 || true", address,
                Integer.toString(port), payload));
    }

    /** Like {@link #requestFromOutside}, but routes the request through the given host. */
    Optional<String> requestFromOutsideVia(TestHost gateway, String address) throws IOException, InterruptedException {
        ip("-n", namespaces.getFirst(), "route", "replace", address + "/32", "via", gateway.address());
        return requestFromOutside(address, 80);
    }

    void stop() throws IOException, InterruptedException {
        for (TestHost host : hosts) {
            host.stop();
        }
        for (TestHost host : hosts) {
            host.delete();
        }
        for (String namespace : namespaces) {
            ip("netns", "del", namespace);
        }
        String _ = TestHost.run(List.of("rm", "-rf", "--one-file-system", directory.toString()));
    }
}
