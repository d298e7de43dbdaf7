package dev.mure.cli.command.swarm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.cli.process.Screen;
import dev.mure.cli.process.TimeSource;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.node.CommandResult;
import dev.mure.v1.AddressPoolSettings;
import dev.mure.v1.GetClusterResponse;
import dev.mure.v1.GetJoinTokenResponse;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.UpdateSwarmRequest;
import dev.mure.v1.UpdateSwarmResponse;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class NodeServicesTest {

    @TempDir
    Path root;

    private final List<String> calls = new ArrayList<>();
    private final ByteArrayOutputStream errors = new ByteArrayOutputStream();
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private String failing = "";
    private String status = "";
    private NodeServices.ProcessRunner managerStart = _ -> new CommandResult(0, "", "");

    /** Returns a fake host that records each command, and the environment files with which the manager is started. */
    private NodeServices host() {
        return new NodeServices(root, command -> {
            String call = String.join(" ", command);
            if (call.contains("StatusText")) {
                return new CommandResult(0, status, "");
            }
            calls.add(call);
            if (call.endsWith("enable --now mure-manager.service")) {
                calls.add(Files.readString(root.resolve("etc/mure/manager.env")).strip());
                calls.add(Files.readString(root.resolve("run/mure-first/manager.env")).strip());
                if (failing.isEmpty()) {
                    return managerStart.run(command);
                }
            }
            if (call.startsWith("journalctl")) {
                return new CommandResult(0,
                        "starting\nmure manager: 10.0.0.1:7370 refuses: a valid join token is necessary\nMain process exited\n",
                        "");
            }
            boolean fails = call.contains("is-active") || (!failing.isEmpty() && call.contains(failing));
            return new CommandResult(fails ? 1 : 0, "", "");
        });
    }

    @BeforeEach
    void install() throws IOException {
        for (String directory : List.of("usr/lib/systemd/system", "etc", "run")) {
            Files.createDirectories(root.resolve(directory));
        }
        Files.createFile(root.resolve("usr/lib/systemd/system/mure-manager.service"));
    }

    @Test
    void onlyTheFirstStartGetsTheBootstrapArguments() {
        join("--name", "n");

        assertThat(calls).containsExactly("chown mure " + root.resolve("run/mure-first/token"),
                "systemctl enable --now mure-manager.service",
                "MURE_MANAGER_ARGS=--standby --join m:7370",
                "MURE_FIRST_ARGS=--name n --token-file /run/mure-first/token",
                "systemctl enable --now mure-agent.service");
        assertThat(root.resolve("run/mure-first")).doesNotExist();
        assertThat(root.resolve("etc/mure/agent.env"))
                .hasContent("MURE_AGENT_ARGS=--runtime docker --name n --join m:7370");
        assertThat(host().areConfigured()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "0", "-1", "65536", "99999999999", "07372", "https", "7372 --init"})
    void initRejectsABadHttpPortBeforeItChangesAnything(String port) {
        assertThatThrownBy(() -> run(new SwarmInit(host()), "--http-port=" + port))
                .isInstanceOf(CliUsageException.class)
                .hasMessage("invalid value \"" + port + "\" for --http-port: expected a port from 1 to 65535");
        assertThat(calls).isEmpty();
        assertThat(root.resolve("etc")).isEmptyDirectory();
    }

    @ParameterizedTest
    @ValueSource(strings = {"--advertise-addr", "--advertise"})
    void theAdvertisedAddressReachesTheManagerAndTheAgent(String flag) {
        run(new SwarmJoin(host()), flag, "203.0.113.2", "--token", "TOKEN", "m");

        assertThat(calls).contains("MURE_FIRST_ARGS=--advertise 203.0.113.2 --token-file /run/mure-first/token");
        assertThat(root.resolve("etc/mure/agent.env"))
                .hasContent("MURE_AGENT_ARGS=--runtime docker --advertise 203.0.113.2 --join m:7370");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "10.0.0.1:2377", "--init", "a b"})
    void initRejectsABadAddressBeforeItChangesAnything(String address) {
        assertThatThrownBy(() -> run(new SwarmInit(host()), "--advertise=" + address))
                .hasMessageEndingWith("expected a host name or an address, without a port");
        assertThat(root.resolve("etc")).isEmptyDirectory();
    }

    @ParameterizedTest
    @CsvSource({"docker, /var/snap/docker/common/var-lib-docker, true", "docker, /var/lib/docker, false",
        "process, /var/snap/docker/common/var-lib-docker, false"})
    void warnsAboutAnEngineFromASnap(String runtime, String dataRoot, boolean warns) throws IOException {
        Path socket = Files.createDirectories(root.resolve("var/run")).resolve("docker.sock");
        try (StubHttpManager engine = StubHttpManager.onUnixSocket(socket)) {
            engine.respond("info", StubHttpManager.json("{\"DockerRootDir\":\"" + dataRoot + "\"}"));
            run(new SwarmJoin(host()), "--runtime", runtime, "--token", "TOKEN", "m");
        }

        assertThat(errors.toString(StandardCharsets.UTF_8).contains("installed as a snap")).isEqualTo(warns);
    }

    @Test
    void initRejectsASmallPoolBeforeItChangesAnything() {
        assertThatThrownBy(() -> run(new SwarmInit(host()), "--default-addr-pool", "10.20.0.0/18"))
                .hasMessageContaining("10.20.0.0/18 is too small");

        assertThat(calls).isEmpty();
    }

    @Test
    void initSetsAndPrintsThePool() throws IOException {
        Path socket = Files.createDirectories(root.resolve("var/lib/mure")).resolve("mure.sock");
        try (StubHttpManager manager = StubHttpManager.onUnixSocket(socket)) {
            manager.respond("GetCluster", GetClusterResponse.getDefaultInstance());
            manager.respond("GetSwarmStatus", GetSwarmStatusResponse.getDefaultInstance());
            manager.respond("GetJoinToken", GetJoinTokenResponse.getDefaultInstance());
            manager.respond("UpdateSwarm", UpdateSwarmResponse.newBuilder().addAddressLimits("the limits").build());

            run(new SwarmInit(host()));
            run(new SwarmInit(host()), "--default-addr-pool", "10.1.0.0/16,10.2.0.0/16", "--default-addr-pool",
                    "10.3.0.0/16", "--default-addr-pool-mask-length", "22");

            AddressPoolSettings sent = UpdateSwarmRequest.parseFrom(manager.bodies("UpdateSwarm").getFirst())
                    .getSwarmUpdate().getAddressPool();
            assertThat(sent.getRangesList()).containsExactly("10.1.0.0/16", "10.2.0.0/16", "10.3.0.0/16");
            assertThat(sent.getMaskLength()).isEqualTo(22);
        }
        assertThat(output.toString(StandardCharsets.UTF_8))
                .containsSubsequence("Address pool: 10.64.0.0/10, 172.16.0.0/12, 192.168.0.0/16\n", "the limits\n");
    }

    private void join(String... flags) {
        List<String> arguments = new ArrayList<>(List.of("--token", "CLUSTER-SECRET", "m"));
        arguments.addAll(List.of(flags));
        run(new SwarmJoin(host()), arguments.toArray(String[]::new));
    }

    /** Lets a join obtain the certificate, and then end with the exit code of systemctl. */
    private void joinHalfway(int exitCode) {
        NodeServices.ProcessRunner succeeding = managerStart;
        managerStart = _ -> {
            Files.createFile(Files.createDirectories(root.resolve("var/lib/mure/certificates")).resolve("node.pem"));
            return new CommandResult(exitCode, "", "");
        };
        assertThatThrownBy(this::join).isInstanceOf(CommandException.class);
        boolean _ = Thread.interrupted();
        assertThat(root.resolve("run/mure-first/token")).doesNotExist();
        managerStart = succeeding;
        calls.clear();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 143})
    void onlyAnUnfinishedJoinCanBeRepeated(int exitCode) {
        joinHalfway(exitCode);
        assertThat(root.resolve("etc/mure/unfinished-join")).hasContent("join CLUSTER active\nm:7370");
        assertThatThrownBy(() -> run(new SwarmJoin(host()), "--token", "OTHER-SECRET", "m"))
                .hasMessageContaining("another swarm");
        assertThatThrownBy(() -> run(new SwarmInit(host()))).hasMessageContaining("another swarm");
        assertThatThrownBy(() -> join("--availability", "drain")).hasMessageContaining("another availability");
        assertThat(calls).isEmpty();

        join("other");

        assertThat(calls).containsSubsequence("systemctl stop mure-manager.service",
                "MURE_MANAGER_ARGS=--standby --join m:7370,other:7370", "systemctl enable --now mure-agent.service");
        assertThatThrownBy(this::join).hasMessageContaining("already part of a swarm");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 143})
    void anUnfinishedJoinCanBeLeft(int exitCode) {
        joinHalfway(exitCode);

        run(new SwarmLeave(host()));

        assertThat(calls).anyMatch(call -> call.matches(".*mure manager --abandon-join .* --join m:7370"));
        assertThat(root.resolve("etc/mure")).isEmptyDirectory();
        assertThat(root.resolve("run/mure-first")).doesNotExist();
    }

    @Test
    void aWaitingJoinPrintsTheStatusOfItsUnit() {
        status = "waiting for a certificate\n";
        managerStart = _ -> {
            await().until(() -> errors.toString(StandardCharsets.UTF_8).equals("mure: " + status));
            return new CommandResult(0, "", "");
        };
        join();
    }

    @Test
    void theAvailabilityAppliesToTheFirstStart() {
        assertThatThrownBy(() -> join("--availability", "off")).hasMessageEndingWith("active, pause or drain");
        join("--availability", "pause");

        assertThat(calls).contains("MURE_FIRST_ARGS=--availability pause --token-file /run/mure-first/token");
    }

    @Test
    void theOperatorsSettingsOutlastAFailureAJoinAndALeave() throws IOException {
        String own = "# Mine\nMURE_HTTP_PORT=8080\nMURE_AGENT_ARGS=--image-cleanup 70";
        Path file = Files.createDirectories(root.resolve("etc/mure")).resolve("agent.env");
        Files.writeString(file, own + " --runtime process\n");

        joinHalfway(1);
        assertThat(file).hasContent(own + " --runtime process");
        join();
        assertThat(file).hasContent(own + " --runtime process --join m:7370");
        host().stop();
        assertThat(file).hasContent(own);
    }

    private void run(Command command, String... arguments) {
        Flags flags = new Flags(new CommandLine(command.spec()).parseArgs(arguments));
        CliEnvironment environment =
                new CliEnvironment(InputStream.nullInputStream(), new PrintStream(output, true, StandardCharsets.UTF_8),
                        new PrintStream(errors, true, StandardCharsets.UTF_8),
                        Map.of("HOME", root.toString(), "MURE_DATA_DIR", root.resolve("var/lib/mure").toString()),
                        TimeSource.SYSTEM, () -> "", Screen.NONE, InterruptHooks.NONE);
        Invocation invocation = new Invocation(flags, List.of(), null, environment);
        command.run(invocation);
        invocation.out().flush();
    }

    @Test
    void syncsTheSettingsAndTheEnabledUnits() throws IOException {
        Path enabledUnits = Files.createDirectories(root.resolve("etc/systemd/system/multi-user.target.wants"));
        Path events = root.resolve("events.jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withoutThreshold();
            recording.start();
            join();
            recording.dump(events);
        }

        // JUnit adds an event to every recording for each test that runs meanwhile.
        assertThat(RecordingFile.readAllEvents(events))
                .filteredOn(event -> event.getEventType().getName().equals("jdk.FileForce"))
                .map(event -> Path.of(String.valueOf(event.getString("path")).replaceFirst("\\.\\d+\\.tmp$", "")))
                .contains(root.resolve("etc/mure/manager.env"), root.resolve("etc/mure/agent.env"),
                        root.resolve("etc/mure"), root.resolve("etc"), enabledUnits);
    }

    @Test
    void onlyTheOwnerCanReadTheSettings() throws IOException {
        Files.createDirectories(root.resolve("etc/mure"));
        Files.setPosixFilePermissions(Files.createFile(root.resolve("etc/mure/agent.env")),
                PosixFilePermissions.fromString("rw-r--r--"));
        join();

        for (String file : List.of("etc/mure/manager.env", "etc/mure/agent.env")) {
            assertThat(Files.getPosixFilePermissions(root.resolve(file)))
                    .isEqualTo(PosixFilePermissions.fromString("rw-------"));
        }
    }

    @Test
    void aRejectedJoinDisablesTheServices() {
        failing = "enable --now mure-manager";
        assertThatThrownBy(this::join)
                .hasMessage("10.0.0.1:7370 refuses: a valid join token is necessary");
        assertThat(calls).last()
                .isEqualTo("systemctl disable --now mure-agent.socket mure-agent.service mure-manager.service");
        assertThat(host().areConfigured()).isFalse();
        assertThat(root.resolve("run/mure-first")).doesNotExist();
    }

    @Test
    void aNodeThatLeftDoesNotStartAgain() {
        join();
        host().stop();
        assertThat(calls).last()
                .isEqualTo("systemctl disable --now mure-agent.socket mure-agent.service mure-manager.service");
        assertThat(host().areConfigured()).isFalse();
    }

    @Test
    void reportsWhyAHostCannotBecomeANode() throws IOException {
        Files.createDirectories(root.resolve("var/lib/mure/certificates"));
        Files.createFile(root.resolve("var/lib/mure/certificates/node.pem"));
        assertThatThrownBy(this::join).hasMessageContaining("already part of a swarm");
        Files.delete(root.resolve("usr/lib/systemd/system/mure-manager.service"));
        assertThatThrownBy(this::join).hasMessageContaining("install the package");
    }
}
