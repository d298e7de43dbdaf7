package dev.mure.node.registry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

@Isolated("another thread's new process could keep a new script open for writing, so that it cannot run")
class DockerLoginsTest {

    private static final String HOST = "127.0.0.1:5000";
    /** Base64 of {@code me:pass}. */
    private static final String AUTH = "bWU6cGFzcw==";
    private static final StoredLogin LOGIN = new StoredLogin("me", "pass", "");

    @TempDir
    private Path directory;
    private DockerLogins logins;

    @BeforeEach
    void open() {
        logins = createLogins("", Duration.ofSeconds(30));
    }

    private DockerLogins createLogins(String authConfig, Duration helperTimeout) {
        return new DockerLogins(directory, authConfig,
                Map.of("HOME", "/home/me", "PATH", "/nonexistent:" + directory + ":" + System.getenv("PATH")),
                helperTimeout);
    }

    static Stream<Arguments> configFiles() {
        return Stream.of(
                Arguments.of("nothing", "", Optional.empty()),
                Arguments.of("no logins", "{}", Optional.empty()),
                Arguments.of("another's", "{'auths': {'127.0.0.1:5001': {'auth': '" + AUTH + "'}}}", Optional.empty()),
                Arguments.of("a login", "{'auths': {'127.0.0.1:5000': {'auth': '" + AUTH + "'}}}", Optional.of(LOGIN)),
                Arguments.of("beside other things",
                        "{'HttpHeaders': {'A': ['b']}, 'auths': {'127.0.0.1:5000': {'email': null, 'auth': '" + AUTH
                                + "'}}, 'proxies': {'default': {}}}",
                        Optional.of(LOGIN)),
                Arguments.of("an old client's", "{'auths': {'http://127.0.0.1:5000/v1/': {'auth': '" + AUTH + "'}}}",
                        Optional.of(LOGIN)),
                Arguments.of("in clear", "{'auths': {'127.0.0.1:5000': {'username': 'me', 'password': 'pass'}}}",
                        Optional.of(LOGIN)),
                Arguments.of("a token", "{'auths': {'127.0.0.1:5000': {'identitytoken': 'abc'}}}",
                        Optional.of(new StoredLogin("", "", "abc"))),
                // "me:a:b": the second colon is part of the password.
                Arguments.of("a colon in it", "{'auths': {'127.0.0.1:5000': {'auth': 'bWU6YTpi'}}}",
                        Optional.of(new StoredLogin("me", "a:b", ""))),
                Arguments.of("wrapped", "{'auths': {'127.0.0.1:5000': {'auth': 'bWU6\\nYT\\r\\npi'}}}",
                        Optional.of(new StoredLogin("me", "a:b", ""))),
                Arguments.of("null for the helpers", "{'credsStore': null, 'credHelpers': {'127.0.0.1:5000': null},"
                        + " 'auths': {'127.0.0.1:5000': {'auth': '" + AUTH + "'}}}", Optional.of(LOGIN)),
                Arguments.of("left by a helper", "{'auths': {'127.0.0.1:5000': {}}}", Optional.empty()),
                Arguments.of("logged out", "{'auths': null}", Optional.empty()),
                Arguments.of("a helper that is gone",
                        "{'credsStore': 'gone', 'auths': {'127.0.0.1:5000': {'auth': '" + AUTH + "'}}}",
                        Optional.of(LOGIN)));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("configFiles")
    void findsTheLoginInTheConfigFile(String name, String file, Optional<StoredLogin> login) throws Exception {
        writeConfig(file);
        assertThat(logins.find(HOST)).isEqualTo(login);
    }

    @Test
    void findsNoLoginWithoutAFile() throws Exception {
        assertThat(logins.find(HOST)).isEmpty();
    }

    @Test
    void readsFilesWithAByteOrderMark() throws Exception {
        String text = "{\r\n\"auths\": {\"" + HOST + "\": {\"auth\": \"" + AUTH + "\"}}}\r\n";
        Files.write(directory.resolve("config.json"), ("\uFEFF" + text).getBytes(StandardCharsets.UTF_8));
        assertThat(logins.find(HOST)).contains(LOGIN);
        Files.write(directory.resolve("config.json"), ("\uFEFF" + text).getBytes(StandardCharsets.UTF_16LE));
        assertThat(logins.find(HOST)).contains(LOGIN);
    }

    @Test
    void rereadsTheFileOnEveryLookup() throws Exception {
        writeConfig("{}");
        assertThat(logins.find(HOST)).isEmpty();
        writeConfig("{'auths': {'127.0.0.1:5000': {'auth': '" + AUTH + "'}}}");
        assertThat(logins.find(HOST)).contains(LOGIN);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {'auths': | it is not a valid Docker config file
            []        | it is not a valid Docker config file
            {'auths': {'127.0.0.1:5000': {'auth': '*secret*'}}} | run 'docker login 127.0.0.1:5000' again
            {'auths': {'127.0.0.1:5000': {'auth': 'c2VjcmV0'}}} | run 'docker login 127.0.0.1:5000' again
            {'credsStore': 'gone'} | docker-credential-gone is not installed: install it
            {'credHelpers': {'127.0.0.1:5000': 'gone'}} | docker-credential-gone is not installed: install it
            """)
    void reportsAnInvalidFileWithoutLeakingSecrets(String file, String expected) throws IOException {
        writeConfig(file);
        assertThatIOException().isThrownBy(() -> logins.find(HOST))
                .withMessageStartingWith(directory.resolve("config.json") + ": ")
                .withMessageContaining(expected)
                .satisfies(failure -> assertThat(failure.getMessage()).doesNotContain("secret", "c2VjcmV0")
                        .doesNotContain("\n"));
    }

    @Test
    void prefersTheRegistrysHelperToTheDefaultStore() throws Exception {
        installHelper("own", "read host; test \"$1 $host\" = \"get 127.0.0.1:5000\" &&"
                + " echo '{\"ServerURL\":\"x\",\"Username\":\"me\",\"Secret\":\"pass\"}'");
        installHelper("all", "echo '{\"Username\":\"<token>\",\"Secret\":\"abc\"}'");
        writeConfig("{'credsStore': 'all', 'credHelpers': {'127.0.0.1:5000': 'own'}}");
        assertThat(logins.find(HOST)).contains(LOGIN);
        assertThat(logins.find("127.0.0.1:5001")).contains(new StoredLogin("", "", "abc"));
    }

    @Test
    void queriesDockerHubByItsLegacyUrl() throws Exception {
        installHelper("all", "read host; echo \"{\\\"Username\\\":\\\"$host\\\",\\\"Secret\\\":\\\"pass\\\"}\"");
        writeConfig("{'credsStore': 'all'}");
        assertThat(logins.find(RegistryName.of("web:1")))
                .contains(new StoredLogin("https://index.docker.io/v1/", "pass", ""));
    }

    @Test
    void aHelperMayHaveNoLogin() throws Exception {
        installHelper("all", "echo credentials not found in native keychain; exit 1");
        writeConfig("{'credsStore': 'all', 'auths': {'127.0.0.1:5000': {}}}");
        assertThat(logins.find(HOST)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            echo locked; exit 1 | docker-credential-all failed: locked
            echo secret         | docker-credential-all failed: its response is not JSON
            """)
    void reportsWhichHelperFailed(String script, String expected) throws Exception {
        installHelper("all", script);
        writeConfig("{'credsStore': 'all'}");
        assertThatIOException().isThrownBy(() -> logins.find(HOST)).withMessageContaining(expected)
                .satisfies(failure -> assertThat(failure.getMessage()).doesNotContain("secret"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            exit 1              | exit code 1 | your session has expired
            echo locked; exit 1 | locked      | locked: your session has expired
            """)
    void onlyTheUserSeesAHelpersStandardError(String script, String forAgent, String forUser) throws Exception {
        installHelper("all", "printf '\\nyour session has expired\\nmore\\n' >&2; " + script);
        writeConfig("{'credsStore': 'all'}");
        assertThatIOException().isThrownBy(() -> logins.find(HOST)).withMessageEndingWith("failed: " + forAgent);
        assertThatIOException().isThrownBy(() -> logins.showingHelperErrors().find(HOST))
                .withMessageEndingWith("failed: " + forUser);
    }

    /** Matches the behaviour of the Docker CLI. */
    @Test
    void fallsBackToTheFileWhenTheHelperFails() throws Exception {
        installHelper("all", "echo locked; exit 1");
        writeConfig("{'credsStore': 'all', 'auths': {'127.0.0.1:5000': {'auth': '" + AUTH + "'}}}");
        assertThat(logins.find(HOST)).contains(LOGIN);
    }

    @Test
    void authConfigVariableTakesPrecedence() throws Exception {
        writeConfig("{'auths': {'127.0.0.1:5000': {'username': 'other', 'password': 'x'}, '127.0.0.1:5001': {'auth': '"
                + AUTH
                + "'}}}");
        DockerLogins both =
                createLogins("{\"auths\": {\"127.0.0.1:5000\": {\"auth\": \"" + AUTH + "\"}}}", Duration.ofSeconds(30));
        assertThat(both.find(HOST)).contains(LOGIN);
        assertThat(both.find("127.0.0.1:5001")).contains(LOGIN);
        assertThat(both.find("127.0.0.1:5002")).isEmpty();
        DockerLogins broken = createLogins("{", Duration.ofSeconds(30));
        assertThat(broken.find("127.0.0.1:5001")).contains(LOGIN);
        assertThatIOException().isThrownBy(() -> broken.find("127.0.0.1:5002"))
                .withMessageStartingWith("$DOCKER_AUTH_CONFIG: it is not a valid Docker config file");
    }

    /**
     * Credential helpers store their data in the user's home and run other programs, but a service manager provides
     * neither a home directory nor a usable path.
     */
    @Test
    void helperGetsHomeAndPathWhenRunAsAService() throws Exception {
        installHelper("all", "test \"$HOME\" = '" + System.getProperty("user.home") + "' && command -v ls >&2"
                + " && echo \"{\\\"Username\\\":\\\"me\\\",\\\"Secret\\\":\\\"pass\\\"}\"");
        writeConfig("{'credsStore': 'all'}");
        DockerLogins serviceLogins =
                DockerLogins.of(Map.of("DOCKER_CONFIG", directory.toString(), "PATH", directory.toString()));
        assertThat(serviceLogins.find(HOST)).contains(LOGIN);
    }

    @Test
    void timesOutAHangingHelper() throws Exception {
        installHelper("all", "exec sleep 600");
        writeConfig("{'credsStore': 'all'}");
        DockerLogins shortTimeout = createLogins("", Duration.ofMillis(50));
        assertThatIOException().isThrownBy(() -> shortTimeout.find(HOST))
                .withMessageContaining("docker-credential-all failed: no response within");
    }

    @Test
    void timesOutAHelperThatHangsAfterClosingItsOutput() throws Exception {
        installHelper("all", "exec sleep 600 >&-");
        writeConfig("{'credsStore': 'all'}");
        DockerLogins shortTimeout = createLogins("", Duration.ofMillis(500));
        assertThatIOException().isThrownBy(() -> shortTimeout.find(HOST))
                .withMessageContaining("docker-credential-all failed: no response within");
    }

    @Test
    void locatesTheConfigDirectoryFromTheEnvironment() throws Exception {
        Path home = Files.createDirectories(directory.resolve("home/.docker"));
        Files.writeString(home.resolve("config.json"), "{\"auths\":{\"" + HOST + "\":{\"auth\":\"" + AUTH + "\"}}}");
        writeConfig("{}");
        assertThat(DockerLogins.of(Map.of("HOME", directory.resolve("home").toString())).find(HOST)).contains(LOGIN);
        assertThat(DockerLogins.of(Map.of("HOME", directory.resolve("home").toString(), "DOCKER_CONFIG",
                directory.toString())).find(HOST)).isEmpty();
    }

    @Test
    void toStringHidesTheSecret() {
        assertThat(LOGIN).hasToString("login of me");
        assertThat(new StoredLogin("", "", "abc")).hasToString("login with a token");
    }

    @ParameterizedTest
    @CsvSource({"web, docker.io", "web:1, docker.io", "team/web, docker.io", "index.docker.io/team/web, docker.io",
        "localhost/web, localhost", "127.0.0.1:5000/team/web:1, 127.0.0.1:5000", "Registry/web, Registry",
        "registry.test/web@sha256:abc, registry.test"})
    void derivesTheRegistryFromTheImageName(String image, String registry) {
        assertThat(RegistryName.of(image)).isEqualTo(registry);
    }

    private void writeConfig(String json) throws IOException {
        Files.writeString(directory.resolve("config.json"), json.replace('\'', '"'));
    }

    private void installHelper(String name, String script) throws IOException {
        Path program = directory.resolve("docker-credential-" + name);
        Files.writeString(program, "#!/bin/sh\n" + script + "\n");
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
    }
}
