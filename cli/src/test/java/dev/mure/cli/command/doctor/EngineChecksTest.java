package dev.mure.cli.command.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.cli.testing.StubHttpManager;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EngineChecksTest {

    private static final String NFTABLES = "{'FirewallBackend':{'Driver':'nftables+firewalld'}}";

    @TempDir
    private Path root;

    private Path socket() throws IOException {
        return Files.createDirectories(root.resolve("var/run")).resolve("docker.sock");
    }

    /** Returns the messages about a responding engine, none of which may change the exit code. */
    private String check(String version, String info) throws IOException {
        try (StubHttpManager engine = StubHttpManager.onUnixSocket(socket())) {
            engine.respond("version", StubHttpManager.json("{\"Version\":\"" + version + "\"}"));
            engine.respond("info", StubHttpManager.json(info.replace('\'', '"')));
            List<Diagnosis> findings = new EngineChecks(root).check();
            assertThat(findings).allMatch(Diagnosis::isOk);
            return String.join("\n", findings.stream().map(Diagnosis::message).toList());
        }
    }

    @Test
    void hasNoNotesOnASoundEngine() throws IOException {
        assertThat(check("28.5.2", "{'DockerRootDir':'/var/lib/docker','FirewallBackend':{'Driver':'iptables'}}"))
                .isEqualTo("version 28.5.2 responds at /var/run/docker.sock");
    }

    @ParameterizedTest
    @CsvSource({"20.10.24+dfsg1, false", "28.5.2, false", "dev, false", "29.0.0-rc.1, true", "100.1, true"})
    void notesAnEngineNewerThanAnyTested(String version, boolean newer) throws IOException {
        assertThat(check(version, "{}").contains("newer than any that this version of Mure was tested with"))
                .isEqualTo(newer);
    }

    @ParameterizedTest
    @CsvSource({"27.5.1, false", "28.0.1, true", "28.5.2+dfsg1, true", "29.1.1, true", "29.1.2, false",
        "29.10.0, false", "dev, false"})
    void notesTheFaultyVersionsOfTheContainerdStore(String version, boolean faulty) throws IOException {
        String messages = check(version, "{'DriverStatus':[['driver-type','io.containerd.snapshotter.v1']]}");
        assertThat(messages.contains("29.1.2 fixes that")).isEqualTo(faulty);
    }

    @Test
    void notesThatPodmanHasNoNetworks() throws IOException {
        try (StubHttpManager engine = StubHttpManager.onUnixSocket(socket())) {
            engine.respond("version",
                    StubHttpManager.json("{\"Version\":\"4.3.1\",\"Components\":[{\"Name\":\"Podman Engine\"}]}"));

            assertThat(new EngineChecks(root).check()).singleElement().returns(Diagnosis.Status.NOTE, Diagnosis::status)
                    .extracting(Diagnosis::message).asString().contains("Podman 4.3.1", "no networks");
        }
    }

    @ParameterizedTest
    @CsvSource({"1.12, false", "1.24, false", "1.40, true"})
    void notesAMinimumApiVersionThatRefusesOlderClients(String minimum, boolean noted) throws IOException {
        assertThat(check("29.7.2\",\"MinAPIVersion\":\"" + minimum, "{}").contains("min-api-version")).isEqualTo(noted);
    }

    @Test
    void notesAnInitForEveryContainer() throws IOException {
        Files.writeString(Files.createDirectories(root.resolve("etc/docker")).resolve("daemon.json"),
                "{\"init\": true}");

        assertThat(check("28.5.2", "{}")).contains("even with --init=false");
    }

    @Test
    void notesASnap() throws IOException {
        assertThat(check("28.4.0", "{'DockerRootDir':'/var/snap/docker/common/var-lib-docker'}"))
                .contains("installed as a snap");
    }

    @Test
    void notesTheNftablesBackendUntilItAcceptsTheMark() throws IOException {
        String setting = "\"bridge-accept-fwmark\": \"0x2000000/0x2000000\"";
        assertThat(check("29.7.2", NFTABLES)).contains(setting);

        Files.delete(socket());
        Files.writeString(Files.createDirectories(root.resolve("etc/docker")).resolve("daemon.json"),
                "{" + setting + "}");
        assertThat(check("29.7.2", NFTABLES)).doesNotContain("nftables");
    }

    @Test
    void saysThatAnUnreadableConfigurationWasNotTested() throws IOException {
        assertThat(check("28.5.2", "{")).contains("not tested: its configuration");
    }

    @Test
    void reportsAMissingEngine() {
        assertFails(new EngineChecks(root), "there is no container engine at /var/run/docker.sock");
    }

    @Test
    void detectsASocketThatIsNotAnEngine() throws IOException {
        try (StubHttpManager _ = StubHttpManager.onUnixSocket(socket())) {
            assertFails(new EngineChecks(root), "is not a container engine");
        }
    }

    @Test
    void reportsAnEngineThatHangsOrHasExited() throws IOException {
        try (ServerSocketChannel hung = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            hung.bind(UnixDomainSocketAddress.of(socket()));
            assertFails(new EngineChecks(root, Duration.ofMillis(50)), "does not respond");
        }
        assertFails(new EngineChecks(root), "no response at");
    }

    private static void assertFails(EngineChecks checks, String message) {
        Diagnosis diagnosis = checks.check().getFirst();
        assertThat(diagnosis.isOk()).isFalse();
        assertThat(diagnosis.message()).contains(message);
        assertThat(checks.snapWarning()).isEmpty();
    }
}
