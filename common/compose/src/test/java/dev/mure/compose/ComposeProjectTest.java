package dev.mure.compose;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ComposeProjectTest {
    private final Path folder;

    ComposeProjectTest(@TempDir Path folder) throws IOException {
        this.folder = folder;
        Files.createDirectory(folder.resolve("app"));
    }

    @Test
    void takesVariablesFromBesideTheFileOrFromTheFilesGiven() throws IOException {
        String yaml = "name: ${A}-${B:-none}\nservices:\n  web: {image: web}";
        Files.writeString(folder.resolve("app/.env"), "A=beside\nB=too");
        Files.writeString(folder.resolve("first"), "A=first");
        Files.writeString(folder.resolve("second"), "A=${A}-second");

        assertThat(load(yaml, true).name()).contains("beside-too");
        assertThat(load(yaml, true, "first", "second").name()).contains("first-second-none");
        assertThat(load(yaml, true).placed("shop", "service shop_web: a"))
                .isEqualTo("app/compose.yml:3: service shop_web: a");
        assertThat(load(yaml, true).placed("shop", "service shop_db: a")).isEqualTo("service shop_db: a");
    }

    @Test
    void readsSecretsOnlyForTheStackAndByteForByte() throws IOException {
        Files.writeString(folder.resolve("app/.env"), "B=hunter2\nUNUSED=a$hunter2\nCOMPOSE_PROFILES=a, b");
        ComposeProject project = load(
                "services: {web: {image: web, profiles: [b]}}\nsecrets: {a: {file: key}, b: {environment: B}}", true);
        Files.writeString(folder.resolve("app/key"), "\uFEFF$B\r\n");

        assertThat(project.config() + project.warnings()).doesNotContain("hunter2");
        assertThat(project.stack("shop").getSecretsList()).map(secret -> secret.getData().toStringUtf8())
                .containsExactly("\uFEFF$B\r\n", "hunter2");
    }

    @Test
    void namesBlanksThatStayInAValue() throws IOException {
        Files.writeString(folder.resolve("app/web.env"), "A=1\nB=2 ");

        assertThat(load("services: {web: {image: web, env_file: web.env}}", true).warnings()).singleElement().asString()
                .startsWith("app/web.env:2: quotes, comments and blanks at the end");
    }

    @Test
    void leavesVariablesForLater() throws IOException {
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

        assertThat(Sample.piped(load(yaml, false).config(), folder, shell).stack("shop"))
                .isEqualTo(Sample.piped(yaml, folder, shell).stack("shop"));
    }

    private ComposeProject load(String yaml, boolean interpolate, String... envFiles) throws IOException {
        Files.writeString(folder.resolve("app/compose.yml"), yaml);
        return ComposeProject.load(
                new ComposeProject.Input(List.of("app/compose.yml"), InputStream.nullInputStream(), Map.of(), folder,
                        List.of(envFiles), List.of(), interpolate));
    }
}
