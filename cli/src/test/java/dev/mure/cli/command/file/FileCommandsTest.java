package dev.mure.cli.command.file;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.ExitCodeConverter;
import dev.mure.cli.testing.SampleViews;
import dev.mure.cli.testing.TestWithManager;
import dev.mure.v1.CreateFileRequest;
import dev.mure.v1.CreateFileResponse;
import dev.mure.v1.FileKind;
import dev.mure.v1.FileView;
import dev.mure.v1.GetSwarmStatusResponse;
import dev.mure.v1.Label;
import dev.mure.v1.ListFilesResponse;
import dev.mure.v1.RemoveFileResponse;
import dev.mure.v1.UpdateFileRequest;
import dev.mure.v1.UpdateFileResponse;
import dev.mure.v1.UpdatedService;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.converter.ConvertWith;
import org.junit.jupiter.params.provider.CsvSource;

class FileCommandsTest extends TestWithManager {

    private static final byte[] BINARY = {0, (byte) 0xFF, '\n', 13, (byte) 0xC3};

    @BeforeEach
    void stubSwarmStatus() {
        manager.respond("GetSwarmStatus", GetSwarmStatusResponse.getDefaultInstance());
    }

    private Path file(byte[] bytes) throws IOException {
        return Files.write(directory.resolve("content"), bytes);
    }

