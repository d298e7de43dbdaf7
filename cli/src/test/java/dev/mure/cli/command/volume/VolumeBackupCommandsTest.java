package dev.mure.cli.command.volume;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.testing.CliRun;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.v1.BackUpVolumeResponse;
import dev.mure.v1.BackupPolicy;
import dev.mure.v1.ListVolumeSnapshotsResponse;
import dev.mure.v1.ListVolumesResponse;
import dev.mure.v1.RestoreVolumeResponse;
import dev.mure.v1.SetBackupPolicyRequest;
import dev.mure.v1.SetBackupPolicyResponse;
import dev.mure.v1.VerifyVolumeBackupsResponse;
import dev.mure.v1.VolumeView;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VolumeBackupCommandsTest {

    private StubHttpManager manager;

    @BeforeEach
    void start() throws IOException {
        manager = StubHttpManager.onTcp();
        manager.respond("ListVolumes", TextFormat.parse("""
                now { seconds: 1600 }
                volumes { volume { name: 'data' } nodes { id: 'a' name: 'n1' users: 'db.1' } backups {
                  policy { schedule { cron: '@daily' } keep { last: 3 } }
                  newest { seconds: 1000 } newest_risk: 'n2 is down'
                  pause { nanos: 400000000 } problem { message: 'denied' }
                  status { runs { number: 7 state: FAILED error: 'https://s3.test/b: denied' } }
                  locations { node_id: 'b' node_name: 'n2' run: 7 newest { id: '0123456789' size_bytes: 2048 } }
                  locations { destination { s3: 'https://s3.test/b' } run: 6 newest { id: 'older' } error: 'denied' }
                } }
                volumes { volume { name: 'gone' } backups { newest { seconds: 1300 } } }
                """, ListVolumesResponse.class));
    }

    @AfterEach
    void stop() throws IOException {
        manager.close();
    }

    @Test
    void listsAndInspectsTheNewestBackup() {
        assertThat(CliRun.of(manager, "volume", "ls", "--format", "{{.Name}}|{{.Backup}}|{{.Status}}").out())
                .isEqualTo("data|10 minutes ago (n2 is down; failed)|\ngone|5 minutes ago|on no node\n");
        assertThat(CliRun.of(manager, "volume", "inspect", "data", "--format", "json").out())
                .contains("\"Policy\":{\"backup-schedule\":\"@daily\",\"backup-keep\":\"last=3\"}",
                        "{\"Location\":\"node n2\",\"Snapshot\":\"0123456789\"}");
    }

    @Test
    void listsMovesAndOutdatedCopies() throws IOException {
        manager.close();
        manager = StubHttpManager.onTcp().respond("ListVolumes", TextFormat.parse("""
                volumes { volume { name: 'data' } nodes { id: 'a' name: 'n1' } nodes { id: 'b' name: 'n2' outdated: true }
                  move { move { source_node_id: 'a' target_node_id: 'b' } activity: 'copying to n2' } }
                """, ListVolumesResponse.class));
        assertThat(CliRun.of(manager, "volume", "ls", "--format", "{{.Node}} {{.Status}}").out())
                .isEqualTo("n1 being moved: copying to n2\nn2 outdated\n");
    }

    @Test
    void restorePrintsTheSnapshotsAgeAndRejectsAnEmptyName() throws IOException {
        manager.respond("RestoreVolume", TextFormat.parse("""
                snapshot { id: '0123456789' time { seconds: 100 } } now { seconds: 400 }
                location { node_id: 'b' node_name: 'n2' }
                """, RestoreVolumeResponse.class));
        assertThat(CliRun.of(manager, "volume", "restore", "data", "--as", "").exitCode())
                .isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(CliRun.of(manager, "volume", "restore", "data", "--detach").out())
                .isEqualTo("restoring snapshot 01234567 of data, taken 5 minutes ago, from node n2\n");
        assertThat(manager.bodies("RestoreVolume")).hasSize(1);
    }

    @Test
    void backupReportsTheWholeGroupAndFailsWithAnyOfIt() throws IOException {
        manager.close();
        manager = StubHttpManager.onTcp().respond("BackUpVolume", BackUpVolumeResponse.newBuilder().setRun(7).build())
                .respond("ListVolumes", TextFormat.parse("""
                        volumes { volume { name: 'data' } backups { status { runs { number: 7 state: SUCCEEDED } }
                          locations { node_id: 'b' node_name: 'n2' run: 7
                            newest { id: 'aa' size_bytes: 1024 group_volumes: ['data', 'wal'] } }
                        } }
                        """, ListVolumesResponse.class))
                .respond("ListVolumes", TextFormat.parse("""
                        volumes { volume { name: 'wal' } backups {
                          status { runs { number: 3 state: FAILED error: 'denied' } }
                        } }
                        """, ListVolumesResponse.class));

        CliRun run = CliRun.of(manager, "volume", "backup", "data");

        assertThat(run.out()).isEqualTo("saved snapshot aa of data (1KiB) to node n2\n");
        assertThat(run.err()).contains("the backup of volume wal failed: denied");
        assertThat(run.exitCode()).isEqualTo(ExitCode.FAILURE);
    }

    @Test
    void verifyFailsForARepositoryThatItCouldNotRead() throws IOException {
        manager.close();
        manager =
                StubHttpManager.onTcp().respond("VerifyVolumeBackups", VerifyVolumeBackupsResponse.getDefaultInstance())
                        .respond("ListVolumes", TextFormat.parse("""
                        volumes { volume { name: 'data' } backups {
                          locations { node_id: 'b' node_name: 'n2' newest {} verification { error: 'n2 is down' } }
                          locations { destination { s3: 'URL' } newest {} repository_number: 1 }
                        } }
                        """, ListVolumesResponse.class));

        CliRun run = CliRun.of(manager, "volume", "verify", "data");

        assertThat(run.out()).isEqualTo("node n2: not verified: n2 is down\nURL/~1: sound\n");
        assertThat(run.exitCode()).isEqualTo(ExitCode.FAILURE);
    }

    @Test
    void updateChangesOnlyTheGivenSettings() throws IOException {
        manager.respond("SetBackupPolicy", SetBackupPolicyResponse.getDefaultInstance());
        assertThat(CliRun.of(manager, "volume", "update", "data", "--backup-max-pause", "0").out()).isEqualTo("data\n");
        assertThat(SetBackupPolicyRequest.parseFrom(manager.bodies("SetBackupPolicy").getFirst()).getPolicy())
                .isEqualTo(TextFormat.parse("schedule { cron: '@daily' } keep { last: 3 } max_pause {}",
                        BackupPolicy.class));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --no-backup=false                                                  | give either settings
            --no-backup --backup-node n2                                       | give either settings
            --backup-keep yearly=1                                             | "yearly=1" is not valid
            --backup-read-back weekly                                          | write true or false
            --backup-max-pause 1h                                              | use 1s to 10m
            --backup-to cluster --backup-to cluster                            | given twice
            --backup-to s3=https://s3.test/b,password=hunter2                  | with the names of two secrets
            --backup-to s3=https://id:hunter2@s3.test/b,credentials=a,password=b | without a login
            --backup-to s3=https://s3.test,credentials=a,password=b            | a URL with a bucket
            """)
    void updateRejectsBadInputWithoutRepeatingKeys(String flags, String message) {
        CliRun run = CliRun.of(manager, ("volume update data " + flags).split(" "));
        assertThat(run.exitCode()).isEqualTo(ExitCode.WRONG_USAGE);
        assertThat(run.err()).contains(message).doesNotContain("hunter2");
        assertThat(manager.bodies("ListVolumes")).isEmpty();
    }

    @Test
    void backupReportsWhatWasSavedAndFailsIfADestinationDid() {
        manager.respond("BackUpVolume", BackUpVolumeResponse.newBuilder().setRun(7).build());
        CliRun run = CliRun.of(manager, "volume", "backup", "data");
        assertThat(run.out()).isEqualTo(
                "saved snapshot 01234567 of data (2KiB) to node n2\nits tasks were paused for 400ms\n");
        assertThat(run.err()).contains("the backup of volume data failed: https://s3.test/b: denied");
        assertThat(run.exitCode()).isEqualTo(ExitCode.FAILURE);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            node_name: 'n3' policy { destinations {} }                             | from node n2 to node n3
            node_name: 'n3' policy { destinations { s3: 'URL' } }                  | from node n2 to URL
            node_name: 'n3' policy { destinations {} destinations { s3: 'URL' } }  | from node n2 to node n3 and URL
            node_name: 'n3'                                                        | from node n2
            """)
    void backupSaysFromWhereToWhere(String backups, String route) throws IOException {
        VolumeView view = TextFormat.parse(
                "nodes { name: 'n1' outdated: true } nodes { name: 'n2' } backups { " + backups + " }",
                VolumeView.class);
        assertThat(VolumeBackUp.describeRoute(view)).isEqualTo(" " + route);
    }

    @Test
    void backupsListsTheReadableRepositoriesNewestFirst() throws IOException {
        manager.respond("ListVolumeSnapshots", TextFormat.parse("""
                repositories { location { node_id: 'b' node_name: 'n2' } error: 'n2 is down' }
                repositories { location { destination { s3: 'https://s3.test/b' } }
                  snapshots { id: 'old' time { seconds: 1 } series: 'rehearsal-1' }
                  snapshots { id: 'new' time { seconds: 2 } } }
                """, ListVolumeSnapshotsResponse.class));
        CliRun run = CliRun.of(manager, "volume", "backups", "data", "--format", "{{.ID}} {{.Location}}");
        assertThat(run.out()).isEqualTo("new https://s3.test/b\nold https://s3.test/b\n");
        assertThat(run.err()).isEqualTo("mure: cannot read the backups of data at node n2: n2 is down\n");
        assertThat(run.exitCode()).isEqualTo(ExitCode.FAILURE);
        assertThat(CliRun.of(manager, "volume", "backups", "data").out()).contains("SERIES", "rehearsa");
    }
}
