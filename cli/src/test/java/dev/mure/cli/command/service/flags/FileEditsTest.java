package dev.mure.cli.command.service.flags;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.cli.command.ListFlags;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CliUsageException;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.cli.process.Screen;
import dev.mure.cli.process.TimeSource;
import dev.mure.v1.FileTarget;
import dev.mure.v1.SecretReference;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the values that {@code --secret} and {@code --config} accept. */
class FileEditsTest {

    private static final CliEnvironment EMPTY_ENVIRONMENT =
            new CliEnvironment(InputStream.nullInputStream(), System.out, System.err, Map.of(), TimeSource.SYSTEM,
                    () -> "", Screen.NONE, InterruptHooks.NONE);

    private static <T> List<T> change(ListFlags.Rule<T> rule, List<T> list, List<String> removed, String... added) {
        return rule.change(list, removed, List.of(added), "--secret-rm", "--secret", EMPTY_ENVIRONMENT);
    }

    @Test
    void parsesTheShortAndLongSyntax() {
        SecretReference named = SecretReference.newBuilder().setSecretName("db").build();
        assertThat(change(FileEdits.SECRETS, List.of(), List.of(), "db")).containsExactly(named);
        assertThat(change(FileEdits.SECRETS, List.of(), List.of(), "source=db,target=/etc/key,uid=7,gid=8,mode=0400"))
                .containsExactly(named.toBuilder()
                        .setFile(FileTarget.newBuilder().setName("/etc/key").setUid("7").setGid("8").setMode(0400))
                        .build());
        assertThat(change(FileEdits.SECRETS, List.of(), List.of(), "src=db,env=PASSWORD"))
                .containsExactly(named.toBuilder().setEnv("PASSWORD").build());
    }

    @Test
    void addingAgainSelectsTheLatestVersion() {
        SecretReference old = SecretReference.newBuilder().setSecretName("db").setSecretId("v1")
                .setFile(FileTarget.newBuilder().setName("db").setMode(0444)).build();
        SecretReference other = old.toBuilder().setFile(FileTarget.newBuilder().setName("copy")).build();

        assertThat(change(FileEdits.SECRETS, List.of(old, other), List.of(), "db"))
                .containsExactly(other, SecretReference.newBuilder().setSecretName("db").build());
        assertThat(change(FileEdits.SECRETS, List.of(old, other), List.of("db"))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "target=x | expected a name, or source=NAME",
        "db,target=x | expected a name, or source=NAME",
        "source=db,size=3 | expected a name, or source=NAME",
        "source=db,target= | expected a name, or source=NAME",
        "source=db,mode=999 | expected an octal mode",
        "source=db,mode=4755 | expected an octal mode",
        "source=db,env=A | expected a name, or source=NAME"})
    void rejectsInvalidOptions(String value, String message) {
        assertThatThrownBy(() -> change(FileEdits.CONFIGS, List.of(), List.of(), value))
                .isInstanceOf(CliUsageException.class).hasMessageContaining("\"" + value + "\"")
                .hasMessageContaining(message);
    }
}
