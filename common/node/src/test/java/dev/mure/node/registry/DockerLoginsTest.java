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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class DockerLoginsTest {

    private static final String HOST = "127.0.0.1:5000";
    /** Base64 of {@code me:pass}. */
    private static final String AUTH = "bWU6cGFzcw==";
    private static final StoredLogin ME = new StoredLogin("me", "pass", "");

    @TempDir
    private Path directory;
    private DockerLogins logins;

    @BeforeEach
    void open() {
        logins = with("", Duration.ofSeconds(30));
    }

    private DockerLogins with(String variable, Duration helperLimit) {
        return new DockerLogins(directory, variable,
                Map.of("HOME", "/home/me", "PATH", "/nonexistent:" + directory + ":" + System.getenv("PATH")),
                helperLimit);
    }

    static Stream<Arguments> files() {
        return Stream.of(
                Arguments.of("nothing", "", Optional.empty()),
                Arguments.of("no logins", "{}", Optional.empty()),
                Arguments.of("another's", "{'auths': {'127.0.0.1:5001': {'auth': '" + AUTH + "'}}}", Optional.empty()),
                Arguments.of("a login", "{'auths': {'127.0.0.1:5000': {'auth': '" + AUTH + "'}}}", Optional.of(ME)),
                Arguments.of("beside other things",
                        "{'HttpHeaders': {'A': ['b']}, 'auths': {'127.0.0.1:5000': {'email': null, 'auth': '" + AUTH
                                + "'}}, 'proxies': {'default': {}}}",
                        Optional.of(ME)),
                Arguments.of("an old client's", "{'auths': {'http://127.0.0.1:5000/v1/': {'auth': '" + AUTH + "'}}}",
                        Optional.of(ME)),
                Arguments.of("in clear", "{'auths': {'127.0.0.1:5000': {'username': 'me', 'password': 'pass'}}}",
                        Optional.of(ME)),
                Arguments.of("a token", "{'auths': {'127.0.0.1:5000': {'identitytoken': 'abc'}}}",
                        Optional.of(new StoredLogin("", "", "abc"))),
                // "me:a:b": the second colon is part of the password.
                Arguments.of("a colon in it", "{'auths': {'127.0.0.1:5000': {'auth': 'bWU6YTpi'}}}",
                        Optional.of(new StoredLogin("me", "a:b", ""))),
                Arguments.of("left by a helper", "{'auths': {'127.0.0.1:5000': {}}}", Optional.empty()),
                Arguments.of("logged out", "{'auths': null}", Optional.empty()),
                Arguments.of("a helper that is gone",
                        "{'credsStore': 'gone', 'auths': {'127.0.0.1:5000': {'auth': '" + AUTH + "'}}}",
                        Optional.of(ME)));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("files")
    void findsWhatTheFileHas(String name, String file, Optional<StoredLogin> login) throws Exception {
        save(file);
        assertThat(logins.find(HOST)).isEqualTo(login);
    }

    @Test
    void knowsNobodyWithoutAFile() throws Exception {
        assertThat(logins.find(HOST)).isEmpty();
    }

    @Test
    void readsWhatEditorsSave() throws Exception {
        String text = "{\r\n\"auths\": {\"" + HOST + "\": {\"auth\": \"" + AUTH + "\"}}}\r\n";
        Files.write(directory.resolve("config.json"), ("\uFEFF" + text).getBytes(StandardCharsets.UTF_8));
        assertThat(logins.find(HOST)).contains(ME);
        Files.write(directory.resolve("config.json"), ("\uFEFF" + text).getBytes(StandardCharsets.UTF_16LE));
        assertThat(logins.find(HOST)).contains(ME);
    }

    @Test
    void readsTheFileAnewEachTime() throws Exception {
        save("{}");
        assertThat(logins.find(HOST)).isEmpty();
        save("{'auths': {'127.0.0.1:5000': {'auth': '" + AUTH + "'}}}");
        assertThat(logins.find(HOST)).contains(ME);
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
    void saysWhatIsWrongWithAFile(String file, String expected) throws IOException {
        save(file);
        assertThatIOException().isThrownBy(() -> logins.find(HOST))
                .withMessageStartingWith(directory.resolve("config.json") + ": ")
                .withMessageContaining(expected)
                .satisfies(failure -> assertThat(failure.getMessage()).doesNotContain("secret", "c2VjcmV0")
                        .doesNotContain("\n"));
    }

    @Test
    void asksTheRegistrysOwnHelperBeforeTheOneForAll() throws Exception {
        helper("own", "read host; test \"$1 $host\" = \"get 127.0.0.1:5000\" &&"
                + " echo '{\"ServerURL\":\"x\",\"Username\":\"me\",\"Secret\":\"pass\"}'");
        helper("all", "echo '{\"Username\":\"<token>\",\"Secret\":\"abc\"}'");
        save("{'credsStore': 'all', 'credHelpers': {'127.0.0.1:5000': 'own'}}");
        assertThat(logins.find(HOST)).contains(ME);
        assertThat(logins.find("127.0.0.1:5001")).contains(new StoredLogin("", "", "abc"));
    }

    @Test
    void asksForDockerHubUnderItsOldName() throws Exception {
        helper("all", "read host; echo \"{\\\"Username\\\":\\\"$host\\\",\\\"Secret\\\":\\\"pass\\\"}\"");
        save("{'credsStore': 'all'}");
        assertThat(logins.find(RegistryName.of("web:1")))
                .contains(new StoredLogin("https://index.docker.io/v1/", "pass", ""));
    }

    @Test
    void aHelperMayHaveNoLogin() throws Exception {
        helper("all", "echo credentials not found in native keychain; exit 1");
        save("{'credsStore': 'all', 'auths': {'127.0.0.1:5000': {}}}");
        assertThat(logins.find(HOST)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            echo locked; exit 1 | docker-credential-all failed: it says: locked
            echo secret         | docker-credential-all failed: its response is not JSON
            """)
    void saysWhichHelperFailed(String script, String expected) throws Exception {
        helper("all", script);
        save("{'credsStore': 'all'}");
        assertThatIOException().isThrownBy(() -> logins.find(HOST)).withMessageContaining(expected)
                .satisfies(failure -> assertThat(failure.getMessage()).doesNotContain("secret"));
    }

    /** Matches the behaviour of the Docker CLI. */
    @Test
    void whatAHelperDoesNotGiveTheFileMay() throws Exception {
        helper("all", "echo locked; exit 1");
        save("{'credsStore': 'all', 'auths': {'127.0.0.1:5000': {'auth': '" + AUTH + "'}}}");
        assertThat(logins.find(HOST)).contains(ME);
    }

    @Test
    void aVariableWithLoginsGoesFirst() throws Exception {
        save("{'auths': {'127.0.0.1:5000': {'username': 'other', 'password': 'x'}, '127.0.0.1:5001': {'auth': '" + AUTH
                + "'}}}");
        DockerLogins both =
                with("{\"auths\": {\"127.0.0.1:5000\": {\"auth\": \"" + AUTH + "\"}}}", Duration.ofSeconds(30));
        assertThat(both.find(HOST)).contains(ME);
        assertThat(both.find("127.0.0.1:5001")).contains(ME);
        assertThat(both.find("127.0.0.1:5002")).isEmpty();
        DockerLogins broken = with("{", Duration.ofSeconds(30));
        assertThat(broken.find("127.0.0.1:5001")).contains(ME);
        assertThatIOException().isThrownBy(() -> broken.find("127.0.0.1:5002"))
                .withMessageStartingWith("$DOCKER_AUTH_CONFIG: it is not a valid Docker config file");
    }

    /**
     * Credential helpers store their data in the user's home and run other programs, but a service manager provides
     * neither a home directory nor a usable path.
     */
    @Test
    void aHelperHasAHomeAndAPathAlsoInAService() throws Exception {
        helper("all", "test \"$HOME\" = '" + System.getProperty("user.home") + "' && command -v ls >&2"
                + " && echo \"{\\\"Username\\\":\\\"me\\\",\\\"Secret\\\":\\\"pass\\\"}\"");
        save("{'credsStore': 'all'}");
        DockerLogins ofService =
                DockerLogins.of(Map.of("DOCKER_CONFIG", directory.toString(), "PATH", directory.toString()));
        assertThat(ofService.find(HOST)).contains(ME);
    }

    @Test
    void doesNotWaitForAHelperForEver() throws Exception {
        helper("all", "exec sleep 600");
        save("{'credsStore': 'all'}");
        DockerLogins impatient = with("", Duration.ofMillis(50));
        assertThatIOException().isThrownBy(() -> impatient.find(HOST))
                .withMessageContaining("docker-credential-all failed: no response within");
    }

    @Test
    void theDirectoryIsThatOfTheUsersEnvironment() throws Exception {
        Path home = Files.createDirectories(directory.resolve("home/.docker"));
        Files.writeString(home.resolve("config.json"), "{\"auths\":{\"" + HOST + "\":{\"auth\":\"" + AUTH + "\"}}}");
        save("{}");
        assertThat(DockerLogins.of(Map.of("HOME", directory.resolve("home").toString())).find(HOST)).contains(ME);
        assertThat(DockerLogins.of(Map.of("HOME", directory.resolve("home").toString(), "DOCKER_CONFIG",
                directory.toString())).find(HOST)).isEmpty();
    }

    @Test
    void aLoginIsNeverPrinted() {
        assertThat(ME).hasToString("login of me");
        assertThat(new StoredLogin("", "", "abc")).hasToString("login with a token");
    }

    @ParameterizedTest
    @CsvSource({"web, docker.io", "web:1, docker.io", "team/web, docker.io", "index.docker.io/team/web, docker.io",
        "localhost/web, localhost", "127.0.0.1:5000/team/web:1, 127.0.0.1:5000", "Registry/web, Registry",
        "registry.test/web@sha256:abc, registry.test"})
    void anImagesNameSaysItsRegistry(String image, String registry) {
        assertThat(RegistryName.of(image)).isEqualTo(registry);
    }

    private void save(String json) throws IOException {
        Files.writeString(directory.resolve("config.json"), json.replace('\'', '"'));
    }

    private void helper(String name, String script) throws IOException {
        Path program = directory.resolve("docker-credential-" + name);
        Files.writeString(program, "#!/bin/sh\n" + script + "\n");
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
    }
}
