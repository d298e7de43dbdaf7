package dev.mure.manager.api.control.object;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.ReconnectGrace;
import dev.mure.manager.operations.object.MoveScenario;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.FileVersion;
import dev.mure.v1.NamedObject;
import dev.mure.v1.SnapshotsListed;
import dev.mure.v1.VolumeBackups;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BackupPasswordCheckTest {

    private static final BackupDestination S3 = BackupDestination.newBuilder().setS3("https://s3.test/b")
            .setCredentialsSecret("key").setPasswordSecret("pw").build();
    private static final AgentResponse OPENED = AgentResponse.getDefaultInstance();
    private static final AgentResponse WRONG = AgentResponse.newBuilder().setError("wrong password")
            .setSnapshotsListed(SnapshotsListed.newBuilder().setWrongPassword(true)).build();
    private static final AgentResponse UNREACHABLE = AgentResponse.newBuilder().setError("connection refused").build();

    private final Scenario cluster = new MoveScenario().web;

    /** Only data has snapshots. */
    @BeforeEach
    void backUpTwoVolumes() {
        Map.of("key", "AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=key", "pw", "new").forEach(
                (name, text) -> cluster.put(NamedObject.newBuilder().setId(name).setName(name)
                        .setSecret(FileVersion.newBuilder().setData(ByteString.copyFromUtf8(text))).build()));
        for (String volume : List.of("data", "files")) {
            NamedObject.Builder record = BackupRecords.findOrCreate(cluster.state(), volume).toBuilder();
            VolumeBackups.Builder backups = record.getVolumeBackupsBuilder();
            backups.getPolicyBuilder().addDestinations(S3);
            if (volume.equals("data")) {
                backups.addLocationsBuilder().setDestination(S3).getNewestBuilder().setId("snapshot");
            }
            cluster.put(record.build());
        }
    }

    private List<String> check(AgentResponse data, AgentResponse files) throws Exception {
        return new BackupPasswordCheck(cluster.state(), "pw").run(
                new SnapshotQuery((_, query, _) -> query.getListSnapshots().getVolume().equals("data") ? data : files,
                        new ReconnectGrace(cluster::state), cluster.state(), Duration.ofSeconds(30)));
    }

    @Test
    void oneRepositoryThatRejectsThePasswordRefusesIt() {
        assertThatThrownBy(() -> check(UNREACHABLE, WRONG)).hasMessageStartingWith(
                "secret pw: the new password does not open the backups of volume files at https://s3.test/b: ");
    }

    @Test
    void anyOtherFailureIsAWarningWhereThereAreSnapshots() throws Exception {
        assertThat(check(OPENED, UNREACHABLE)).isEmpty();
        assertThat(check(UNREACHABLE, OPENED)).singleElement().asString()
                .contains("volume data", "connection refused", "keep the old one");
    }

    @Test
    void otherSecretsAreNotTried() throws Exception {
        assertThat(new BackupPasswordCheck(cluster.state(), "PW").isNeeded()).isTrue();
        assertThat(new BackupPasswordCheck(cluster.state(), "key").isNeeded()).isFalse();
    }
}
