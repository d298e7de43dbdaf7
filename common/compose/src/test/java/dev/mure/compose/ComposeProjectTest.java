package dev.mure.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.v1.StackSpec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ComposeProjectTest {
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

    @Test
    void warnsAboutTrailingWhitespaceInAValue() throws IOException {
        Files.writeString(directory.resolve("app/web.env"), "A=1\nB=2 ");

        assertThat(load("services: {web: {image: web, env_file: web.env}}", true).warnings()).singleElement().asString()
                .startsWith("app/web.env:2: quotes, comments and trailing spaces");
    }

    @ParameterizedTest
    @CsvSource({"${A}, web.env, 1", "x$A, web.env, 1", "a$$b, web.env, 1", "5$, web.env, 0",
        "${A}, [{path: web.env}], 0", "${A}, '[{path: web.env, format: raw}]', 0"})
    void warnsAboutAVariableThatOnlyComposeExpands(String value, String envFile, int warnings) throws IOException {
        Files.writeString(directory.resolve("app/web.env"), "A=1\nB=" + value);

        assertThat(load("services: {web: {image: web, env_file: " + envFile + "}}", true).warnings()).hasSize(warnings)
                .allMatch(line -> line.startsWith("app/web.env:2: $ is part of the value"));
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

    private ComposeProject load(String yaml, boolean interpolate, String... envFiles) throws IOException {
        Files.writeString(directory.resolve("app/compose.yml"), yaml);
        return ComposeProject.load(
                new ComposeProject.Input(List.of("app/compose.yml"), InputStream.nullInputStream(), Map.of(), directory,
                        List.of(envFiles), List.of(), interpolate));
    }
}
