package dev.mure.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.v1.StackFile;
import dev.mure.v1.StackSpec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ComposeProjectTest {
    private static final String WEB = "services: {web: {image: web}}";

    private final Path directory;

    ComposeProjectTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        Files.createDirectory(directory.resolve("app"));
    }

    @Test
    void readsVariablesFromTheAdjacentDotEnvOrTheGivenFiles() throws IOException {
        String yaml = "name: ${A}-${B:-none}\nservices:\n  web: {image: web}";
        Files.writeString(directory.resolve("app/.env"), "A=beside\nB=too");
        Files.writeString(directory.resolve("first"), "A=first");
        Files.writeString(directory.resolve("second"), "A=${A}-second");

        assertThat(load(yaml, true).name()).contains("beside-too");
        assertThat(load(yaml, true, "first", "second").name()).contains("first-second-none");
        assertThat(load(yaml, true).addLocation("shop", "service shop_web: a"))
                .isEqualTo("app/compose.yml:3: service shop_web: a");
        assertThat(load(yaml, true).addLocation("shop", "service shop_db: a")).isEqualTo("service shop_db: a");
    }

    @Test
    void aDeployerReadsNoSecretsAndOnlyTheConfigsThatExist() throws IOException {
        Files.writeString(directory.resolve("app/present"), "text");
        StackSpec stack = load("""
                services: {web: {image: web}}
                secrets: {a: {file: present}, b: {file: absent}}
                configs: {a: {file: present}, b: {file: absent}, c: {environment: UNSET}, d: {content: inline}}
                """, true).omitFileContent().stack("shop");

        assertThat(stack.getSecretsList()).map(file -> file.getData().toStringUtf8()).containsExactly("", "");
        assertThat(stack.getConfigsList()).map(file -> file.getData().toStringUtf8())
                .containsExactly("text", "", "", "inline");
    }

    @Test
    void refusesInternalOnAnExternalNetwork() throws IOException {
        ComposeProject project =
                load("services: {web: {image: web, networks: [a]}}\nnetworks: {a: {external: true, internal: true}}",
                        true);

        assertThatThrownBy(() -> project.stack("shop"))
                .hasMessageContaining("networks.a.internal: an external network is used as it is: delete the key");
    }

    @Test
    void readsSecretsVerbatimAndOnlyForDeployment() throws IOException {
        Files.writeString(directory.resolve("app/.env"), "B=hunter2\nUNUSED=a$hunter2\nCOMPOSE_PROFILES=a, b");
        ComposeProject project = load(
                "services: {web: {image: web, profiles: [b]}}\nsecrets: {a: {file: key}, b: {environment: B}}", true);
        Files.writeString(directory.resolve("app/key"), "\uFEFF$B\r\n");

        assertThat(project.config() + project.warnings()).doesNotContain("hunter2");
        assertThat(project.stack("shop").getSecretsList()).map(secret -> secret.getData().toStringUtf8())
                .containsExactly("\uFEFF$B\r\n", "hunter2");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # given   | name: | .env                       | volume
            shop      | store | ''                         | shop_uploads
                      | store | ''                         | store_uploads
                      | ''    | ''                         | app_uploads
            shop      | store | COMPOSE_PROJECT_NAME=      | shop_uploads
            shop      | store | COMPOSE_PROJECT_NAME=other | other_uploads
            """)
    void defaultsTheProjectNameToTheStacks(@Nullable String stack, String name, String dotEnv, String volume)
            throws IOException {
        Files.writeString(directory.resolve("app/.env"), dotEnv);
        Files.writeString(directory.resolve("app/compose.yml"), "name: " + name + """

                services: {web: {image: web}}
                volumes: {uploads: {name: "${COMPOSE_PROJECT_NAME:-fallback}_uploads"}}
                """);

        assertThat(ComposeProject.load(new ComposeProject.Input(Optional.ofNullable(stack), List.of("app/compose.yml"),
                InputStream.nullInputStream(), Map.of(), directory, List.of(), List.of(), true)).config())
                .contains("name: " + volume);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            COMPOSE_FILE=compose.yml:dev.yml                     | -c compose.yml -c dev.yml
            COMPOSE_FILE=my stack.yml                            | -c 'my stack.yml'
            COMPOSE_PATH_SEPARATOR=;\\nCOMPOSE_FILE=a.yml;./b.yml | -c a.yml -c b.yml
            """)
    void refusesToSelectFilesByAVariable(String dotEnv, String flags) throws IOException {
        Files.writeString(directory.resolve("app/.env"), dotEnv.translateEscapes());

        assertThatThrownBy(() -> loadDefault(Map.of())).hasMessageEndingWith("to use its files, add " + flags);
        assertThat(load(WEB, true).config()).contains("image: web");
        assertThatThrownBy(() -> loadDefault(Map.of())).hasMessageEndingWith("to use its files, add " + flags);
    }

    @Test
    void readsTheDefaultFileUnlessTheShellNamesOthers() throws IOException {
        assertThatThrownBy(() -> loadDefault(Map.of())).hasMessageStartingWith("no compose.yml in this directory");
        Files.writeString(directory.resolve("app/compose.yml"), WEB);

        assertThat(loadDefault(Map.of("COMPOSE_FILE", "")).config()).contains("image: web");
        assertThat(loadDefault(Map.of("COMPOSE_FILE", "./compose.yml")).config()).contains("image: web");
        assertThatThrownBy(() -> loadDefault(Map.of("COMPOSE_FILE", "dev.yml"))).hasMessageEndingWith("-c dev.yml");
    }

    @ParameterizedTest
    @ValueSource(strings = {"compose.override.yml", "compose.override.yaml", "docker-compose.override.yml",
        "docker-compose.override.yaml"})
    void warnsOfAnOverrideFileThatIsNotRead(String name) throws IOException {
        Files.writeString(directory.resolve("compose.yml"), WEB);
        assertThat(DefaultFiles.ignoredOverrideWarning(directory)).isEmpty();
        Files.writeString(directory.resolve(name), "");

        assertThat(DefaultFiles.ignoredOverrideWarning(directory))
                .containsExactly(name + " is not read: to include it, add -c compose.yml -c " + name);
    }

    @Test
    void anIncludedSecretKeepsItsVariableWhenItsDeclarationIsExtended() throws IOException {
        Files.writeString(directory.resolve(".env"), "KEY=included");
        Files.writeString(directory.resolve("db.yml"), WEB + "\nsecrets: {key: {environment: KEY}}");

        assertThat(load("include: [../db.yml]\nsecrets: {key: {labels: {a: b}}}", true).stack("shop").getSecrets(0)
                .getData().toStringUtf8()).isEqualTo("included");
    }

    @Test
    void warnsOfALaterSourceThatAnExternalSecretIgnores() throws IOException {
        Files.writeString(directory.resolve("base.yml"), WEB + "\nsecrets: {a: {external: true}, b: {file: key}}");

        assertThat(load("include: [../base.yml]\nsecrets: {a: {file: key}, b: {external: true}}", true).warnings())
                .singleElement().asString().contains("secrets.a.file: has no effect");
    }

    @Test
    void leavesOutTheFilesThatOnlyInactiveServicesUse() throws IOException {
        ComposeProject project = load("""
                services:
                  web: {image: web, secrets: [shared], x-mure: {endpoint: {domains: ["a.example.com:80,basic-auth=admins"]}}}
                  debug: {image: debug, profiles: [debug], secrets: [shared, admins, key], configs: [rc]}
                  tools: {build: {secrets: [token]}, profiles: [debug]}
                secrets:
                  shared: {file: compose.yml}
                  admins: {file: compose.yml}
                  unused: {file: compose.yml}
                  key: {file: absent}
                  token: {environment: ABSENT}
                configs: {rc: {file: absent}}
                """, true);

        assertThat(project.stack("shop").getSecretsList()).map(StackFile::getName)
                .containsExactly("shop_admins", "shop_shared", "shop_unused");
        assertThat(project.config()).doesNotContainIgnoringCase("absent");
    }

    @Test
    void keepsVariablesWhenInterpolationIsOff() throws IOException {
        String yaml = """
                services:
                  web:
                    image: web:${N:?}
                    command: run ${N} $$HOME
                    environment: [N, "KEY_${N}=1"]
                    ports: ["${N}:80", {target: 81, published: "1${N}"}]
                    volumes: ["${DATA:-/data}:/data"]
                    secrets: [{source: key, mode: "044${N}"}]
                    deploy:
                      replicas: ${N}
                secrets: {key: {external: true}}
                """;
        Map<String, String> shell = Map.of("N", "4");

        assertThat(SampleStack.fromStdin(load(yaml, false).config(), directory, shell).stack("shop"))
                .isEqualTo(SampleStack.fromStdin(yaml, directory, shell).stack("shop"));
    }

    private ComposeProject loadDefault(Map<String, String> shell) {
        return ComposeProject.load(new ComposeProject.Input(Optional.empty(), List.of(), InputStream.nullInputStream(),
                shell, directory.resolve("app"), List.of(), List.of(), true));
    }

    private ComposeProject load(String yaml, boolean interpolate, String... envFiles) throws IOException {
        Files.writeString(directory.resolve("app/compose.yml"), yaml);
        return ComposeProject.load(
                new ComposeProject.Input(Optional.empty(), List.of("app/compose.yml"), InputStream.nullInputStream(),
                        Map.of(), directory,
                        List.of(envFiles), List.of(), interpolate));
    }
}
