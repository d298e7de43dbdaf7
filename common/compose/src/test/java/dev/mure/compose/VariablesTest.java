package dev.mure.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.compose.yaml.ComposeException;
import dev.mure.v1.EnvFileLine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the variables that a service gets from {@code environment} and from env files. */
class VariablesTest {
    private final Path directory;

    VariablesTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            # a.env   | b.env             | the service's keys                                      | its variables
            A="q" # c | B=$TAG            | env_file: [a.env, b.env]                                | A=q B=1.2
            A=db      | B=${A:-localhost} | env_file: [a.env, {path: b.env}]                        | A=db B=db
            A=db      | B=${A:-localhost} | env_file: [a.env, b.env], environment: {A: own}         | A=own B=own
            TAG=file  | B=$TAG            | env_file: [a.env, b.env]                                | B=1.2 TAG=file
            A=1       | A=2               | env_file: [a.env, b.env, a.env]                         | A=2
            A=1       | A                 | env_file: [a.env, {path: b.env, format: raw}]           | A=1
            A="pa$b"  | B=$A              | env_file: [{path: a.env, format: raw}, b.env]           | A="pa$b" B="pa$b"
            A=1       | B=2               | env_file: [a.env, b.env], environment: [A]              | B=2
            A=pa$b    | B=pa$b            | env_file: [a.env, b.env], environment: {A: a, B: b}     | A=a B=b
            A='pa$b'  | B=pa$$b           | env_file: [a.env, b.env]                                | A=pa$b B=pa$b
            A=pa${b:-} | B=${C:-pa$b}     | env_file: [a.env, b.env]                                | A=pa B=pa$b
            A=v$TAG   | B=$TAG$b/$b       | env_file: [a.env, b.env]                                | A=v1.2 B=1.2/
            """)
    void readsEnvFilesAsComposeDoes(String first, String second, String keys, String expected) throws IOException {
        Files.writeString(directory.resolve("a.env"), first);
        Files.writeString(directory.resolve("b.env"), second);

        assertThat(variables(load(keys))).containsExactly(expected.split(" "));
    }

    @Test
    void anEnvFileOfALaterFileYieldsToEnvironment() throws IOException {
        Files.writeString(directory.resolve("a.env"), "A=file\nB=file");

        assertThat(variables(load("environment: {A: own}}}\n---\nservices: {web: {env_file: a.env")))
                .containsExactly("A=own", "B=file");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            environment: {A: hunter$word9}  | ``                  | standard input:1: services.web.environment.A:
            command: [login, hunter2$word9] | ``                  | standard input:1: services.web.command:
            labels: {a: $hunter$word9}      | ``                  | standard input:1: services.web.labels.a:
            env_file: .env                  | A=hunter$word9      | .env:1:
            env_file: .env                  | A="hunteré$word9 x" | .env:1:
            user: $A                        | A=hunter$word9      | .env:1:
            environment: [A]                | A=hunter$word9      | .env:1:
            """)
    void refusesAWordThatAnUnsetVariableCuts(String keys, String dotEnv, String location) throws IOException {
        Files.writeString(directory.resolve(".env"), dotEnv);

        assertThatThrownBy(() -> load(keys).check()).isInstanceOf(ComposeException.class)
                .hasMessageStartingWith(location)
                .hasMessageContainingAll("double every $ for the whole", "ab${cd:-} for the cut",
                        "initialized with either")
                .hasMessageNotContainingAny("hunter", "word9");
    }

    @Test
    void listsTheLinesThatDockerReadsDifferently() throws IOException {
        Files.writeString(directory.resolve("a.env"),
                "PLAIN=a\n  QUOTED=\"a\"\r\nCOMMENT=a # b\nSPACE=a \nDOLLAR=$TAG\nTAG\nOWN='a'\nLATER='a'\nexport B='a'");
        Files.writeString(directory.resolve("b.env"), "LATER='b'");

        assertThat(load("env_file: [a.env, {path: b.env, format: raw}], environment: {OWN: b}").envFileLines("shop"))
                .allMatch(line -> line.getService().equals("shop_web") && line.getFile().equals("a.env"))
                .map(EnvFileLine::getText).containsExactly("QUOTED=\"a\"", "COMMENT=a # b", "SPACE=a ", "DOLLAR=$TAG");
    }

    private ComposeProject load(String keys) {
        return SampleStack.fromStdin("services: {web: {image: web, " + keys + "}}", directory, SampleStack.SHELL);
    }

    private static List<String> variables(ComposeProject project) {
        return project.stack("shop").getServices(0).getSpec().getTask().getContainer().getEnvList();
    }
}
