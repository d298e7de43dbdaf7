package dev.mure.cli.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.mure.cli.context.ClientCredentials;
import dev.mure.cli.context.ClusterContext;
import dev.mure.cli.context.ContextStore;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.cli.process.RandomIds;
import dev.mure.cli.process.Screen;
import dev.mure.cli.testing.FakeTime;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EndpointsTest {

    private static final String PEM = """
            -----BEGIN PRIVATE KEY-----
            AAAA
            -----END PRIVATE KEY-----
            -----BEGIN CERTIFICATE-----
            AAAB
            -----END CERTIFICATE-----
            -----BEGIN CERTIFICATE-----
            AAAC
            -----END CERTIFICATE-----
            """;

    @TempDir
    Path directory;

    private static List<String> endpoints(List<String> hosts, Map<String, String> variables) {
        return endpoints(hosts, null, variables);
    }

    private static List<String> endpoints(List<String> hosts, @Nullable String context,
            Map<String, String> variables) {
        return Endpoints.of(hosts, context, environment(variables)).stream().map(Endpoint::toString).toList();
    }

    /** Isolated from the environment of the user who runs the test. */
    private static CliEnvironment environment(Map<String, String> variables) {
        PrintStream nowhere = new PrintStream(PrintStream.nullOutputStream());
        Map<String, String> all = new HashMap<>(Map.of("MURE_CONFIG", "/nonexistent"));
        all.putAll(variables);
        return new CliEnvironment(InputStream.nullInputStream(), nowhere, nowhere, all, new FakeTime(), RandomIds.UUIDS,
                Screen.NONE, InterruptHooks.NONE);
    }

    private static Endpoint parse(String text, String source) {
        return Endpoint.parse(text, source, () -> new ClientTls(ClientCredentials.of(PEM, PEM, PEM), "a test"));
    }

    @Test
    void flagsOverrideTheEnvironmentVariable() throws IOException {
        Path certificate = Files.writeString(directory.resolve("alice.pem"), PEM);
        assertThat(endpoints(List.of("http://localhost:1,unix:///x", "tcp://b:2"),
                Map.of("MURE_HOST", "http://127.0.0.1:3", "MURE_CERT", certificate.toString())))
                .containsExactly("http://localhost:1", "unix:///x", "tcp://b:2");
        assertThat(endpoints(List.of(), Map.of("MURE_HOST", "http://127.0.0.1:3, http://[::1]:4")))
                .containsExactly("http://127.0.0.1:3", "http://[::1]:4");
    }

    @Test
    void selectsContextsInDockersOrder() {
        ContextStore contexts = ContextStore.of(environment(Map.of("MURE_CONFIG", directory.toString())));
        for (String name : List.of("a", "b")) {
            contexts.create(
                    new ClusterContext(name, "", List.of("tcp://" + name + ":1"), ClientCredentials.of(PEM, PEM, PEM)));
        }
        contexts.use("a");
        Map<String, String> chosen = Map.of("MURE_CONFIG", directory.toString());
        Map<String, String> variable = Map.of("MURE_CONFIG", directory.toString(), "MURE_CONTEXT", "b");
        Map<String, String> host = Map.of("MURE_CONFIG", directory.toString(), "MURE_CONTEXT", "b", "MURE_HOST",
                "unix:///x");
        assertThat(endpoints(List.of(), chosen)).containsExactly("tcp://a:1");
        assertThat(endpoints(List.of(), variable)).containsExactly("tcp://b:1");
        assertThat(endpoints(List.of(), host)).containsExactly("unix:///x");
        assertThat(endpoints(List.of(), "a", host)).containsExactly("tcp://a:1");
        assertThat(endpoints(List.of(), "default", host)).containsExactly("unix:///x");
        assertThat(endpoints(List.of("unix:///y"), host)).containsExactly("unix:///y");
        assertThatExceptionOfType(CliUsageException.class).isThrownBy(() -> endpoints(List.of("unix:///y"), "a", host))
                .withMessage("--host and --context are mutually exclusive");
        assertThatExceptionOfType(CommandException.class).isThrownBy(() -> endpoints(List.of(), "c", host))
                .withMessage("context \"c\" not found: see 'mure context ls'");
    }

    @Test
    void reportsMissingTlsCredentials() throws IOException {
        assertThatExceptionOfType(CliUsageException.class).isThrownBy(() -> endpoints(List.of("tcp://b:2"), Map.of()))
                .withMessageStartingWith("tcp:// needs a client certificate: set MURE_CERT");
        assertThatExceptionOfType(CliUsageException.class)
                .isThrownBy(() -> endpoints(List.of("tcp://b:2"), Map.of("MURE_CERT", "/no/such")))
                .withMessage("cannot read MURE_CERT /no/such: no such file");
        Path empty = Files.writeString(directory.resolve("empty"), "");
        assertThatExceptionOfType(CliUsageException.class)
                .isThrownBy(() -> endpoints(List.of("tcp://b:2"), Map.of("MURE_CERT", empty.toString())))
                .withMessage("MURE_CERT " + empty + " cannot be used: there is no CA certificate in it");
        assertThatExceptionOfType(CommandException.class)
                .isThrownBy(() -> Endpoints.of(new ClusterContext("a", "", List.of("tcp://a:1"), null)))
                .withMessageStartingWith("context \"a\" has no client certificate, which tcp://a:1 needs");
    }

    @Test
    void allowsPlaintextOnlyOnLoopback() {
        for (String remote : List.of("http://a:1", "http://127.evil:1", "http://10.0.0.1:1")) {
            assertThatExceptionOfType(CliUsageException.class).isThrownBy(() -> parse(remote, "--host"))
                    .withMessage("\"" + remote + "\" in --host is plaintext HTTP, which is only for loopback: use"
                            + " tcp://HOST:PORT with a client certificate");
        }
    }

    @Test
    void prefersTheSystemServiceToAnAgentSocket(@TempDir Path temp) throws IOException {
        Path data = Files.createDirectory(temp.resolve("data"));
        Path service = Files.createDirectory(temp.resolve("service"));
        assertThat(Endpoints.localSocket(data, service)).isEqualTo(data.resolve("mure.sock"));
        Files.createFile(data.resolve("agent.sock"));
        assertThat(Endpoints.localSocket(data, service)).isEqualTo(data.resolve("agent.sock"));
        Files.createFile(service.resolve("mure.sock"));
        assertThat(Endpoints.localSocket(data, service)).isEqualTo(service.resolve("mure.sock"));
        Files.createFile(data.resolve("mure.sock"));
        assertThat(Endpoints.localSocket(data, service)).isEqualTo(data.resolve("mure.sock"));
    }

    @Test
    void fallsBackToTheSocketInTheDataDirectory() {
        assertThat(endpoints(List.of(), Map.of("MURE_DATA_DIR", "/d"))).containsExactly("unix:///d/mure.sock");
        boolean root = "root".equals(System.getProperty("user.name"));
        assertThat(endpoints(List.of(), Map.of("HOME", "/home/me")))
                .containsExactly(
                        root ? "unix:///var/lib/mure/mure.sock" : "unix:///home/me/.local/share/mure/mure.sock");
        assertThat(endpoints(List.of(), Map.of("XDG_DATA_HOME", "/x", "MURE_HOST", "")))
                .containsExactly(root ? "unix:///var/lib/mure/mure.sock" : "unix:///x/mure/mure.sock");
    }

    @ParameterizedTest
    @ValueSource(strings = {"foo", "unix://", "http://", "http://host", "http://host:", "http://host:x", "http://:1",
        "http://host:0",
        "http://host:65536", "https://host:1", "http://a:b:1", "http://host:1/path"})
    void rejectsAnInvalidAddress(String text) {
        assertThatExceptionOfType(CliUsageException.class).isThrownBy(() -> parse(text, "MURE_HOST"))
                .withMessage("invalid address \"" + text
                        + "\" in MURE_HOST: expected unix://PATH, ssh://USER@HOST or tcp://HOST:PORT");
    }

    @ParameterizedTest
    @CsvSource({"tcp://host:1,host:1", "http://[::1]:2,[::1]:2", "unix:///x,localhost", "tcp://host:80/,host:80"})
    void derivesTheHostHeader(String text, String header) {
        assertThat(parse(text, "--host").hostHeader()).isEqualTo(header);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ssh://n1                         | n1                  | /run/mure/mure.sock
            ssh://ann@corp.example@n1:2222/  | -p 2222 ann@corp.example@n1 | /run/mure/mure.sock
            ssh://root@[fd00::1]/srv/m.sock  | root@fd00::1        | /srv/m.sock
            """)
    void parsesAnSshAddress(String text, String arguments, String socket) {
        SshAddress address = SshAddress.parse(text, "--host");

        assertThat(String.join(" ", address.arguments())).isEqualTo(arguments);
        assertThat(address.socket()).hasToString(socket);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"ssh://", "ssh://-oProxyCommand=x", "ssh://-l@n1", "ssh://ann@-v", "ssh://n1 -v", "ssh://$(id)",
                "ssh://n1/a;b", "ssh://n1/a'b", "ssh://n1:65536", "ssh://ann:password@n1", "ssh://@n1"})
    void rejectsAnSshAddressThatCouldBeAnOptionOrACommand(String text) {
        assertThatExceptionOfType(CliUsageException.class).isThrownBy(() -> parse(text, "--host"))
                .withMessageEndingWith("expected ssh://[USER@]HOST[:PORT][/SOCKET]");
    }
}