    @Test
    void createsFromBinaryContent() throws IOException {
        manager.respond("CreateFile", CreateFileResponse.newBuilder().setId("f1").build());

        assertThat(mure("secret", "create", "-l", "team=a", "-l", "old", "db", file(BINARY).toString()))
                .isEqualTo(new CliRun(ExitCode.OK, "f1\n", ""));

        CreateFileRequest sent = CreateFileRequest.parseFrom(manager.bodies("CreateFile").getFirst());
        assertThat(sent.getData().toByteArray()).isEqualTo(BINARY);
        assertThat(sent.getKind()).isEqualTo(FileKind.FILE_KIND_SECRET);
        assertThat(sent.getName()).isEqualTo("db");
        assertThat(sent.getLabelsList()).extracting(Label::getKey).containsExactly("old", "team");
        assertThat(sent.getRequest().getId()).isNotEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "config create db             | WRONG_USAGE | missing argument: FILE, or - for standard input",
        "config create                | WRONG_USAGE | missing argument: NAME",
        "config create a b c          | WRONG_USAGE | unexpected argument \"c\": expected only NAME and FILE",
        "secret create db /none/there | FAILURE     | /none/there can't be read: no such file",
        "secret create db /dev/null   | FAILURE     | /dev/null is empty: a secret has 1 to 512000 bytes",
        "secret create db /dev/zero   | FAILURE     | /dev/zero is too large: a secret has 1 to 512000 bytes",
        "secret update db /dev/null   | FAILURE     | /dev/null is empty: a secret has 1 to 512000 bytes",
        "secret create --driver x db x | WRONG_USAGE | --driver"})
    void rejectsInvalidInputBeforeSendingARequest(String line, @ConvertWith(ExitCodeConverter.class) ExitCode exitCode,
            String message) {
        CliRun run = mure(line.split(" "));

        assertThat(run.exitCode()).isEqualTo(exitCode);
        assertThat(run.err()).contains(message).hasLineCount(1);
        assertThat(manager.requests()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"secret create, hunter\\n, true", "secret update, hunter\\r\\n, true", "secret create, hunter, false",
        "secret create, BEGIN KEY\\nEND KEY\\n, false", "config create, port=1\\n, false"})
    void warnsOfANewlineAfterAOneLineSecret(String command, String content, boolean warned) throws IOException {
        manager.respond("CreateFile", CreateFileResponse.getDefaultInstance())
                .respond("UpdateFile", UpdateFileResponse.getDefaultInstance());
        Path file = Files.writeString(directory.resolve("content"), content.translateEscapes());

        CliRun run = mure((command + " db " + file).split(" "));

        assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
        assertThat(run.err()).isEqualTo(warned
                ? "mure: " + file + " ends with a newline, which is part of the secret: to leave it out, use printf %s"
                        + " instead of echo\n"
                : "");
    }

    @Test
    void updatePrintsTheAffectedServices() throws IOException {
        manager.respond("UpdateFile", UpdateFileResponse.newBuilder().setId("f2")
                .addServices(UpdatedService.newBuilder().setId("s1").setName("api").setRevision(2))
                .addServices(UpdatedService.newBuilder().setId("s2").setName("web").setRevision(3)).build());

        assertThat(mure("config", "update", "--detach", "site", file(BINARY).toString()))
                .isEqualTo(new CliRun(ExitCode.OK, "f2\napi\nweb\n", ""));

        UpdateFileRequest sent = UpdateFileRequest.parseFrom(manager.bodies("UpdateFile").getFirst());
        assertThat(sent.getFile()).isEqualTo("site");
        assertThat(sent.getData().toByteArray()).isEqualTo(BINARY);
    }

    @Test
    void updatesLabelsWithOrWithoutContent() throws IOException {
        manager.respond("UpdateFile", UpdateFileResponse.newBuilder().setId("f1").build());
        assertThat(mure("secret", "update", "--label-add", "team=a", "--label-rm", "old", "db"))
                .isEqualTo(new CliRun(ExitCode.OK, "f1\n", ""));
        assertThat(mure("secret", "update", "--label-add", "team=a", "db", file(BINARY).toString()).out())
                .isEqualTo("f1\n");

        List<UpdateFileRequest> sent = new ArrayList<>();
        for (byte[] body : manager.bodies("UpdateFile")) {
            sent.add(UpdateFileRequest.parseFrom(body));
        }
        assertThat(sent).extracting(request -> request.getData().isEmpty()).containsExactly(true, false);
        assertThat(sent.getFirst().getAddLabelsList())
                .containsExactly(Label.newBuilder().setKey("team").setValue("a").build());
        assertThat(sent.getFirst().getRemoveLabelsList()).containsExactly("old");
    }

    private static FileView.Builder view(String id, String name) {
        long now = SampleViews.NOW.getEpochSecond();
        return FileView.newBuilder().setId(id).setName(name).setVersion(9)
                .setCreatedAt(Timestamp.newBuilder().setSeconds(now - 7200))
                .setUpdatedAt(Timestamp.newBuilder().setSeconds(now - 60));
    }

    @Test
    void listsWithDockerColumns() {
        manager.respond("ListFiles", ListFilesResponse.newBuilder().addFiles(view("f1", "db"))
                .addFiles(view("f2", "api").addLabels(Label.newBuilder().setKey("team").setValue("a"))).build());

        assertThat(mure("secret", "ls").out()).isEqualTo("""
                ID        NAME      DRIVER    CREATED       UPDATED
                f2        api                 2 hours ago   about a minute ago
                f1        db                  2 hours ago   about a minute ago
                """);
        assertThat(mure("config", "ls", "--filter", "label=team=a").out()).isEqualTo("""
                ID        NAME      CREATED       UPDATED
                f2        api       2 hours ago   about a minute ago
                """);
        assertThat(mure("config", "ls", "-q", "--filter", "name=d").out()).isEqualTo("f1\n");
    }

    @Test
    void showsTheContentOfAConfigButNotOfASecret() {
        manager.respond("ListFiles", ListFilesResponse.newBuilder()
                .addFiles(view("f1", "site").setData(ByteString.copyFromUtf8("a=1\n"))).build());

        assertThat(mure("config", "inspect", "--format", "{{.Spec.Name}} {{.Spec.Data}}", "site").out())
                .isEqualTo("site YT0xCg==\n");
        assertThat(mure("config", "inspect", "--pretty", "site").out()).endsWith("\nData:\na=1\n\n");
        assertThat(mure("secret", "inspect", "site").out()).contains("\"Name\": \"site\"")
                .doesNotContain("Data", "Templating");
    }

    @Test
    void sendsAndShowsTheTemplateDriver() throws IOException {
        manager.respond("CreateFile", CreateFileResponse.newBuilder().setId("f1").build());
        assertThat(mure("config", "create", "--template-driver", "golang", "site", file(BINARY).toString()).exitCode())
                .isEqualTo(ExitCode.OK);
        assertThat(CreateFileRequest.parseFrom(manager.bodies("CreateFile").getFirst()).getTemplateDriver())
                .isEqualTo("golang");

        manager.respond("ListFiles", ListFilesResponse.newBuilder()
                .addFiles(view("f1", "site").setTemplateDriver("golang")).build());
        assertThat(mure("secret", "inspect", "--format", "{{json .Spec.Templating}}", "site").out())
                .isEqualTo("{\"Name\":\"golang\"}\n");
    }

    @Test
    void removeContinuesAfterAFailure() {
        manager.reject("RemoveFile", 400, "failed_precondition", "secret 'a' is in use by the following service: web")
                .respond("RemoveFile", RemoveFileResponse.getDefaultInstance());

        assertThat(mure("secret", "rm", "a", "b")).isEqualTo(new CliRun(ExitCode.FAILURE, "b\n",
                "mure: secret 'a' is in use by the following service: web\n"));
    }
}
