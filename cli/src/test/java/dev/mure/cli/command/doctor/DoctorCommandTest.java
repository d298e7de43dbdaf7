package dev.mure.cli.command.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.command.doctor.DoctorCommand.NetworkChecks;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.node.NodeAddress;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DoctorCommandTest extends TestWithManager {

    @Test
    void reportsAMissingEngineAndMissingCgroups() throws IOException {
        HostSystem host = new HostSystem(directory);
        assertThat(host.checkEngine(Path.of("/var/run/docker.sock")).message())
                .isEqualTo("there is no container engine at /var/run/docker.sock");
        assertThat(host.checkLimits().message()).isEqualTo("the kernel can't limit cpu and memory");

        Path cgroups = Files.createDirectories(directory.resolve("sys/fs/cgroup"));
        Files.writeString(cgroups.resolve("cgroup.controllers"), "cpuset cpu io\n");
        assertThat(host.checkLimits().message()).isEqualTo("the kernel can't limit memory");
        Files.createDirectory(cgroups.resolve("memory"));
        assertThat(host.checkLimits().isOk()).isTrue();
    }

    @Test
    void usesThePackageNamesOfTheDistribution() throws IOException {
        PackageManager packages = new PackageManager(directory);
        assertThat(packages.installCommand("docker.io")).isEqualTo("apt install docker.io");
        install("usr/bin/dnf");
        assertThat(packages.installCommand(List.of("iproute2", "nftables", "conntrack")))
                .isEqualTo("dnf install iproute nftables conntrack-tools");
        install("usr/bin/apt");
        assertThat(packages.installCommand("docker.io")).isEqualTo("apt install docker.io");
    }

    @Test
    void reportsMissingNetworkPrerequisites() throws IOException {
        assertThat(NetworkChecks.check(directory)).isEqualTo(
                new Diagnosis("networks", "service networks require ip, nft, wg, conntrack, wireguard-go",
                        "apt install iproute2 nftables wireguard-tools conntrack wireguard-go"));

        Files.createDirectories(directory.resolve("sys/module/wireguard"));
        install("sbin/ip", "usr/bin/wg", "usr/sbin/conntrack");
        assertThat(NetworkChecks.check(directory).remedy()).isEqualTo("apt install nftables");
        install("usr/sbin/nft");
        assertThat(NetworkChecks.check(directory).isOk()).isTrue();

        Files.delete(directory.resolve("sys/module/wireguard"));
        install("usr/bin/wireguard-go");
        assertThat(NetworkChecks.check(directory).message())
                .isEqualTo("the kernel has neither WireGuard nor /dev/net/tun");
        Files.createDirectories(directory.resolve("dev/net/tun"));
        assertThat(NetworkChecks.check(directory).isOk()).isTrue();
    }

    private void install(String... programs) throws IOException {
        for (String program : programs) {
            Path file = directory.resolve(program);
            Files.createDirectories(file.getParent());
            assertThat(Files.createFile(file).toFile().setExecutable(true)).isTrue();
        }
    }

    @Test
    void detectsASocketThatIsNotAnEngine() throws IOException {
        try (StubHttpManager notAnEngine = StubHttpManager.onUnixSocket(directory.resolve("docker.sock"))) {
            assertThat(notAnEngine.requests()).isEmpty();
            assertThat(new HostSystem(directory).checkEngine(Path.of("/docker.sock")).message())
                    .isEqualTo("the process listening at /docker.sock is not a container engine");
        }
    }

    @ParameterizedTest
    @CsvSource({"20.10.24+dfsg1, false", "28.5.2, false", "dev, false", "29.0.0-rc.1, true", "100.1, true"})
    void notesAnEngineNewerThanAnyTested(String version, boolean newer) {
        Diagnosis diagnosis = HostSystem.checkEngineVersion(version, Path.of("/docker.sock"));
        assertThat(diagnosis.isOk()).isTrue();
        assertThat(diagnosis.message().contains("newer than any that this release was tested with")).isEqualTo(newer);
    }

    @Test
    void checksThatOtherNodesAreReachable() throws IOException {
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String address = "127.0.0.1:" + other.getLocalPort();
            assertThat(HostSystem.checkReachable("n2", new NodeAddress("127.0.0.1", other.getLocalPort())).isOk())
                    .isTrue();
            manager.respond("ListNodes", ListNodesResponse.newBuilder()
                    .addNodes(NodeView.newBuilder()
                            .setNode(Node.newBuilder().setName("n2")
                                    .setManager(ManagerRole.newBuilder().setGrpcAddress(address))))
                    .build());
            assertThat(mure("doctor").out()).contains("ok     n2          responds at " + address + "\n");
        }
    }

    @Test
    void rejectsAnInvalidAddress() {
        CliRun run = mure("doctor", "a b");
        assertThat(run.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(run.err()).startsWith("mure: invalid value \"a b\" for MANAGER: expected HOST[:PORT]");
    }

    @Test
    void reportsAnEngineThatDoesNotRespond() throws IOException {
        try (ServerSocketChannel hung = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            hung.bind(UnixDomainSocketAddress.of(directory.resolve("docker.sock")));

            assertThat(new HostSystem(directory).checkEngine(Path.of("/docker.sock"), Duration.ofMillis(50)).message())
                    .isEqualTo("the engine at /docker.sock does not respond");
        }
    }
}
